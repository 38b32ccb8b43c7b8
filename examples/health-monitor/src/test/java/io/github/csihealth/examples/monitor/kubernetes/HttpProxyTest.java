package io.github.csihealth.examples.monitor.kubernetes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.examples.monitor.base.ExitException;
import java.net.URI;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Proxy selection. Nothing connects; {@code ConnectionIT} sends requests through a proxy. */
class HttpProxyTest {

  private static final String API = "https://api.example.com";

  private static String select(String server, Map<String, String> environment)
      throws ExitException {
    return select(server, /* proxyUrl= */ "", environment);
  }

  private static String select(String server, String proxyUrl, Map<String, String> environment)
      throws ExitException {
    return HttpProxy.select(URI.create(server), proxyUrl, environment)
        .map(Object::toString)
        .orElse("direct");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          server                       | NO_PROXY                | is proxied
          https://api.example.com      | ''                      | true
          https://api.example.com      | a, * ,b                 | false
          https://API.example.com      | Example.COM             | false
          https://example.com          | example.com             | false
          https://notexample.com       | example.com             | true
          https://api.example.com      | .example.com            | false
          https://example.com          | .example.com            | true
          https://api.example.com      | *.example.com           | false
          https://example.com          | *.example.com           | true
          https://api.example.com      | example.com:443         | false
          https://api.example.com:6443 | example.com:443         | true
          https://api.example.com      | :443,a:b,[,http://x,/,, | true
          https://my_api:6443          | my_api                  | false
          https://192.0.2.1            | 192.0.2.1               | false
          https://192.0.2.11           | 192.0.2.1               | true
          https://192.0.2.1            | 2.1                     | true
          https://192.0.2.1:6443       | 192.0.2.1:6443          | false
          https://192.0.2.1            | 192.0.2.1:6443          | true
          https://192.0.2.127          | 192.0.2.5/25            | false
          https://192.0.2.128          | 192.0.2.0/25            | true
          https://192.0.2.1            | 0.0.0.0/0               | false
          https://192.0.2.1            | ::/0,192.0.2.1/33       | true
          https://api.example.com      | 0.0.0.0/0               | true
          https://[2001:db8::1]:6443   | 2001:db8::/32           | false
          https://[2001:db8::1]        | 2001:DB8:0::1           | false
          https://[2001:db8::1]:6443   | [2001:db8::1]:6443      | false
          https://[2001:db8::1]        | [2001:db8::1]:6443      | true
          https://localhost:6443       | ''                      | false
          https://127.0.0.9:6443       | ''                      | false
          https://[::1]:6443           | ''                      | false
          """)
  void noProxyFollowsKubectl(String server, String noProxy, boolean isProxied) throws Exception {
    for (String variable : new String[] {"NO_PROXY", "no_proxy"}) {
      assertThat(select(server, Map.of("HTTPS_PROXY", "p:1", variable, noProxy)))
          .isEqualTo(isProxied ? "p:1 from HTTPS_PROXY" : "direct");
    }
  }

  @Test
  void theSchemeOfTheServerSelectsTheVariable() throws Exception {
    var both = Map.of("HTTP_PROXY", "a", "HTTPS_PROXY", "b", "https_proxy", "c");
    assertThat(select("http://api.example.com", both)).isEqualTo("a:80 from HTTP_PROXY");
    assertThat(select(API, both)).isEqualTo("b:80 from HTTPS_PROXY");
    assertThat(select(API, Map.of("HTTPS_PROXY", "", "https_proxy", "c")))
        .isEqualTo("c:80 from https_proxy");
    assertThat(select(API, Map.of("HTTP_PROXY", "a", "ALL_PROXY", "b"))).isEqualTo("direct");
  }

  @Test
  void theKubeconfigOverridesAllVariables() throws Exception {
    assertThat(
            select("https://localhost", "http://a:1", Map.of("HTTPS_PROXY", "b", "NO_PROXY", "*")))
        .isEqualTo("a:1 from the kubeconfig's proxy-url");
  }

  @ParameterizedTest
  @CsvSource({
    "HTTP://proxy:3128/, proxy:3128",
    "my_proxy:3128, my_proxy:3128",
    "user:se@cret@proxy, proxy:80",
    "http://user@[2001:db8::1]:8080, [2001:db8::1]:8080"
  })
  void urlsAreParsedLeniently(String url, String address) throws Exception {
    assertThat(select(API, Map.of("HTTPS_PROXY", url))).isEqualTo(address + " from HTTPS_PROXY");
  }

  @ParameterizedTest
  @CsvSource({
    "socks5://user:secret@proxy:1080, only http://",
    "https://user:secret@proxy, only http://",
    "http://user:secret@proxy:port, not a valid proxy URL",
    "http://user:secret%zz@proxy, not a valid proxy URL",
    "http://secret:12/34@proxy, not a valid proxy URL",
    "http://user:secret@, not a valid proxy URL"
  })
  void anUnusableProxyIsAnErrorOnlyIfItIsSelected(String url, String problem) throws Exception {
    assertThatThrownBy(() -> select(API, Map.of("HTTPS_PROXY", url)))
        .hasMessageContainingAll("HTTPS_PROXY", problem)
        .hasMessageNotContaining("secret");
    assertThat(select(API, Map.of("HTTPS_PROXY", url, "NO_PROXY", "example.com")))
        .isEqualTo("direct");
  }
}

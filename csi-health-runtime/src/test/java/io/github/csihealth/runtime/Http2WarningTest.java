package io.github.csihealth.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.fabric8.kubernetes.client.jdkhttp.JdkHttpClientFactory;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientFactory;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** {@link Fabric8#api} warns about the JDK's HTTP client if that may use HTTP/2. */
@Isolated
class Http2WarningTest {
  private final Logger logger = Logger.getLogger(Fabric8.class.getName());
  private final List<String> lines = new ArrayList<>();

  @BeforeEach
  void captureLog() {
    logger.setFilter(line -> {
      lines.add(line.getLevel() + " " + line.getMessage());
      return false;
    });
  }

  @AfterEach
  void releaseLog() {
    logger.setFilter(null);
  }

  private static Config config(String scheme, boolean isHttp2Disabled) {
    return new ConfigBuilder(Config.empty())
        .withMasterUrl(scheme + "://127.0.0.1")
        .withHttp2Disable(isHttp2Disabled)
        .build();
  }

  @Test
  void theJdkClientGetsOneWarningThatNamesTheSetting() {
    var builder = new KubernetesClientBuilder().withHttpClientFactory(new JdkHttpClientFactory());
    try (var client = builder.withConfig(config("https", /* isHttp2Disabled= */ false)).build()) {
      // Two adapters for one client.
      assertThat(Fabric8.api(client).server()).isEqualTo(Fabric8.api(client).server());
    }

    assertThat(lines)
        .singleElement()
        .asString()
        .contains("WARNING", "HTTP/2", "HTTP2_DISABLE=true", "withHttp2Disable(true)");
  }

  @ParameterizedTest
  @CsvSource({
    // kind, scheme, isHttp2Disabled
    "FABRIC8_JDK, https, true",
    "FABRIC8_JDK, http, false",
    "FABRIC8_DEFAULT, https, false",
    "FABRIC8_OKHTTP, https, false"
  })
  void otherClientsGetNoWarning(Clients.Kind kind, String scheme, boolean isHttp2Disabled) {
    Clients.open(kind, config(scheme, isHttp2Disabled)).close();

    assertThat(lines).isEmpty();
  }

  /**
   * Users may pass a mock with deep stubs, whose URL supports only {@code toString}. So the check
   * for the warning must not ask for the URL of a client that is not the JDK's.
   */
  @Test
  void theUrlOfAnotherClientIsNotInspected() {
    var builder = new KubernetesClientBuilder().withHttpClientFactory(new OkHttpClientFactory());
    try (var client = builder.withConfig(config("https", /* isHttp2Disabled= */ false)).build()) {
      var calls = new ArrayList<String>();
      Object spy =
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {KubernetesClient.class},
              (proxy, method, arguments) -> {
                calls.add(method.getName());
                return method.invoke(client, arguments);
              });

      assertThat(Fabric8.api((KubernetesClient) spy).server()).isEqualTo("https://127.0.0.1/");
      assertThat(calls)
          .as("for server(), and not for the warning")
          .containsOnlyOnce("getMasterUrl");
    }
  }
}

package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.net.HostAndPort;
import com.google.common.net.InetAddresses;
import com.google.common.primitives.Ints;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.utils.HttpClientUtils;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URL;
import java.net.URLDecoder;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import okhttp3.Interceptor;
import okhttp3.Response;
import org.jspecify.annotations.Nullable;

/**
 * The proxy for an API server, selected by kubectl's rules. fabric8's rules differ: it proxies
 * loopback addresses, ignores ports in NO_PROXY, and fails on wildcards.
 */
final class HttpProxy implements Interceptor {

  private static final Pattern URL =
      Pattern.compile(
          "(?:(?<scheme>[a-zA-Z][a-zA-Z0-9]*)://)?(?:(?<user>[^/]*)@)?(?<address>[^/@\\s]+)(?:/[^@]*)?");

  private final String source;
  private final HostAndPort address;
  private final @Nullable String authorization;

  private HttpProxy(String source, HostAndPort address, @Nullable String authorization) {
    this.source = source;
    this.address = address;
    this.authorization = authorization;
  }

  /**
   * Selects the proxy, if any.
   *
   * @param proxyUrl from the kubeconfig, or empty. It overrides all environment variables
   * @throws ExitException if the selected proxy is invalid or unsupported
   */
  static Optional<HttpProxy> select(URI server, String proxyUrl, Map<String, String> environment)
      throws ExitException {
    if (!proxyUrl.isEmpty()) {
      return Optional.of(parse("the kubeconfig's proxy-url", proxyUrl));
    }
    boolean isTls = Ascii.equalsIgnoreCase(server.getScheme(), "https");
    String variable = spelling(isTls ? "HTTPS_PROXY" : "HTTP_PROXY", environment);
    String url = environment.getOrDefault(variable, "");
    if (url.isEmpty()) {
      return Optional.empty();
    }
    var target =
        HostAndPort.fromString(Ascii.toLowerCase(server.getAuthority()).replaceFirst(".*@", ""))
            .withDefaultPort(isTls ? 443 : 80);
    String noProxy = environment.getOrDefault(spelling("NO_PROXY", environment), "");
    boolean isDirect =
        isLoopback(target.getHost())
            || Splitter.on(',')
                .trimResults()
                .omitEmptyStrings()
                .splitToStream(Ascii.toLowerCase(noProxy))
                .anyMatch(entry -> matches(entry, target));
    return isDirect ? Optional.empty() : Optional.of(parse(variable, url));
  }

  /** Returns the name of the variable to read: the upper-case one, unless that is empty. */
  private static String spelling(String variable, Map<String, String> environment) {
    return environment.getOrDefault(variable, "").isEmpty()
        ? Ascii.toLowerCase(variable)
        : variable;
  }

  private static boolean isLoopback(String host) {
    InetAddress ip = ip(host);
    return ip == null ? host.equals("localhost") : ip.isLoopbackAddress();
  }

  /** Whether an entry of NO_PROXY covers the server. Names are not resolved. */
  private static boolean matches(String entry, HostAndPort server) {
    if (entry.equals("*")) {
      return true;
    }
    InetAddress ip = ip(server.getHost());
    if (entry.contains("/")) {
      return ip != null && isInCidr(ip, entry);
    }
    HostAndPort rule;
    try {
      rule = HostAndPort.fromString(entry);
    } catch (IllegalArgumentException e) {
      return false; // kubectl skips malformed entries too.
    }
    if (rule.getPortOrDefault(server.getPort()) != server.getPort()) {
      return false;
    }
    if (ip != null) {
      return ip.equals(ip(rule.getHost()));
    }
    String domain = rule.getHost().replaceFirst("^\\*\\.", ".");
    return domain.startsWith(".")
        ? server.getHost().endsWith(domain)
        : !domain.isEmpty() && ("." + server.getHost()).endsWith("." + domain);
  }

  private static boolean isInCidr(InetAddress ip, String cidr) {
    int slash = cidr.indexOf('/');
    InetAddress network = ip(cidr.substring(0, slash));
    Integer prefix = Ints.tryParse(cidr.substring(slash + 1));
    int bits = 8 * ip.getAddress().length;
    if (network == null || network.getClass() != ip.getClass() || prefix == null || prefix < 0) {
      return false;
    }
    BigInteger difference = InetAddresses.toBigInteger(ip).xor(InetAddresses.toBigInteger(network));
    return difference.bitLength() <= bits - prefix;
  }

  private static @Nullable InetAddress ip(String host) {
    return InetAddresses.isInetAddress(host) ? InetAddresses.forString(host) : null;
  }

  /** Parses a proxy URL. Errors do not quote the URL, which may contain a password. */
  private static HttpProxy parse(String source, String url) throws ExitException {
    Matcher parts = URL.matcher(url.strip());
    try {
      if (parts.matches()) {
        String scheme = parts.group("scheme");
        if (scheme != null && !Ascii.equalsIgnoreCase(scheme, "http")) {
          throw new ExitException(
              Code.USAGE,
              "%s uses %s://, but only http:// proxies are supported: use one, or connect through kubectl proxy"
                  .formatted(source, scheme));
        }
        String user = parts.group("user");
        return new HttpProxy(
            source,
            HostAndPort.fromString(parts.group("address"))
                .requireBracketsForIPv6()
                .withDefaultPort(80),
            user == null ? null : basicAuthorization(user));
      }
    } catch (IllegalArgumentException e) {
      // Reported below.
    }
    throw new ExitException(
        Code.USAGE,
        source
            + " is not a valid proxy URL: use http://[user:password@]host[:port], and percent-encode"
            + " special characters");
  }

  private static String basicAuthorization(String userInfo) {
    String pair = userInfo.contains(":") ? userInfo : userInfo + ":";
    return HttpClientUtils.basicCredentials(URLDecoder.decode(pair.replace("+", "%2B"), UTF_8));
  }

  void applyTo(HttpClient.Builder builder) {
    builder.proxyAddress(InetSocketAddress.createUnresolved(address.getHost(), address.getPort()));
    if (authorization != null) {
      builder.proxyAuthorization(authorization);
    }
  }

  /**
   * Reports failed proxy authentication as a 407. OkHttp reports a rejected tunnel without its
   * status.
   */
  @Override
  public Response intercept(Chain chain) throws IOException {
    try {
      return chain.proceed(chain.request());
    } catch (IOException e) {
      if ("Failed to authenticate with proxy".equals(e.getMessage())) {
        throw ApiException.of(new ApiAnswer(407, Map.of(), "Proxy Authentication Required"));
      }
      throw e;
    }
  }

  /** Describes the proxy without its credentials. */
  @Override
  public String toString() {
    return address + " from " + source;
  }
}

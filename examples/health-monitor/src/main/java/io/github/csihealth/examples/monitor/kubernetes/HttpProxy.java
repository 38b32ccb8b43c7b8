package io.github.csihealth.examples.monitor.kubernetes;

import static java.net.HttpURLConnection.HTTP_PROXY_AUTH;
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

  /** Matches {@code [scheme://][user[:password]@]host[:port][/path]}. */
  private static final Pattern PROXY_URL =
      Pattern.compile(
          "(?:(?<scheme>[a-zA-Z][a-zA-Z0-9]*)://)?(?:(?<user>[^/]*)@)?(?<address>[^/@\\s]+)(?:/[^@]*)?");

  /** The variable or kubeconfig field that has set the proxy, for messages. */
  private final String source;

  private final HostAndPort address;

  /** The value of the Proxy-Authorization header; null if the URL has no user. */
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
    String variable = variableToRead(isTls ? "HTTPS_PROXY" : "HTTP_PROXY", environment);
    String url = environment.getOrDefault(variable, "");
    if (url.isEmpty()) {
      return Optional.empty();
    }
    String withoutUser = Ascii.toLowerCase(server.getAuthority()).replaceFirst(".*@", "");
    var target = HostAndPort.fromString(withoutUser).withDefaultPort(isTls ? 443 : 80);
    if (isLoopback(target.getHost()) || isInNoProxy(target, environment)) {
      return Optional.empty();
    }
    return Optional.of(parse(variable, url));
  }

  private static boolean isInNoProxy(HostAndPort server, Map<String, String> environment) {
    String noProxy = environment.getOrDefault(variableToRead("NO_PROXY", environment), "");
    return Splitter.on(',')
        .trimResults()
        .omitEmptyStrings()
        .splitToStream(Ascii.toLowerCase(noProxy))
        .anyMatch(entry -> matches(entry, server));
  }

  /**
   * Returns the name of the variable to read: the upper-case name if that variable has a value, and
   * otherwise the lower-case name.
   */
  private static String variableToRead(String variable, Map<String, String> environment) {
    return environment.getOrDefault(variable, "").isEmpty()
        ? Ascii.toLowerCase(variable)
        : variable;
  }

  private static boolean isLoopback(String host) {
    InetAddress ip = parseIp(host);
    return ip == null ? host.equals("localhost") : ip.isLoopbackAddress();
  }

  /** Whether an entry of NO_PROXY covers the server. Names are not resolved. */
  private static boolean matches(String entry, HostAndPort server) {
    if (entry.equals("*")) {
      return true;
    }
    InetAddress ip = parseIp(server.getHost());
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
      return ip.equals(parseIp(rule.getHost()));
    }
    return isInDomain(server.getHost(), rule.getHost());
  }

  /**
   * Whether a domain in NO_PROXY covers a host. {@code .example.com} and {@code *.example.com}
   * cover only subdomains, and {@code example.com} also covers itself.
   */
  private static boolean isInDomain(String host, String pattern) {
    String domain = pattern.replaceFirst("^\\*\\.", ".");
    if (domain.isEmpty()) {
      return false;
    }
    if (domain.startsWith(".")) {
      return host.endsWith(domain);
    }
    return host.equals(domain) || host.endsWith("." + domain);
  }

  private static boolean isInCidr(InetAddress ip, String cidr) {
    int slash = cidr.indexOf('/');
    InetAddress network = parseIp(cidr.substring(0, slash));
    Integer prefix = Ints.tryParse(cidr.substring(slash + 1));
    if (network == null || prefix == null || prefix < 0) {
      return false; // The entry is malformed.
    }
    if (network.getClass() != ip.getClass()) {
      return false; // One is IPv4, and the other IPv6.
    }
    // The addresses may differ only in the bits after the prefix.
    int hostBits = Byte.SIZE * ip.getAddress().length - prefix;
    BigInteger difference = InetAddresses.toBigInteger(ip).xor(InetAddresses.toBigInteger(network));
    return difference.bitLength() <= hostBits;
  }

  /** Parses an IP address, and returns null for a host name. */
  private static @Nullable InetAddress parseIp(String host) {
    return InetAddresses.isInetAddress(host) ? InetAddresses.forString(host) : null;
  }

  /** Parses a proxy URL. Errors do not quote the URL, which may contain a password. */
  private static HttpProxy parse(String source, String url) throws ExitException {
    Matcher parts = PROXY_URL.matcher(url.strip());
    if (!parts.matches()) {
      throw invalidUrl(source);
    }
    String scheme = parts.group("scheme");
    if (scheme != null && !Ascii.equalsIgnoreCase(scheme, "http")) {
      throw new ExitException(
          Code.USAGE,
          "%s uses %s://, but only http:// proxies are supported: use one, or connect through kubectl proxy"
              .formatted(source, scheme));
    }
    String user = parts.group("user");
    try {
      var address =
          HostAndPort.fromString(parts.group("address"))
              .requireBracketsForIPv6()
              .withDefaultPort(80);
      return new HttpProxy(source, address, user == null ? null : basicAuthorization(user));
    } catch (IllegalArgumentException e) {
      throw invalidUrl(source);
    }
  }

  private static ExitException invalidUrl(String source) {
    return new ExitException(
        Code.USAGE,
        source
            + " is not a valid proxy URL: use http://[user:password@]host[:port], and percent-encode"
            + " special characters");
  }

  private static String basicAuthorization(String userInfo) {
    String pair = userInfo.contains(":") ? userInfo : userInfo + ":";
    // Escape each plus sign, which URLDecoder would turn into a space.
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
        throw ApiException.of(
            new ApiAnswer(HTTP_PROXY_AUTH, Map.of(), "Proxy Authentication Required"));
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

package io.github.csihealth.examples.monitor.kubernetes;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.fabric8.kubernetes.client.internal.SSLUtils;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientFactory;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientImpl;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;
import okhttp3.ConnectionPool;
import okhttp3.ConnectionSpec;
import okhttp3.OkHttpClient;

/**
 * Builds the HTTP client: fabric8 applies the TLS settings, and this class adds the rest.
 *
 * <p>A client certificate from a credential plugin can change while the client runs. For such a
 * certificate, the client uses HTTP/1.1, presents the latest certificate on each new connection,
 * and closes a connection after a 401.
 */
final class HttpClientFactory extends OkHttpClientFactory {

  /**
   * The size of the connection pool. It exceeds the controller's concurrent requests, so that
   * HTTP/1.1 needs no new handshakes.
   */
  private static final int MAX_IDLE_CONNECTIONS = 32;

  /**
   * How often the HTTP/2 connection, which all requests share, is pinged. It is replaced if it
   * misses a ping.
   */
  private static final Duration PING_INTERVAL = Duration.ofSeconds(10);

  private final Config config;
  private final Optional<HttpProxy> proxy;
  private final Callable<Config> reloadCa;

  /** The credentials of a plugin that supplies a client certificate; empty for any other login. */
  private final Optional<Credentials> certificatePlugin;

  private HttpClientFactory(
      Config config,
      Optional<HttpProxy> proxy,
      Callable<Config> reloadCa,
      Optional<Credentials> certificatePlugin) {
    this.config = config;
    this.proxy = proxy;
    this.reloadCa = reloadCa;
    this.certificatePlugin = certificatePlugin;
  }

  /**
   * Creates the client. It may change the HTTP version and the key algorithm in the config.
   *
   * @param reloadCa returns a config with the current CA certificate, in case it was rotated
   */
  static OkHttpClientImpl create(
      Config config, Optional<HttpProxy> proxy, Callable<Config> reloadCa) {
    Optional<Credentials> certificatePlugin = Credentials.loadIfClientCertificate(config);
    // Use HTTP/1.1 with a plugin's client certificate. A connection keeps the certificate of its
    // handshake, and an HTTP/2 connection is never idle, so it would never get the new certificate.
    config.setHttp2Disable(config.isHttp2Disable() || certificatePlugin.isPresent());
    var factory = new HttpClientFactory(config, proxy, reloadCa, certificatePlugin);
    return config.getClientKeyAlgo() != null ? factory.build() : factory.buildWithRsaOrEcKey();
  }

  /**
   * Tries the client key as RSA, which is the default, and then as EC, because the PEM header of a
   * PKCS #8 key does not name the algorithm.
   */
  private OkHttpClientImpl buildWithRsaOrEcKey() {
    try {
      return build();
    } catch (RuntimeException e) {
      config.setClientKeyAlgo("EC");
      return build();
    }
  }

  private OkHttpClientImpl build() {
    HttpClient.Builder builder = newBuilder(config);
    proxy.ifPresent(selected -> selected.applyTo(builder));
    return (OkHttpClientImpl) builder.build();
  }

  /**
   * Adds the monitor's own settings. fabric8 calls this method during {@link #build}, after it has
   * applied its TLS settings.
   */
  @Override
  protected void additionalConfig(OkHttpClient.Builder builder) {
    // This client serves only to read fabric8's TLS settings.
    OkHttpClient fabric8Client = builder.build();
    var pool = new ConnectionPool(MAX_IDLE_CONNECTIONS, /* keepAliveDuration= */ 1, MINUTES);
    builder
        .connectionPool(pool)
        .pingInterval(PING_INTERVAL)
        // Try the server's addresses one by one on the calling thread, without Happy Eyeballs.
        .fastFallback(false)
        .connectionSpecs(List.of(preferChaCha20(fabric8Client), ConnectionSpec.CLEARTEXT))
        .addInterceptor(new Authentication(config, pool));
    proxy.ifPresent(builder::addInterceptor); // Reports a failed proxy login as a 407.
    var trust =
        new RotatingTrustManager(
            Objects.requireNonNull(fabric8Client.x509TrustManager()), reloadCa);
    builder.sslSocketFactory(sslContext(trust).getSocketFactory(), trust);
    if (certificatePlugin.isPresent()) {
      builder.addNetworkInterceptor(Authentication::disconnectOn401);
    }
  }

  private SSLContext sslContext(TrustManager trust) {
    if (certificatePlugin.isPresent()) {
      return RotatingKeyManager.sslContext(trust, certificatePlugin.get());
    }
    try {
      return SSLUtils.sslContext(SSLUtils.keyManagers(config), new TrustManager[] {trust});
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalArgumentException(e);
    }
  }

  /**
   * Prefers ChaCha20 ciphers. The monitor runs with the C1 JIT compiler only, which has no AES
   * intrinsics, so AES takes four times the CPU. All other ciphers remain usable.
   */
  private static ConnectionSpec preferChaCha20(OkHttpClient client) {
    String[] ciphers = client.sslSocketFactory().getDefaultCipherSuites();
    // false sorts before true, so the ChaCha20 ciphers come first.
    Arrays.sort(ciphers, Comparator.comparing(cipher -> !cipher.contains("CHACHA20")));
    ConnectionSpec tlsSpec = client.connectionSpecs().get(0);
    return new ConnectionSpec.Builder(tlsSpec).cipherSuites(ciphers).build();
  }
}

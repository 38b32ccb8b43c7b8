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

/** Builds the HTTP client: fabric8 applies the TLS settings, and this class adds the rest. */
final class HttpClientFactory extends OkHttpClientFactory {

  /** Exceeds the controller's concurrent requests, so that HTTP/1.1 needs no new handshakes. */
  private static final int MAX_IDLE = 32;

  /** An HTTP/2 connection that misses a ping is replaced. All requests share it. */
  private static final Duration PING_INTERVAL = Duration.ofSeconds(10);

  private final Config config;
  private final Optional<HttpProxy> proxy;
  private final Callable<Config> currentAuthority;

  private HttpClientFactory(
      Config config, Optional<HttpProxy> proxy, Callable<Config> currentAuthority) {
    this.config = config;
    this.proxy = proxy;
    this.currentAuthority = currentAuthority;
  }

  static OkHttpClientImpl create(
      Config config, Optional<HttpProxy> proxy, Callable<Config> currentAuthority) {
    // A connection keeps its client certificate, and an HTTP/2 connection is never idle, so it
    // would never be replaced.
    config.setHttp2Disable(
        config.isHttp2Disable() || Credentials.withCertificate(config).isPresent());
    var factory = new HttpClientFactory(config, proxy, currentAuthority);
    if (config.getClientKeyAlgo() != null) {
      return factory.build();
    }
    try {
      return factory.build();
    } catch (RuntimeException e) {
      config.setClientKeyAlgo("EC"); // RSA was tried: a PKCS #8 header names no algorithm.
      return factory.build();
    }
  }

  private OkHttpClientImpl build() {
    HttpClient.Builder builder = newBuilder(config);
    proxy.ifPresent(selected -> selected.applyTo(builder));
    return (OkHttpClientImpl) builder.build();
  }

  @Override
  protected void additionalConfig(OkHttpClient.Builder builder) {
    OkHttpClient plain = builder.build();
    var pool = new ConnectionPool(MAX_IDLE, 1, MINUTES);
    builder
        .connectionPool(pool)
        .pingInterval(PING_INTERVAL)
        .fastFallback(false) // It would connect on other threads.
        .connectionSpecs(List.of(preferChaCha20(plain), ConnectionSpec.CLEARTEXT))
        .addInterceptor(new Authentication(config, pool));
    proxy.ifPresent(builder::addInterceptor);
    var trust =
        new RotatingTrustManager(
            Objects.requireNonNull(plain.x509TrustManager()), currentAuthority);
    builder.sslSocketFactory(sslContext(trust).getSocketFactory(), trust);
    if (Credentials.withCertificate(config).isPresent()) {
      builder.addNetworkInterceptor(Authentication::disconnectOn401);
    }
  }

  private SSLContext sslContext(TrustManager trust) {
    Optional<Credentials> plugin = Credentials.withCertificate(config);
    if (plugin.isPresent()) {
      return RotatingKeyManager.sslContext(trust, plugin.get());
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
    Arrays.sort(ciphers, Comparator.comparing(cipher -> !cipher.contains("CHACHA20")));
    return new ConnectionSpec.Builder(client.connectionSpecs().get(0))
        .cipherSuites(ciphers)
        .build();
  }
}

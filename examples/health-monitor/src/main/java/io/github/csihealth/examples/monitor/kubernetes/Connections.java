package io.github.csihealth.examples.monitor.kubernetes;

import static java.util.concurrent.TimeUnit.MINUTES;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientFactory;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.net.SocketFactory;
import okhttp3.ConnectionPool;
import okhttp3.ConnectionSpec;
import okhttp3.Interceptor;
import okhttp3.OkHttpClient;
import okhttp3.Response;

/** Adjusts the HTTP client that fabric8 builds from a config. */
final class Connections extends OkHttpClientFactory {

  /** More than the controller has requests in flight, so that HTTP/1.1 needs no new handshakes. */
  private static final int MAX_IDLE = 32;

  /** An HTTP/2 connection that misses a ping is replaced. All requests share it. */
  private static final Duration PING_INTERVAL = Duration.ofSeconds(10);

  private final Config config;
  private final Optional<HttpProxy> proxy;

  Connections(Config config, Optional<HttpProxy> proxy) {
    this.config = config;
    this.proxy = proxy;
  }

  @Override
  protected void additionalConfig(OkHttpClient.Builder builder) {
    OkHttpClient plain = builder.build();
    var pool = new ConnectionPool(MAX_IDLE, 1, MINUTES);
    builder
        .connectionPool(pool)
        .pingInterval(PING_INTERVAL)
        .socketFactory(new InterruptibleSockets())
        .fastFallback(false) // It would connect on other threads.
        .connectionSpecs(List.of(preferChaCha20(plain), ConnectionSpec.CLEARTEXT))
        .addNetworkInterceptor(Connections::writeOnce)
        .addInterceptor(new Authentication(config, pool));
    proxy.ifPresent(builder::addInterceptor);
    var trust = Objects.requireNonNull(plain.x509TrustManager());
    Credentials.withCertificate(config)
        .map(credentials -> RotatingKeyManager.sslContext(trust, credentials))
        .ifPresent(
            context ->
                builder
                    .sslSocketFactory(context.getSocketFactory(), trust)
                    .addNetworkInterceptor(Authentication::disconnectOn401));
  }

  /**
   * OkHttp would resend a write whose connection breaks, though it may have been applied, and this
   * replica may no longer lead. It gives up on a {@link ProtocolException}.
   */
  private static Response writeOnce(Interceptor.Chain chain) throws IOException {
    try {
      return chain.proceed(chain.request());
    } catch (IOException e) {
      if (chain.request().method().equals("GET")) {
        throw e;
      }
      var failure = new ProtocolException("the write may have been applied");
      failure.initCause(e);
      throw failure;
    }
  }

  /**
   * The monitor runs with the first JIT compiler only, which has no machine instructions for AES:
   * that takes four times the CPU. All other ciphers remain usable.
   */
  private static ConnectionSpec preferChaCha20(OkHttpClient client) {
    String[] ciphers = client.sslSocketFactory().getDefaultCipherSuites();
    Arrays.sort(ciphers, Comparator.comparing(cipher -> !cipher.contains("CHACHA20")));
    return new ConnectionSpec.Builder(client.connectionSpecs().get(0))
        .cipherSuites(ciphers)
        .build();
  }

  /** A thread that waits on the socket of a channel can be interrupted, unlike on a plain one. */
  private static final class InterruptibleSockets extends SocketFactory {
    @Override
    public Socket createSocket() throws IOException {
      return SocketChannel.open().socket();
    }

    // OkHttp connects the sockets itself.

    @Override
    public Socket createSocket(String host, int port) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
      throw new UnsupportedOperationException();
    }
  }
}

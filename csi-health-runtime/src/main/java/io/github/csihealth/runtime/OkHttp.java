package io.github.csihealth.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.MINUTES;

import com.google.common.net.HttpHeaders;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.internal.client.Timeouts;
import io.github.csihealth.runtime.internal.supervision.Durations;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ProtocolException;
import java.net.Socket;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import javax.net.SocketFactory;
import okhttp3.Call;
import okhttp3.ConnectionPool;
import okhttp3.HttpUrl;
import okhttp3.Interceptor;
import okhttp3.OkHttpClient;
import okhttp3.Protocol;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;

/**
 * Adapts an OkHttp client, version 4 or 5, to {@link KubernetesApi}. The client must add the
 * credentials itself. Each request blocks its thread, which takes far less CPU than asynchronous
 * calls.
 *
 * <p>If you have a Kubernetes client, use {@link Fabric8} or {@link OfficialClient} instead.
 */
public final class OkHttp {

  /** More than a controller has requests in flight, so that HTTP/1.1 needs no new handshakes. */
  private static final int MAX_IDLE_CONNECTIONS = 32;

  private static final int KEEP_ALIVE_MINUTES = 1;
  private static final Duration PING_INTERVAL = Duration.ofSeconds(10);

  private OkHttp() {}

  /**
   * Returns an API that shares the client's connections. Interrupting a request may close its
   * connection, so do not use the client for other requests.
   *
   * @param server the URL of the API server
   * @param requestTimeout the timeout for a whole request, other than a list or a watch
   * @param streamTimeout how long to wait for the response to a list or a watch to begin
   */
  public static KubernetesApi api(
      OkHttpClient client, String server, Duration requestTimeout, Duration streamTimeout) {
    OkHttpClient.Builder http =
        client
            .newBuilder()
            .callTimeout(Duration.ZERO)
            .readTimeout(Duration.ZERO)
            .addNetworkInterceptor(OkHttp::writeOnce);
    if (client.socketFactory().equals(SocketFactory.getDefault())) {
      http.socketFactory(new InterruptibleSockets());
    }
    HttpUrl url = HttpUrl.get(server.endsWith("/") ? server : server + "/");
    return new Api(http.build(), url, requestTimeout, streamTimeout);
  }

  /**
   * Returns an API with a connection pool of its own. An interrupt closes the connection that the
   * thread writes to, which must not break the other requests of the user's client.
   *
   * @param credentials adds the credentials to each request
   */
  static KubernetesApi separateApi(OkHttpClient client, String server, Interceptor credentials) {
    OkHttpClient.Builder http =
        client
            .newBuilder()
            .connectionPool(new ConnectionPool(MAX_IDLE_CONNECTIONS, KEEP_ALIVE_MINUTES, MINUTES))
            .pingInterval(PING_INTERVAL);
    // Add it first, so that the client's own interceptors can replace the token.
    http.interceptors().add(0, credentials);
    return api(http.build(), server, Timeouts.REQUEST, Timeouts.STREAM);
  }

  /**
   * Keeps OkHttp from resending a write whose connection breaks, by converting the error to a
   * {@link ProtocolException}, which OkHttp does not retry. The write may have been applied, and
   * this replica may no longer lead.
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

  private record Api(
      OkHttpClient http, HttpUrl url, Duration requestTimeout, Duration streamTimeout)
      implements KubernetesApi {

    @Override
    public String server() {
      return url.newBuilder().username("").password("").toString();
    }

    /**
     * Uses HTTP/1.1, which has one request at a time on a connection, so that a request that hangs
     * on a dead connection holds up no other. The pool is still shared, but OkHttp reuses a
     * connection only for a client with the same list of protocols.
     */
    @Override
    public KubernetesApi withOwnConnections() {
      OkHttpClient separate = http.newBuilder().protocols(List.of(Protocol.HTTP_1_1)).build();
      return new Api(separate, url, requestTimeout, streamTimeout);
    }

    @Override
    public ApiAnswer send(String method, String path, String contentType, String body)
        throws IOException, InterruptedException {
      Request.Builder request = request(path);
      if (body.isEmpty()) {
        boolean needsBody = List.of("POST", "PUT", "PATCH").contains(method);
        request.method(method, needsBody ? RequestBody.create(new byte[0]) : null);
      } else {
        // For a body without a media type, OkHttp leaves our Content-Type header as it is.
        request
            .method(method, RequestBody.create(body.getBytes(UTF_8)))
            .header(HttpHeaders.CONTENT_TYPE, contentType);
      }
      Call call = http.newCall(request.build());
      call.timeout().timeout(Durations.capped(requestTimeout).toMillis(), MILLISECONDS);
      try (Response response = call.execute()) {
        Response redirect = response.priorResponse();
        if (redirect != null && !response.request().method().equals(method)) {
          // OkHttp has followed the redirect of a write with a GET, so nothing was written.
          return new ApiAnswer(redirect.code(), Map.of(), /* body= */ "");
        }
        return new ApiAnswer(
            response.code(), retryAfterHeader(response), response.body().source().readUtf8());
      } catch (IOException e) {
        throw failure(call, requestTimeout, e);
      }
    }

    @Override
    public StreamingResponse stream(String path) throws IOException, InterruptedException {
      Call call = http.newCall(request(path).build());
      // The timer cancels the call unless the response begins in time. It does not limit the body.
      var cancelTimer = new CompletableFuture<Boolean>();
      var _ =
          cancelTimer
              .completeOnTimeout(true, Durations.capped(streamTimeout).toMillis(), MILLISECONDS)
              .thenRun(call::cancel);
      try {
        Response response = call.execute();
        boolean isPinged = response.protocol() == Protocol.HTTP_2 && http.pingIntervalMillis() > 0;
        return new StreamingResponse(
            response.code(),
            retryAfterHeader(response),
            response.body().byteStream(),
            call::cancel,
            isPinged);
      } catch (IOException e) {
        throw failure(call, streamTimeout, e);
      } finally {
        cancelTimer.cancel(/* mayInterruptIfRunning= */ false);
      }
    }

    private Request.Builder request(String path) {
      // Drop the leading slash, so that a path prefix in the server's URL is kept.
      return new Request.Builder().url(requireNonNull(url.resolve(path.substring(1))));
    }

    private static Map<String, List<String>> retryAfterHeader(Response response) {
      return Map.of(HttpHeaders.RETRY_AFTER, response.headers(HttpHeaders.RETRY_AFTER));
    }

    /**
     * Returns the error to throw for a failed call, or throws for an interrupt. After an interrupt
     * or a timeout, the original error says only that the socket was closed.
     */
    private static IOException failure(Call call, Duration timeout, IOException error)
        throws InterruptedException {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      return call.isCanceled() ? Timeouts.noResponseWithin(timeout) : error;
    }

    /** Omits the URL's password, which the record's default method would print. */
    @Override
    public String toString() {
      return server();
    }
  }

  /** Creates sockets that are backed by channels, so that an interrupt ends a blocked read. */
  private static final class InterruptibleSockets extends SocketFactory {
    @Override
    public Socket createSocket() throws IOException {
      return SocketChannel.open().socket();
    }

    // OkHttp connects the sockets itself, so it never calls the following methods.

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

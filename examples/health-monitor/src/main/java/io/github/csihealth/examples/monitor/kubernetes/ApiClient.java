package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.base.Ascii;
import com.google.common.collect.Comparators;
import com.google.common.net.HttpHeaders;
import com.google.common.primitives.Ints;
import io.fabric8.kubernetes.api.model.StatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.okhttp.OkHttpClientImpl;
import io.github.csihealth.examples.monitor.kubernetes.ConnectionFlags.RequestTimeout;
import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import okhttp3.Call;
import okhttp3.HttpUrl;
import okhttp3.OkHttpClient;
import okhttp3.Protocol;
import okhttp3.Request;
import okhttp3.RequestBody;
import okhttp3.Response;

/**
 * Sends raw requests with the connections and credentials of a {@link Cluster#client}. Thread-safe.
 *
 * <p>A request blocks its thread, which takes far less CPU than fabric8's asynchronous calls. The
 * caller limits the number of concurrent requests, and retries.
 */
public final class ApiClient {

  static final JsonMapper JSON = new JsonMapper();

  private static final Duration UNTIL_STREAM_BEGINS = Duration.ofSeconds(30);

  private final KubernetesClient client;
  private final OkHttpClient http;
  private final HttpUrl server;
  private final Duration requestTimeout;

  public ApiClient(KubernetesClient client) {
    this(client, httpOf(client));
  }

  private ApiClient(KubernetesClient client, OkHttpClient http) {
    this.client = client;
    this.http = http;
    server = HttpUrl.get(client.getMasterUrl().toString());
    requestTimeout = Duration.ofMillis(client.getConfiguration().getRequestTimeout());
  }

  /** Uses HTTP/1.1, so that a request that hangs on a dead connection holds up no other. */
  static ApiClient withOwnConnections(KubernetesClient client) {
    return new ApiClient(
        client, httpOf(client).newBuilder().protocols(List.of(Protocol.HTTP_1_1)).build());
  }

  private static OkHttpClient httpOf(KubernetesClient client) {
    return ((OkHttpClientImpl) client.getHttpClient()).getOkHttpClient();
  }

  /**
   * Sends a request, and returns the response, whatever its status.
   *
   * @param pathWithQuery URL-encoded, with a leading slash
   * @param body empty for none; the content type is then ignored
   * @throws IOException if there is no complete response within the request timeout
   * @throws KubernetesClientException if the credentials cannot be sent
   */
  public ApiAnswer send(String method, String pathWithQuery, String contentType, String body)
      throws IOException, InterruptedException {
    Request.Builder request = request(pathWithQuery);
    if (body.isEmpty()) {
      request.method(method, null);
    } else {
      request
          .method(method, RequestBody.create(body.getBytes(UTF_8)))
          .header(HttpHeaders.CONTENT_TYPE, contentType);
    }
    Call call = call(request, requestTimeout);
    try (Response response = execute(call)) {
      List<String> retryAfter = response.headers(HttpHeaders.RETRY_AFTER);
      return new ApiAnswer(
          response.code(),
          Map.of(HttpHeaders.RETRY_AFTER, retryAfter),
          response.body().source().readUtf8());
    } catch (IOException e) {
      throw failure(call, requestTimeout, e);
    }
  }

  /**
   * Like {@link #send}, for JSON.
   *
   * @throws KubernetesClientException if the status is neither 2xx nor an expected error
   */
  ApiAnswer sendOrThrow(String method, String path, String json, int... expectedErrors)
      throws IOException, InterruptedException {
    ApiAnswer response = send(method, path, "application/json", json);
    if (response.status() / 100 != 2 && !Ints.contains(expectedErrors, response.status())) {
      throw rejection(response.status(), response.body());
    }
    return response;
  }

  /**
   * Sends a GET request, and returns when the response begins.
   *
   * @param timeout after which the stream is closed, even if its connection is dead
   * @throws KubernetesClientException if the status is not 2xx, or the credentials cannot be sent
   */
  InputStream stream(String pathWithQuery, Duration timeout)
      throws IOException, InterruptedException {
    Duration untilHeaders =
        Comparators.min(
            timeout,
            Cluster.tag(client, RequestTimeout.class)
                .map(RequestTimeout::value)
                .orElse(UNTIL_STREAM_BEGINS));
    Call call = call(request(pathWithQuery), timeout);
    var isLate = new CompletableFuture<Boolean>();
    var unused =
        isLate.completeOnTimeout(true, untilHeaders.toMillis(), MILLISECONDS).thenRun(call::cancel);
    try {
      Response response = execute(call);
      if (response.isSuccessful()) {
        return response.body().byteStream();
      }
      try (response) {
        throw rejection(response.code(), response.peekBody(1 << 16).string());
      }
    } catch (IOException e) {
      throw failure(call, untilHeaders, e);
    } finally {
      isLate.cancel(false);
    }
  }

  private Request.Builder request(String pathWithQuery) {
    return new Request.Builder().url(requireNonNull(server.resolve(pathWithQuery.substring(1))));
  }

  private Call call(Request.Builder request, Duration timeout) {
    Call call = http.newCall(request.build());
    call.timeout().timeout(timeout.toMillis(), MILLISECONDS);
    return call;
  }

  private static Response execute(Call call) throws IOException {
    try {
      return call.execute();
    } catch (RuntimeException e) {
      throw new KubernetesClientException("the request cannot be sent", e);
    }
  }

  /** An interrupt or a timeout closes the socket, and the error then says only that. */
  private static IOException failure(Call call, Duration timeout, IOException error)
      throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException();
    }
    return call.isCanceled()
        ? new SocketTimeoutException("no response within " + timeout.toMillis() + " ms")
        : error;
  }

  /** An error response, in the form that {@link Cluster} and {@code Errors} understand. */
  static KubernetesClientException rejection(int code, String body) {
    String message;
    try {
      message = JSON.readTree(body).path("message").asText();
    } catch (JsonProcessingException e) {
      message = Ascii.truncate(body, 200, "...");
    }
    return new KubernetesClientException(
        new StatusBuilder().withCode(code).withMessage(message).build());
  }
}

package io.github.csihealth.runtime.internal.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.google.common.primitives.Ints;
import io.github.csihealth.model.KubernetesJson;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.time.Duration;
import java.util.function.Function;

/**
 * Calls a {@link KubernetesApi}, and turns each kind of failure into an {@link ApiException}.
 *
 * @param retryAfterReader reads an exception's {@code Retry-After}, which is not public API
 */
public record ApiCaller(KubernetesApi api, Function<ApiException, Duration> retryAfterReader) {

  public static final ObjectMapper JSON = KubernetesJson.newMapper();

  public static final String CLAIMS = "/api/v1/persistentvolumeclaims";
  public static final String VOLUMES = "/api/v1/persistentvolumes";

  private static final int MAX_ERROR_BYTES = 1 << 16;

  /** Explains a 400 without a message for a watch. A real API server always gives one. */
  private static final String WATCH_NEEDS_WEBSOCKET =
      "without a reason. fabric8's mock server responds like this, because it serves watches only"
          + " over WebSocket. In tests, use InMemoryApiServer from csi-health-testkit instead";

  public static String leases(String namespace) {
    return "/apis/coordination.k8s.io/v1/namespaces/" + namespace + "/leases";
  }

  /** Returns a caller on separate connections, if the client supports that. */
  public ApiCaller withOwnConnections() {
    return new ApiCaller(api.withOwnConnections(), retryAfterReader);
  }

  public String server() {
    return api.server();
  }

  /** How long the API server asked to wait; zero if it did not. */
  public Duration retryAfter(ApiException error) {
    return retryAfterReader.apply(error);
  }

  /** What to do about a failed request. */
  public static String advice(ApiException error) {
    if (error.isRetryable()) {
      return "check that it is running, and the client's server URL";
    }
    if (Responses.isWebPage(error)) {
      return "that page is from a gateway or proxy, so check the client's server URL and credentials";
    }
    if (error.isUnauthenticated()) {
      return "check the client's credentials";
    }
    if (error.status() == 400 && error.toString().contains(CLAIMS)) {
      return "check the PVC label selector";
    }
    return switch (error.status()) {
      case 403 -> "grant that permission";
      case 404 -> "check the namespace, and the client's server URL";
      default -> "check the client's server URL, certificates and credentials";
    };
  }

  /**
   * Sends JSON, or nothing. Fails if the status is neither 2xx nor an expected error. A web page is
   * never an expected error.
   */
  public ApiAnswer send(String method, String path, String json, int... expectedErrors)
      throws ApiException, InterruptedException {
    ApiAnswer response = exchange(method, path, json);
    if (response.status() / 100 == 2) {
      return response;
    }
    ApiException error = ApiException.of(response);
    if (!Ints.contains(expectedErrors, response.status()) || Responses.isWebPage(error)) {
      throw error.forRequest(method, path);
    }
    return response;
  }

  /** Like {@link #send}, but returns the response whatever its status. */
  public ApiAnswer exchange(String method, String path, String json)
      throws ApiException, InterruptedException {
    try {
      return api.send(method, path, "application/json", json);
    } catch (IOException | RuntimeException e) {
      throw ApiException.of(e).forRequest(method, path);
    }
  }

  /**
   * Sends a GET request, and returns when a 2xx response begins.
   *
   * @param idleLimit how long a read may wait for data
   * @param pingedIdleLimit replaces {@code idleLimit} if the client detects a dead connection by
   *     itself
   */
  public IdleLimitedStream stream(String path, Duration idleLimit, Duration pingedIdleLimit)
      throws ApiException, InterruptedException {
    try {
      KubernetesApi.StreamingResponse response = api.stream(path);
      if (response.status() / 100 == 2) {
        return new IdleLimitedStream(response, response.isPinged() ? pingedIdleLimit : idleLimit);
      }
      try (var body = new IdleLimitedStream(response, idleLimit)) {
        String text = new String(body.readNBytes(MAX_ERROR_BYTES), UTF_8);
        var error = ApiException.of(new ApiAnswer(response.status(), response.headers(), text));
        if ("400".equals(error.getMessage()) && path.contains("watch=true")) {
          throw ApiException.of(new ApiAnswer(400, response.headers(), WATCH_NEEDS_WEBSOCKET));
        }
        throw error;
      }
    } catch (IOException | RuntimeException e) {
      throw ApiException.of(e).forRequest("GET", path);
    }
  }
}

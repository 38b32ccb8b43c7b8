package io.github.csihealth.runtime.internal.client;

import static java.net.HttpURLConnection.HTTP_NOT_FOUND;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.internal.error.ErrorResponse;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.io.IOException;
import java.time.Duration;

/** Calls a {@link KubernetesApi}, and turns each kind of failure into an {@link ApiException}. */
public record ApiCaller(KubernetesApi client) {

  private static final int MAX_ERROR_BYTES = 64 * 1024;

  /** The message for {@link #demandsWebSocket}. It follows the status code in the exception. */
  private static final String WATCH_NEEDS_WEBSOCKET =
      "for a watch over HTTP. fabric8's mock server responds like this, because it serves watches"
          + " only over WebSocket. In tests, use InMemoryApiServer from csi-health-testkit instead";

  /** Returns a caller whose requests the supervisor watches. */
  public static ApiCaller supervised(KubernetesApi api, Supervisor supervisor) {
    return new ApiCaller(new SupervisedApi(api, supervisor));
  }

  /** Returns a caller on separate connections, if the client supports that. */
  public ApiCaller withOwnConnections() {
    return new ApiCaller(client.withOwnConnections());
  }

  public String server() {
    return client.server();
  }

  /**
   * Gets one object. A 404 is returned like a success, unless its body is an HTML page, which comes
   * from a gateway or proxy.
   */
  public ApiAnswer getAllowingNotFound(String path) throws ApiException, InterruptedException {
    ApiAnswer response = exchange("GET", path, /* json= */ "");
    if (response.status() == HTTP_NOT_FOUND && !ErrorResponse.parse(response).isWebPage()) {
      return response;
    }
    return requireSuccess(response, "GET", path);
  }

  /**
   * Sends a request, and fails unless its status is 2xx.
   *
   * @param json the body; empty for none
   */
  public ApiAnswer send(String method, String path, String json)
      throws ApiException, InterruptedException {
    return requireSuccess(exchange(method, path, json), method, path);
  }

  private static ApiAnswer requireSuccess(ApiAnswer response, String method, String path)
      throws ApiException {
    if (!isSuccess(response.status())) {
      throw ApiException.of(response).forRequest(method, path);
    }
    return response;
  }

  /** Like {@link #send}, but returns the response whatever its status. */
  public ApiAnswer exchange(String method, String path, String json)
      throws ApiException, InterruptedException {
    try {
      return client.send(method, path, "application/json", json);
    } catch (IOException | RuntimeException e) {
      throw ApiException.of(e).forRequest(method, path);
    }
  }

  /**
   * Sends a GET request, and returns when a 2xx response begins.
   *
   * @param idleLimit how long a read may wait for data
   * @param pingedIdleLimit replaces {@code idleLimit} if the client pings the connection, and so
   *     detects by itself that it is dead
   */
  public IdleLimitedStream stream(String path, Duration idleLimit, Duration pingedIdleLimit)
      throws ApiException, InterruptedException {
    try {
      KubernetesApi.StreamingResponse response = client.stream(path);
      if (isSuccess(response.status())) {
        return new IdleLimitedStream(response, response.isPinged() ? pingedIdleLimit : idleLimit);
      }
      try (var body = new IdleLimitedStream(response, idleLimit)) {
        String text = new String(body.readNBytes(MAX_ERROR_BYTES), UTF_8);
        var rejection = new ApiAnswer(response.status(), response.headers(), text);
        if (path.contains("watch=true") && demandsWebSocket(rejection)) {
          throw ApiException.of(new ApiAnswer(400, response.headers(), WATCH_NEEDS_WEBSOCKET));
        }
        throw ApiException.of(rejection);
      }
    } catch (IOException | RuntimeException e) {
      // This also catches the two ApiExceptions above. For those, it only adds the request.
      throw ApiException.of(e).forRequest("GET", path);
    }
  }

  private static boolean isSuccess(int status) {
    return status / 100 == 2;
  }

  /**
   * Whether a watch was rejected because it is no WebSocket: with a 400 that has no message, or
   * asks for an upgrade of the connection. A real API server sends neither.
   */
  private static boolean demandsWebSocket(ApiAnswer response) {
    if (response.status() != 400) {
      return false;
    }
    ErrorResponse error = ErrorResponse.parse(response);
    return !error.hasMessage() || error.message().contains("\"Upgrade\"");
  }
}

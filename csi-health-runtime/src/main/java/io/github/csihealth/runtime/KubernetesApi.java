package io.github.csihealth.runtime;

import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;

/**
 * Sends raw requests to the API server, with the credentials and TLS settings of your Kubernetes
 * client. Get an instance from {@link Fabric8#api} or {@link OfficialClient#api}, or implement this
 * interface for another client.
 *
 * <p>An implementation must be thread-safe, must stop waiting when the thread is interrupted, and
 * must not retry requests. The paths that it receives are URL-encoded, start with a slash, and may
 * include a query.
 */
public interface KubernetesApi {

  /** Returns the URL of the API server, for use in log and error messages. */
  String server();

  /**
   * Sends a request, and returns the response, even if it has an error status.
   *
   * @param body the request body, or an empty string for none, in which case {@code contentType} is
   *     ignored
   * @throws IOException if no complete response arrives within the timeout, which must be shorter
   *     than 30 seconds
   */
  ApiAnswer send(String method, String path, String contentType, String body)
      throws IOException, InterruptedException;

  /**
   * Sends a GET request for a list or a watch, and returns as soon as the response begins, even if
   * it has an error status. Reading the body has no timeout.
   *
   * @throws IOException if the response does not begin within a timeout
   */
  StreamingResponse stream(String path) throws IOException, InterruptedException;

  /**
   * Returns an equivalent API that uses separate connections, if the client supports that. Leader
   * election uses it, so that a dead HTTP/2 connection does not cause the loss of the Lease. The
   * default implementation returns this instance.
   */
  @CheckReturnValue
  default KubernetesApi withOwnConnections() {
    return this;
  }

  /**
   * A response whose body is still arriving.
   *
   * @param status the HTTP status code
   * @param headers the response headers
   * @param body the response body
   * @param abort makes a read of the body fail. It can be called from any thread
   * @param isPinged whether the client detects a dead connection by itself, for example with HTTP/2
   *     pings
   */
  record StreamingResponse(
      int status,
      Map<String, List<String>> headers,
      InputStream body,
      Runnable abort,
      boolean isPinged) {}
}

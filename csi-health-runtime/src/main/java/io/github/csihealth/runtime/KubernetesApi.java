package io.github.csihealth.runtime;

import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.io.InputStream;
import java.util.List;
import java.util.Map;

/**
 * Sends raw requests to the API server, with the credentials and TLS settings of your client. Get
 * one from {@link Fabric8#api} or {@link OfficialClient#api}.
 *
 * <p>An implementation is thread-safe, ends its waits when the thread is interrupted, and does not
 * retry. Paths are URL-encoded, start with a slash, and may have a query.
 */
public interface KubernetesApi {

  /** The URL of the API server, for messages. */
  String server();

  /**
   * Sends a request, and returns the response, whatever its status.
   *
   * @param body empty for none; the content type is then ignored
   * @throws IOException if there is no complete response within a timeout below 30 seconds
   */
  ApiAnswer send(String method, String path, String contentType, String body)
      throws IOException, InterruptedException;

  /**
   * Sends a GET request, and returns when the response begins, whatever its status. Reading the
   * body has no timeout.
   *
   * @throws IOException if no response begins within a timeout
   */
  StreamingResponse stream(String path) throws IOException, InterruptedException;

  /**
   * The same API on other connections, if the client can do that. Leader election uses it, so that
   * a dead HTTP/2 connection does not cost the Lease.
   */
  default KubernetesApi withOwnConnections() {
    return this;
  }

  /**
   * A response whose body is still arriving.
   *
   * @param abort makes a read of the body fail, from any thread
   * @param isPinged whether the client notices a dead connection by itself, as with HTTP/2 pings
   */
  record StreamingResponse(
      int status,
      Map<String, List<String>> headers,
      InputStream body,
      Runnable abort,
      boolean isPinged) {}
}

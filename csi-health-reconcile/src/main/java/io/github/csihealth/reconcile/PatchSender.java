package io.github.csihealth.reconcile;

/**
 * Sends the patches of a {@link ClaimHealthWriter} with your Kubernetes client. Pass it to {@link
 * Plan#sendInline}.
 */
@FunctionalInterface
public interface PatchSender {

  /**
   * Sends one PATCH request with the path, content type and body of this patch. Use a timeout below
   * 30 seconds, and do not retry: the writer schedules retries.
   *
   * @return the response, whatever its status code. If your client throws for an error response,
   *     catch that and return its status code and body
   * @throws Exception if there is no response, as after a timeout or a connection error
   */
  ApiAnswer send(ClaimWrite patch) throws Exception;
}

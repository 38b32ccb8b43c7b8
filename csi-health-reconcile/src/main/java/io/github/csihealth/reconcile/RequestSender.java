package io.github.csihealth.reconcile;

/** Sends the requests of a {@link HealthController} with your Kubernetes client. */
@FunctionalInterface
public interface RequestSender {
  /**
   * Sends one request, with a timeout below 30 seconds and without retries.
   *
   * @return the response, whatever its status code. If your client throws for an error response,
   *     catch that and return its status code and body
   * @throws Exception if there is no response, as after a timeout or a connection error
   */
  ApiAnswer send(ControllerRequest request) throws Exception;
}

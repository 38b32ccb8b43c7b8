package io.github.csihealth.runtime.internal.client;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.io.IOException;

/**
 * Wraps a user's client, which may ignore its timeouts or throw an {@link Error}. Each request is a
 * supervised task, and an error is logged and rethrown as an exception.
 */
public record SupervisedApi(KubernetesApi api, Supervisor supervisor) implements KubernetesApi {

  private interface Request<T> {
    T send() throws IOException, InterruptedException;
  }

  @Override
  public String server() {
    return api.server();
  }

  @Override
  public ApiAnswer send(String method, String path, String contentType, String body)
      throws IOException, InterruptedException {
    return supervise(() -> api.send(method, path, contentType, body));
  }

  @Override
  public StreamingResponse stream(String path) throws IOException, InterruptedException {
    return supervise(() -> api.stream(path));
  }

  @Override
  public KubernetesApi withOwnConnections() {
    return new SupervisedApi(api.withOwnConnections(), supervisor);
  }

  private <T> T supervise(Request<T> request) throws IOException, InterruptedException {
    try (var _ = supervisor.begin("a request of the Kubernetes client")) {
      return request.send();
    } catch (Error e) {
      supervisor.log().errorThrottled("the Kubernetes client failed", e);
      throw new IllegalStateException(e);
    }
  }
}

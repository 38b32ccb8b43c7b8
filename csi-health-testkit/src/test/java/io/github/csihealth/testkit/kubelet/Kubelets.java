package io.github.csihealth.testkit.kubelet;

import io.github.csihealth.reconcile.ApiAnswer;
import io.grpc.Channel;

/** Creates fake kubelets for a real API server, which the public API does not offer. */
public final class Kubelets {

  /** Sends one request, and returns the response even if it has an error status. */
  @FunctionalInterface
  public interface Client {
    ApiAnswer send(String method, String path, String contentType, String body) throws Exception;
  }

  private Kubelets() {}

  public static FakeKubelet withClient(String node, Channel driver, Client client) {
    return FakeKubelet.of(
        node,
        driver,
        request ->
            client.send(request.method(), request.path(), request.contentType(), request.body()));
  }
}

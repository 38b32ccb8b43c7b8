package io.github.csihealth.testkit.kubelet;

import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;

/** A connection to an {@code InMemoryApiServer}, which needs no credentials. */
record HttpApiServer(String url, KubernetesVersion version) implements FakeKubelet.ApiServer {

  /** All kubelets share one client, because each client has its own threads. */
  private static final HttpClient HTTP = HttpClient.newHttpClient();

  @Override
  public ApiAnswer send(FakeKubelet.Request request) throws IOException, InterruptedException {
    var response =
        HTTP.send(
            HttpRequest.newBuilder(URI.create(url + request.path()))
                .header("Content-Type", request.contentType())
                .method(request.method(), BodyPublishers.ofString(request.body()))
                .build(),
            BodyHandlers.ofString());
    return new ApiAnswer(response.statusCode(), response.headers().map(), response.body());
  }
}

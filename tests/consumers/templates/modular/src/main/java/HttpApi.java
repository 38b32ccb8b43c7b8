package example;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/** Stands in for a Kubernetes client, so that the module path has no modules of one. */
record HttpApi(HttpClient client, String server) implements KubernetesApi {
  @Override
  public ApiAnswer send(String method, String path, String contentType, String body)
      throws IOException, InterruptedException {
    var request = request(path).method(method, BodyPublishers.ofString(body));
    if (!body.isEmpty()) {
      request.header("Content-Type", contentType);
    }
    var response = client.send(request.build(), BodyHandlers.ofString());
    return new ApiAnswer(response.statusCode(), response.headers().map(), response.body());
  }

  @Override
  public StreamingResponse stream(String path) throws IOException, InterruptedException {
    var response = client.send(request(path).build(), BodyHandlers.ofInputStream());
    return new StreamingResponse(
        response.statusCode(),
        response.headers().map(),
        response.body(),
        () -> close(response.body()),
        /* isPinged= */ false);
  }

  private HttpRequest.Builder request(String path) {
    return HttpRequest.newBuilder(URI.create(server + path))
        .version(HttpClient.Version.HTTP_1_1)
        .timeout(Duration.ofSeconds(25));
  }

  private static void close(InputStream body) {
    try {
      body.close();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}

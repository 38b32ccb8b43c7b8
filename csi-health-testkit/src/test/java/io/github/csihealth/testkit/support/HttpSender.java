package io.github.csihealth.testkit.support;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.RequestSender;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;

/** Sends the requests of a controller to an API server that needs no credentials. */
public record HttpSender(String url) implements RequestSender {
  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

  @Override
  public ApiAnswer send(ControllerRequest request) throws IOException, InterruptedException {
    return send(request.method(), request.path(), request.contentType(), request.body());
  }

  public ApiAnswer send(String method, String path, String contentType, String body)
      throws IOException, InterruptedException {
    var response =
        HTTP.send(
            HttpRequest.newBuilder(URI.create(url + path))
                .header("Content-Type", contentType)
                .method(method, HttpRequest.BodyPublishers.ofString(body))
                .build(),
            HttpResponse.BodyHandlers.ofString());
    return new ApiAnswer(response.statusCode(), response.headers().map(), response.body());
  }
}

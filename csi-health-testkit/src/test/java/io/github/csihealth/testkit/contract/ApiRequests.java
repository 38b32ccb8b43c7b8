package io.github.csihealth.testkit.contract;

import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;

/** Sends the requests of the test controllers to the contract's API server. */
final class ApiRequests {

  static final String MERGE_PATCH = "application/merge-patch+json";

  private static final HttpClient HTTP =
      HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
  private static final Duration TIMEOUT = Duration.ofSeconds(10);

  private ApiRequests() {}

  static HttpResponse<String> get(ContractEnvironment env, String path) throws Exception {
    return send(env, "GET", path, "application/json", "");
  }

  static HttpResponse<String> send(
      ContractEnvironment env, String method, String path, String contentType, String body)
      throws Exception {
    return HTTP.send(
        request(env, method, path, contentType, body).timeout(TIMEOUT).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  static HttpResponse<String> sendWithoutTimeout(
      ContractEnvironment env, String method, String path, String contentType, String body)
      throws Exception {
    return HTTP.send(
        request(env, method, path, contentType, body).build(),
        HttpResponse.BodyHandlers.ofString());
  }

  private static HttpRequest.Builder request(
      ContractEnvironment env, String method, String path, String contentType, String body) {
    return HttpRequest.newBuilder(URI.create(env.apiServerUrl() + path))
        .header("Content-Type", contentType)
        .method(method, HttpRequest.BodyPublishers.ofString(body));
  }
}

package io.github.csihealth.examples.controller;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.RequestConfigBuilder;
import io.fabric8.kubernetes.client.http.HttpClient;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.PatchSender;
import io.github.csihealth.reconcile.RequestSender;
import io.kubernetes.client.openapi.ApiClient;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** How each Kubernetes client sends a request, with a timeout. The library does the retries. */
final class Senders {

  private static final int TIMEOUT_SECONDS = 10;

  private Senders() {}

  static RequestSender fabric8(KubernetesClient client) {
    var api = Fabric8.of(client);
    return request ->
        api.send(request.method(), request.path(), request.contentType(), request.body());
  }

  /** For a {@code ClaimHealthWriter}. */
  static PatchSender fabric8Patches(KubernetesClient client) {
    var api = Fabric8.of(client);
    return patch -> api.send("PATCH", patch.path(), patch.contentType(), patch.body());
  }

  static RequestSender official(ApiClient client) {
    return request -> {
      var headers = Map.of("Content-Type", request.contentType(), "Accept", "application/json");
      var call =
          client.buildCall(
              null,
              request.path(),
              request.method(),
              List.of(),
              List.of(),
              request.body().getBytes(UTF_8),
              new HashMap<>(headers),
              Map.of(),
              Map.of(),
              new String[] {"BearerToken"},
              null);
      call.timeout().timeout(TIMEOUT_SECONDS, SECONDS);
      try (var response = call.execute()) {
        var body = response.body().string();
        return new ApiAnswer(response.code(), response.headers().toMultimap(), body);
      }
    };
  }

  private record Fabric8(HttpClient http, String server) {

    static Fabric8 of(KubernetesClient client) {
      var noRetries =
          new RequestConfigBuilder(client.getConfiguration().getRequestConfig())
              .withRequestRetryBackoffLimit(0)
              .build();
      return new Fabric8(
          client.getHttpClient().newBuilder().tag(noRetries).build(),
          client.getMasterUrl().toString());
    }

    ApiAnswer send(String method, String path, String contentType, String body) throws Exception {
      var request =
          http.newHttpRequestBuilder()
              .uri(server + path.substring(1))
              .timeout(TIMEOUT_SECONDS, SECONDS);
      if (!method.equals("GET")) {
        request.method(method, contentType, body);
      }
      // The timeout of the request does not cover the response body.
      var response = http.sendAsync(request.build(), String.class).get(TIMEOUT_SECONDS, SECONDS);
      return new ApiAnswer(response.code(), response.headers(), response.body());
    }
  }
}

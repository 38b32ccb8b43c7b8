package io.github.csihealth.examples.monitor;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** A gateway in front of the API server, which can respond in its place. */
public final class Gateway implements KubernetesApi {

  /** The name of {@link #responses} for {@code @MethodSource}. */
  public static final String RESPONSES = "io.github.csihealth.examples.monitor.Gateway#responses";

  private final KubernetesApi server;
  private Predicate<String> intercepted = request -> false;
  private ApiAnswer response;

  public Gateway(KubernetesApi server) {
    this.server = server;
  }

  /** Responses that look like success or absence, but say nothing about the cluster. */
  public static Stream<ApiAnswer> responses() {
    String status = "{\"kind\": \"Status\", \"metadata\": {}, \"details\": {}}";
    return Stream.of(200, 404)
        .flatMap(code ->
            Stream.of("<html>Sign in</html>", "", "{}", status)
                .map(body -> new ApiAnswer(code, Map.of(), body)));
  }

  /** Responds to the requests that match. A request is written like "GET /api/v1/pods". */
  public void intercept(Predicate<String> requests, ApiAnswer with) {
    intercepted = requests;
    response = with;
  }

  public void recover() {
    intercepted = request -> false;
  }

  @Override
  public String server() {
    return server.server();
  }

  @Override
  public ApiAnswer send(String method, String path, String contentType, String body)
      throws IOException, InterruptedException {
    if (intercepted.test(method + " " + path)) {
      return response;
    }
    return server.send(method, path, contentType, body);
  }

  @Override
  public StreamingResponse stream(String path) throws IOException, InterruptedException {
    return server.stream(path);
  }
}

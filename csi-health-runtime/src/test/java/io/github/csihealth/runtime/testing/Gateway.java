package io.github.csihealth.runtime.testing;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.KubernetesApi.StreamingResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/** Forwards requests to an API server, and responds to some of them itself. */
public final class Gateway implements KubernetesApi {
  /** A web page, as a gateway sends with its errors. */
  public static final String PAGE = "\n<html><body>nginx</body></html>";

  /** Selects the watches of informers, which ask for bookmarks, unlike a permission check. */
  public static final String INFORMER_WATCHES = "GET .*allowWatchBookmarks.*";

  private record Route(String requests, ApiAnswer response) {}

  private final AtomicInteger ownResponses = new AtomicInteger();

  private final KubernetesApi api;

  /** Null while all requests are forwarded. */
  private volatile Route route;

  public Gateway(String url) {
    api = Clients.plain(url);
  }

  /** What gateways send, with any status code. */
  public static Stream<String> bodies() {
    return Stream.of(
        PAGE,
        "",
        "default backend",
        "{}",
        "{\"status\": \"ok\"}",
        "{\"kind\": \"Status\", \"metadata\": {}, \"status\": \"Success\"}");
  }

  /**
   * Responds to each request that matches this regular expression, such as {@code GET .*pods}, and
   * forwards all others. It replaces the previous rule.
   */
  public void respondTo(String requests, int status, String body) {
    route = new Route(requests, new ApiAnswer(status, Map.of(), body));
  }

  public void forwardAll() {
    route = null;
  }

  /** How many requests it has responded to itself. */
  public int ownResponses() {
    return ownResponses.get();
  }

  /** Returns null for a request that is to be forwarded. */
  private ApiAnswer ownResponse(String method, String path) {
    Route current = route;
    if (current == null || !(method + " " + path).matches(current.requests)) {
      return null;
    }
    ownResponses.incrementAndGet();
    return current.response;
  }

  @Override
  public String server() {
    return api.server();
  }

  @Override
  public ApiAnswer send(String method, String path, String type, String body)
      throws IOException, InterruptedException {
    ApiAnswer own = ownResponse(method, path);
    return own == null ? api.send(method, path, type, body) : own;
  }

  @Override
  public StreamingResponse stream(String path) throws IOException, InterruptedException {
    ApiAnswer own = ownResponse("GET", path);
    if (own == null) {
      return api.stream(path);
    }
    var body = new ByteArrayInputStream(own.body().getBytes(UTF_8));
    return new StreamingResponse(
        own.status(), Map.of(), body, /* abort= */ () -> {}, /* isPinged= */ false);
  }
}

package io.github.csihealth.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.KubernetesApi.StreamingResponse;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.util.Map;

/** Forwards requests, and lets a test open the streams of lists and watches. */
public class StreamInterceptor implements KubernetesApi {
  public interface Streams {
    StreamingResponse open(String path) throws IOException, InterruptedException;
  }

  private final KubernetesApi api;
  private final Streams streams;

  /** For a subclass, which overrides what it does not want to forward. */
  public StreamInterceptor(KubernetesApi api) {
    this(api, api::stream);
  }

  public StreamInterceptor(KubernetesApi api, Streams streams) {
    this.api = api;
    this.streams = streams;
  }

  /** Returns a client for a test that makes up all lists and watches, and sends nothing else. */
  public static KubernetesApi withoutServer(Streams streams) {
    return new StreamInterceptor(Clients.plain("http://127.0.0.1"), streams);
  }

  public static StreamingResponse response(int status, String body) {
    var stream = new ByteArrayInputStream(body.getBytes(UTF_8));
    return new StreamingResponse(
        status, Map.of(), stream, /* abort= */ () -> {}, /* isPinged= */ false);
  }

  public static boolean isWatch(String path) {
    return path.contains("watch=true");
  }

  /**
   * Whether an informer opens this watch. The trial watch of a permission check has no bookmarks.
   */
  public static boolean isInformerWatch(String path) {
    return path.contains("allowWatchBookmarks");
  }

  /** Returns a client whose watches may be silent for at least five minutes. */
  public static KubernetesApi pinged(KubernetesApi api) {
    return new StreamInterceptor(
        api,
        path -> {
          var plain = api.stream(path);
          return new StreamingResponse(
              plain.status(), plain.headers(), plain.body(), plain.abort(), /* isPinged= */ true);
        });
  }

  @Override
  public String server() {
    return api.server();
  }

  @Override
  public ApiAnswer send(String method, String path, String type, String body)
      throws IOException, InterruptedException {
    return api.send(method, path, type, body);
  }

  @Override
  public StreamingResponse stream(String path) throws IOException, InterruptedException {
    return streams.open(path);
  }
}

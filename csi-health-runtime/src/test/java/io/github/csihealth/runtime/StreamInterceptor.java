package io.github.csihealth.runtime;

import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;

/** Forwards requests, and lets a test open the streams of lists and watches. */
class StreamInterceptor implements KubernetesApi {
  interface Streams {
    StreamingResponse open(String path) throws IOException, InterruptedException;
  }

  private final KubernetesApi api;
  private final Streams streams;

  StreamInterceptor(KubernetesApi api, Streams streams) {
    this.api = api;
    this.streams = streams;
  }

  /** Returns a client whose watches may be silent for at least five minutes. */
  static KubernetesApi pinged(KubernetesApi api) {
    return new StreamInterceptor(
        api,
        path -> {
          var plain = api.stream(path);
          return new StreamingResponse(
              plain.status(), plain.headers(), plain.body(), plain.abort(), true);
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

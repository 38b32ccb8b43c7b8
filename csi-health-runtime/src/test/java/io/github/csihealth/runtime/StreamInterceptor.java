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

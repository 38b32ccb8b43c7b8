package io.github.csihealth.runtime;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.internal.client.ApiCaller;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CountDownLatch;

/** Lets a test stall the watch of PVCs silently, as a dead connection does. */
final class StallingApi implements KubernetesApi {
  private final KubernetesApi api;
  private volatile CountDownLatch stall = new CountDownLatch(0);

  StallingApi(KubernetesApi api) {
    this.api = api;
  }

  synchronized void setStalled(boolean isStalled) {
    if (!isStalled) {
      stall.countDown();
    } else if (!isStalled()) {
      stall = new CountDownLatch(1);
    }
  }

  boolean isStalled() {
    return stall.getCount() > 0;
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
    StreamingResponse response = api.stream(path);
    if (!path.startsWith(ApiCaller.CLAIMS) || !path.contains("allowWatchBookmarks")) {
      return response;
    }
    var body =
        new FilterInputStream(response.body()) {
          @Override
          public int read(byte[] buffer, int offset, int length) throws IOException {
            int count = super.read(buffer, offset, length);
            try {
              stall.await();
            } catch (InterruptedException e) {
              throw new InterruptedIOException();
            }
            return count;
          }
        };
    return new StreamingResponse(
        response.status(), response.headers(), body, response.abort(), false);
  }
}

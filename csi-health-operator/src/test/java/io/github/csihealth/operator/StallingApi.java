package io.github.csihealth.operator;

import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.KubernetesApi.StreamingResponse;
import io.github.csihealth.runtime.StreamInterceptor;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.concurrent.CountDownLatch;

/** Lets a test stall the watch of one resource silently, as a dead connection does. */
final class StallingApi extends StreamInterceptor {
  /** Reads of the watch return only while this latch is open. */
  private volatile CountDownLatch stall = new CountDownLatch(0);

  private final String resource;

  /** Can stall the watch of PVCs. */
  StallingApi(KubernetesApi api) {
    this(api, "persistentvolumeclaims");
  }

  StallingApi(KubernetesApi api, String resource) {
    super(api);
    this.resource = resource;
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
  public StreamingResponse stream(String path) throws IOException, InterruptedException {
    StreamingResponse response = super.stream(path);
    if (!path.contains("/" + resource + "?") || !isInformerWatch(path)) {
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
        response.status(), response.headers(), body, response.abort(), /* isPinged= */ false);
  }
}

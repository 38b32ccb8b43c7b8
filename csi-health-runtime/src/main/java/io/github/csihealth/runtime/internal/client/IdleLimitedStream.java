package io.github.csihealth.runtime.internal.client;

import static java.util.concurrent.TimeUnit.NANOSECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;

import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.internal.supervision.Threads;
import java.io.IOException;
import java.io.InputStream;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import org.jspecify.annotations.Nullable;

/**
 * The body of a response. A read that waits too long aborts it, since its connection may be dead.
 */
public final class IdleLimitedStream extends InputStream {
  private static final int CHECKS_PER_LIMIT = 14;
  private static final ScheduledThreadPoolExecutor TIMER = timer();

  private final KubernetesApi.StreamingResponse response;
  private final Duration limit;
  private final Future<?> checks;

  /** By {@link System#nanoTime}; null between two reads. */
  private volatile @Nullable Long waitingSince;

  private volatile boolean hasTimedOut;

  // Only the reading thread uses these.
  private boolean mustAbort;
  private boolean isClosed;

  IdleLimitedStream(KubernetesApi.StreamingResponse response, Duration limit) {
    this.response = response;
    this.limit = limit;
    long period = limit.toNanos() / CHECKS_PER_LIMIT;
    checks = TIMER.scheduleWithFixedDelay(this::check, period, period, NANOSECONDS);
  }

  private static ScheduledThreadPoolExecutor timer() {
    var timer = new ScheduledThreadPoolExecutor(1, Threads.daemons("idle-timer"));
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(10, SECONDS);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }

  private void check() {
    Long since = waitingSince;
    if (since != null && System.nanoTime() - since > limit.toNanos()) {
      hasTimedOut = true;
      response.abort().run();
    }
  }

  /**
   * Makes {@link #close} abort the response, unless it has ended by then. Call this for a watch,
   * because a client such as Apache's reads a response to its end when it is closed.
   */
  void abortOnClose() {
    mustAbort = true;
  }

  Duration limit() {
    return limit;
  }

  boolean hasTimedOut() {
    return hasTimedOut;
  }

  @Override
  public int read() throws IOException {
    byte[] one = new byte[1];
    return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
  }

  @Override
  public int read(byte[] buffer, int offset, int length) throws IOException {
    waitingSince = System.nanoTime();
    try {
      int count = response.body().read(buffer, offset, length);
      if (count < 0) {
        mustAbort = false;
      }
      return count;
    } catch (IOException e) {
      throw hasTimedOut ? new SocketTimeoutException("no data for " + limit.toMillis() + " ms") : e;
    } finally {
      waitingSince = null;
    }
  }

  @Override
  public void close() throws IOException {
    if (isClosed) {
      return;
    }
    isClosed = true;
    checks.cancel(false);
    if (mustAbort) {
      abortAndClose();
    } else {
      response.body().close();
    }
  }

  @SuppressWarnings("try") // The body is only closed.
  private void abortAndClose() {
    try (InputStream unused = response.body()) {
      response.abort().run();
    } catch (IOException | RuntimeException e) {
      // Closing an aborted response may fail, and nothing more is wanted from it.
    }
  }
}

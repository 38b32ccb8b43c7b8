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
 * The body of a response, with a limit on how long a read may wait for data. A read that waits
 * longer aborts the response, because its connection may be dead.
 *
 * <p>One thread reads and closes the stream. A shared timer thread checks the limit.
 */
public final class IdleLimitedStream extends InputStream {
  /** Gives a check every 5 seconds at the informer's default limit of 70 seconds. */
  private static final int CHECKS_PER_LIMIT = 14;

  private static final int TIMER_KEEP_ALIVE_SECONDS = 10;
  private static final ScheduledThreadPoolExecutor TIMER = newTimer();

  private final KubernetesApi.StreamingResponse response;
  private final Duration limit;
  private final Future<?> checks;

  /** The {@link System#nanoTime} at which the current read began; null between two reads. */
  private volatile @Nullable Long waitingSince;

  private volatile boolean hasTimedOut;

  // Only the reading thread uses these two fields.
  private boolean mustAbort;
  private boolean isClosed;

  IdleLimitedStream(KubernetesApi.StreamingResponse response, Duration limit) {
    this.response = response;
    this.limit = limit;
    long period = limit.toNanos() / CHECKS_PER_LIMIT;
    checks = TIMER.scheduleWithFixedDelay(this::abortIfIdle, period, period, NANOSECONDS);
  }

  private static ScheduledThreadPoolExecutor newTimer() {
    var timer = new ScheduledThreadPoolExecutor(1, Threads.daemons("idle-timer"));
    timer.setRemoveOnCancelPolicy(true);
    timer.setKeepAliveTime(TIMER_KEEP_ALIVE_SECONDS, SECONDS);
    timer.allowCoreThreadTimeOut(true);
    return timer;
  }

  private void abortIfIdle() {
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
        mustAbort = false; // The response has ended, so its connection can be reused.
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
    checks.cancel(/* mayInterruptIfRunning= */ false);
    if (mustAbort) {
      abortAndClose();
    } else {
      response.body().close();
    }
  }

  private void abortAndClose() {
    try (var _ = response.body()) {
      response.abort().run();
    } catch (IOException | RuntimeException e) {
      // Closing an aborted response may fail, and nothing more is wanted from it.
    }
  }
}

package io.github.csihealth.csi.driver;

import com.google.common.base.Ticker;
import java.time.Duration;

/**
 * Limits the rate of log lines with a token bucket: five lines at once, and then one every ten
 * minutes. It is not thread-safe.
 */
final class LogThrottle {
  private static final int BUCKET_SIZE = 5;
  private static final long NANOS_PER_TOKEN = Duration.ofMinutes(10).toNanos();

  private final Ticker ticker;

  /** When the bucket is full again. Each line delays that by the time to refill one token. */
  private long fullAtNanos;

  LogThrottle(Ticker ticker) {
    this.ticker = ticker;
    this.fullAtNanos = ticker.read();
  }

  /** Takes a token for one line, and returns false if the bucket is empty. */
  boolean tryAcquire() {
    long now = ticker.read();
    long nanosUntilFull = Math.max(0, fullAtNanos - now);
    boolean isEmpty = nanosUntilFull > (BUCKET_SIZE - 1) * NANOS_PER_TOKEN;
    if (isEmpty) {
      return false;
    }
    fullAtNanos = now + nanosUntilFull + NANOS_PER_TOKEN;
    return true;
  }

  /** Fills the bucket. */
  void refill() {
    fullAtNanos = ticker.read();
  }
}

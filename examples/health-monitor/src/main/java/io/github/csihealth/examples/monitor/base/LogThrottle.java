package io.github.csihealth.examples.monitor.base;

import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;

/**
 * Throttles logging: a persistent problem is logged when it first occurs, and then periodically.
 * Instances are thread-safe.
 */
public final class LogThrottle {
  /** How many tokens a full bucket has. Each line takes a token, and each pause refills one. */
  private static final int BURST = 5;

  private static final int MAX_ENTRIES = 1000;

  private final long pauseNanos;
  private final Ticker clock;

  /** When each message was last logged. */
  private final Cache<String, Long> loggedAt =
      CacheBuilder.newBuilder().maximumSize(MAX_ENTRIES).build();

  /** When each token bucket is full again. Each line delays that time by one pause. */
  private final Cache<String, Long> refilledAt =
      CacheBuilder.newBuilder().maximumSize(MAX_ENTRIES).build();

  public LogThrottle(Duration pause) {
    this(pause, Ticker.systemTicker());
  }

  LogThrottle(Duration pause, Ticker clock) {
    pauseNanos = pause.toNanos();
    this.clock = clock;
  }

  /** Returns whether to log this message now, and if so, counts it as logged. */
  public boolean tryAcquire(String message) {
    return tryAcquire(/* topic= */ message, message);
  }

  /**
   * Returns whether to log this message now, and if so, counts it as logged. Use this method for a
   * text that may vary, as with a request ID.
   *
   * <p>The same message is logged at most once in each pause. In addition, each topic has a token
   * bucket, which allows five new messages at once and then one in each pause. Repeated messages
   * have a separate bucket, so that an old problem cannot hide a new problem.
   */
  public synchronized boolean tryAcquire(String topic, String message) {
    long now = clock.read();
    Long last = loggedAt.getIfPresent(message);
    if (last != null && now - last < pauseNanos) {
      return false;
    }
    String bucket = last == null ? topic : topic + " repeated";
    if (!tryTakeToken(bucket, now)) {
      return false;
    }
    loggedAt.put(message, now);
    return true;
  }

  private boolean tryTakeToken(String bucket, long now) {
    long untilRefilled = Math.max(0, refilledAt.asMap().getOrDefault(bucket, now) - now);
    boolean isEmpty = untilRefilled > (BURST - 1) * pauseNanos;
    if (isEmpty) {
      return false;
    }
    refilledAt.put(bucket, now + untilRefilled + pauseNanos);
    return true;
  }
}

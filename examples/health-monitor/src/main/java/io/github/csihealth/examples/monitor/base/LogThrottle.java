package io.github.csihealth.examples.monitor.base;

import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;

/**
 * Throttles logging: a persistent problem is logged when it first occurs, and then periodically.
 */
public final class LogThrottle {
  private static final int BURST = 5;
  private static final int MAX_ENTRIES = 1000;

  private final long pauseNanos;
  private final Ticker clock;
  private final Cache<String, Long> loggedAt =
      CacheBuilder.newBuilder().maximumSize(MAX_ENTRIES).build();

  /** When each topic may have a whole burst again. Each line moves that time by one pause. */
  private final Cache<String, Long> refilledAt =
      CacheBuilder.newBuilder().maximumSize(MAX_ENTRIES).build();

  public LogThrottle(Duration pause) {
    this(pause, Ticker.systemTicker());
  }

  LogThrottle(Duration pause, Ticker clock) {
    pauseNanos = pause.toNanos();
    this.clock = clock;
  }

  /** Whether to log this message now. */
  public boolean isDue(String what) {
    return isDue(what, what);
  }

  /**
   * Whether to log a message whose text may vary, as with a request ID. A topic gets five new
   * messages at once, and then one in each pause. Repetitions have such a limit of their own, so
   * that an old problem cannot hide a new one.
   */
  public synchronized boolean isDue(String topic, String message) {
    long now = clock.read();
    Long last = loggedAt.getIfPresent(message);
    if (last != null && now - last < pauseNanos) {
      return false;
    }
    String limit = last == null ? topic : topic + " repeated";
    long untilRefilled = Math.max(0, refilledAt.asMap().getOrDefault(limit, now) - now);
    if (untilRefilled > (BURST - 1) * pauseNanos) {
      return false;
    }
    refilledAt.put(limit, now + untilRefilled + pauseNanos);
    loggedAt.put(message, now);
    return true;
  }
}

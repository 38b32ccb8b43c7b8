package io.github.csihealth.runtime.internal.supervision;

import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;

/**
 * Keeps a lasting problem to a few lines of log. A message is not repeated for 10 minutes. Messages
 * may also vary, as with a request ID, so each topic gets three at once and then one every 10
 * minutes. Repetitions have such a limit of their own, so that an old problem cannot hide a new
 * one.
 */
final class LogThrottle {
  private static final long PAUSE_NANOS = Duration.ofMinutes(10).toNanos();
  private static final int BURST = 3;
  private static final int MAX_ENTRIES = 1000;

  private final Ticker clock;
  private final Cache<String, Long> loggedAt =
      CacheBuilder.newBuilder().maximumSize(MAX_ENTRIES).build();

  /** When each topic may have a whole burst again. Each line moves that time by one pause. */
  private final Cache<String, Long> refilledAt =
      CacheBuilder.newBuilder().maximumSize(MAX_ENTRIES).build();

  LogThrottle(Ticker clock) {
    this.clock = clock;
  }

  /** Returns whether to log this message now, and counts it if so. */
  synchronized boolean isDue(String topic, String message) {
    long now = clock.read();
    Long last = loggedAt.getIfPresent(message);
    if (last != null && now - last < PAUSE_NANOS) {
      return false;
    }
    String limit = last == null ? topic : topic + " repeated";
    long untilRefilled = Math.max(0, refilledAt.asMap().getOrDefault(limit, now) - now);
    if (untilRefilled > (BURST - 1) * PAUSE_NANOS) {
      return false;
    }
    refilledAt.put(limit, now + untilRefilled + PAUSE_NANOS);
    loggedAt.put(message, now);
    return true;
  }

  /** Lets the messages with this beginning be repeated, within the limit of their topic. */
  synchronized void forget(String prefix) {
    loggedAt.asMap().keySet().removeIf(message -> message.startsWith(prefix));
  }
}

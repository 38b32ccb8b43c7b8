package io.github.csihealth.runtime.internal.supervision;

import com.google.common.base.Ticker;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import java.time.Duration;
import java.util.regex.Pattern;

/**
 * Limits a lasting problem to a few log lines, by two rules. This class is thread-safe.
 *
 * <ul>
 *   <li>The same message is not repeated for 10 minutes. Messages that differ only in the request
 *       that failed count as the same, because one outage fails all requests.
 *   <li>Messages may vary, as with a request ID, so each topic is also rate limited by a token
 *       bucket: a burst of three lines, and then one every 10 minutes. A topic has one bucket for
 *       new messages and another for repeated ones, so that an old problem cannot hide a new one.
 * </ul>
 */
final class LogThrottle {
  private static final long PAUSE_NANOS = Duration.ofMinutes(10).toNanos();
  private static final int BURST = 3;
  private static final int MAX_ENTRIES = 1000;

  /** The request in the message of an {@code ApiException}, such as {@code [GET /api/v1/pods]}. */
  private static final Pattern REQUEST = Pattern.compile(" \\[[A-Z]+ /[^ \\]]*]");

  private final Ticker clock;

  /** When each message was last logged, by the clock. */
  private final Cache<String, Long> loggedAt =
      CacheBuilder.newBuilder().maximumSize(MAX_ENTRIES).build();

  /** When each bucket is full again, by the clock. Each line delays that time by one pause. */
  private final Cache<String, Long> refilledAt =
      CacheBuilder.newBuilder().maximumSize(MAX_ENTRIES).build();

  LogThrottle(Ticker clock) {
    this.clock = clock;
  }

  /** Takes a token for this message, and returns true, if the message may be logged now. */
  synchronized boolean tryAcquire(String topic, String message) {
    long now = clock.read();
    String problem = REQUEST.matcher(message).replaceAll("");
    Long last = loggedAt.getIfPresent(problem);
    if (last != null && now - last < PAUSE_NANOS) {
      return false;
    }
    String bucket = last == null ? topic : topic + " repeated";
    long untilRefilled = Math.max(0, refilledAt.asMap().getOrDefault(bucket, now) - now);
    boolean isBucketEmpty = untilRefilled > (BURST - 1) * PAUSE_NANOS;
    if (isBucketEmpty) {
      return false;
    }
    refilledAt.put(bucket, now + untilRefilled + PAUSE_NANOS);
    loggedAt.put(problem, now);
    return true;
  }

  /** Lets the messages with this prefix be repeated, within the rate limit of their topic. */
  synchronized void forget(String prefix) {
    loggedAt.asMap().keySet().removeIf(message -> message.startsWith(prefix));
  }
}

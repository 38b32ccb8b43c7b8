package io.github.csihealth.reconcile.internal.queue;

import com.google.common.collect.Comparators;
import java.time.Duration;
import java.time.Instant;

/** Computes when to retry after a failure, with exponential backoff from 1 to 256 seconds. */
public final class Retry {
  private static final int MAX_DOUBLINGS = 8;
  static final Duration LONGEST_BACKOFF = Duration.ofSeconds(1L << MAX_DOUBLINGS);

  /** The longest wait that a failure imposes on a different request, unless the server set one. */
  private static final Duration MAX_DELAY_OF_OTHERS = Duration.ofSeconds(2);

  private final Timeline time;
  private final String jitterKey;
  private int failures;
  private Instant due = Timeline.IMMEDIATELY;
  private Instant dueForOtherRequest = Timeline.IMMEDIATELY;

  /** Creates a backoff. Backoffs with different keys, such as UIDs, get different jitter. */
  public Retry(Timeline time, String jitterKey) {
    this.time = time;
    this.jitterKey = jitterKey;
  }

  /**
   * Counts a failure, and delays the retry by {@code atLeast} or more, such as for a Retry-After
   * header. The failure of a request that was sent before the retry was due is not counted, so that
   * such requests do not lengthen the backoff.
   */
  public void backOff(Duration atLeast) {
    Duration delay = Duration.ofSeconds(1L << Math.min(failures, MAX_DOUBLINGS));
    if (time.hasReached(due)) {
      failures++;
      due = time.afterJittered(Comparators.max(delay, atLeast), jitterKey);
    } else {
      due = Comparators.max(due, time.after(atLeast));
    }
    Duration delayOfOthers = Comparators.min(delay, MAX_DELAY_OF_OTHERS);
    dueForOtherRequest = Comparators.min(due, time.after(Comparators.max(delayOfOthers, atLeast)));
  }

  public void reset() {
    failures = 0;
    due = Timeline.IMMEDIATELY;
    dueForOtherRequest = Timeline.IMMEDIATELY;
  }

  public int failures() {
    return failures;
  }

  /** When the next attempt may start; immediately if nothing has failed since the last reset. */
  public Instant due() {
    return due;
  }

  /**
   * When a request other than the failed one may start. It does not wait for the whole backoff,
   * because even a 5xx or a timeout can be specific to one request, as behind a firewall.
   */
  public Instant dueForOtherRequest() {
    return dueForOtherRequest;
  }
}

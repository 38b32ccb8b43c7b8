package io.github.csihealth.reconcile.internal.write;

import com.google.common.collect.Comparators;
import io.github.csihealth.reconcile.internal.queue.Retry;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Delays writes that keep being undone, with exponential backoff. If a {@linkplain Write#part part}
 * of an object is written again and again although its desired health has not changed, another
 * writer or an admission webhook is reverting it. Without a backoff, the two would fight at full
 * speed.
 */
final class RewriteBackoff {
  /**
   * How many writes of one part per transition start no backoff. The write after them is not
   * delayed either, but it starts the backoff.
   */
  private static final int FREE_WRITES = 2;

  private static final int BACKOFFS_UNTIL_WARNING = 5;

  /** The backoff starts over once no write has been needed for this long. */
  private static final Duration QUIET_PERIOD = Duration.ofMinutes(15);

  private final Timeline time;
  private final Retry retry;

  /** The part of each free write since the last reset. A part appears once for each write. */
  private final List<String> writtenParts = new ArrayList<>(0);

  private Instant lastStoredAt = Instant.MIN;

  RewriteBackoff(Timeline time, String jitterKey) {
    this.time = time;
    retry = new Retry(time, jitterKey);
  }

  /** How long a write of this part must wait. The first write of a part never waits. */
  Duration delay(String part) {
    return writtenParts.contains(part) ? time.until(retry.due()) : Duration.ZERO;
  }

  /**
   * Records that a write of this part was stored.
   *
   * @return whether to warn about the conflict now, which is the case once for each conflict
   */
  boolean recordStored(String part) {
    Instant quietSince = Comparators.max(retry.due(), lastStoredAt);
    if (time.hasReached(quietSince.plus(QUIET_PERIOD))) {
      reset();
    }
    lastStoredAt = time.now();
    if (Collections.frequency(writtenParts, part) < FREE_WRITES) {
      writtenParts.add(part);
      return false;
    }
    retry.backOff(Duration.ZERO);
    return retry.failures() == BACKOFFS_UNTIL_WARNING;
  }

  void reset() {
    writtenParts.clear();
    retry.reset();
  }
}

package io.github.csihealth.csi.internal.poll;

import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Queue;

/**
 * Volumes that wait for their call in one poll, with a budget for failed calls. A group that has
 * spent its budget gets no more calls. The other groups continue, so that a dead array does not
 * hide a working one.
 */
final class VolumeGroup<V> {
  /** With the other calls of a poll, such as its lists, this stays below 200. */
  private static final int BUDGET = 180;

  /** The cost of a failure whose repetition adds to an overload, or can lock an account. */
  private static final int COST_OF_HARMFUL_FAILURE = 3;

  /** How many timeouts, one after the other, spend the whole budget. */
  private static final int ROUNDS_OF_TIMEOUTS = 3;

  /** How many calls of a poll may be throttled for volumes that had already failed. */
  static final int MAX_THROTTLED_RETRIES = 60;

  final Queue<V> waiting;
  private int budget;
  private int throttledRetriesLeft;
  private boolean hasResponse;

  /** Creates one of a poll's groups. They share the limits, which an outage must not multiply. */
  VolumeGroup(Collection<V> volumes, int groupCount) {
    waiting = new ArrayDeque<>(volumes);
    budget = BUDGET / groupCount;
    throttledRetriesLeft = MAX_THROTTLED_RETRIES / groupCount;
  }

  boolean hasBudget() {
    return budget > 0 && throttledRetriesLeft > 0;
  }

  /** Charges a call when it starts, because it may hang. */
  void started() {
    budget--;
  }

  /** Grants the whole budget, because the backend of this group works. */
  void responded() {
    budget = BUDGET;
    hasResponse = true;
  }

  boolean hasResponse() {
    return hasResponse;
  }

  /** Charges the rest of a failed call's cost. */
  void failed(Failure failure, int maxCalls) {
    int cost =
        switch (failure) {
          // A timeout wastes time, and the more so the fewer calls run concurrently.
          case TIMED_OUT ->
              Math.max(COST_OF_HARMFUL_FAILURE, BUDGET / ROUNDS_OF_TIMEOUTS / maxCalls);
          case UNAVAILABLE, BUSY, UNAUTHENTICATED -> COST_OF_HARMFUL_FAILURE;
          default -> 1;
        };
    budget -= cost - 1;
  }

  /**
   * Charges a throttled retry. No response refunds it, because a rate limiter grants some calls.
   */
  void retryThrottled() {
    throttledRetriesLeft--;
  }
}

package io.github.csihealth.csi.internal.poll;

import com.google.common.base.Predicate;
import com.google.common.collect.Iterables;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Collections;
import java.util.Queue;

/**
 * Volumes that wait for their call in one poll, with a budget for failed calls. Each call spends
 * some of the budget, and each response refills it, so only a run of failures uses it up. The group
 * then gets no more calls. The other groups continue, so that a dead storage array does not hide a
 * working one.
 */
final class VolumeGroup<V> {

  /**
   * The total cost of failed calls that a poll may incur without a response. It keeps an outage,
   * including the poll's lists, below the 200 calls that {@code HealthPoller.poll} promises.
   */
  private static final int BUDGET = 180;

  /** The cost of any call. It is charged when the call starts, because the call may hang. */
  private static final int COST_OF_CALL = 1;

  /** The total cost of a failure whose repetition adds to an overload, or can lock an account. */
  private static final int COST_OF_HARMFUL_FAILURE = 3;

  /**
   * How many rounds of timeouts spend the whole budget. In a round, the maximum number of
   * concurrent calls time out together.
   */
  private static final int ROUNDS_OF_TIMEOUTS = 3;

  /** How many calls of a poll may be throttled for volumes whose previous call had failed too. */
  static final int MAX_THROTTLED_RETRIES = 60;

  private final Queue<V> waiting;
  private int budget;
  private int throttledRetriesLeft;

  /**
   * Creates one of a poll's groups. Each starts with an equal share of the limits, so that more
   * groups do not mean more calls in an outage.
   */
  VolumeGroup(Collection<V> volumes, int groupCount) {
    waiting = new ArrayDeque<>(volumes);
    budget = BUDGET / groupCount;
    throttledRetriesLeft = MAX_THROTTLED_RETRIES / groupCount;
  }

  /** Returns the volumes that still wait for their call, in order. */
  Collection<V> waitingVolumes() {
    return Collections.unmodifiableCollection(waiting);
  }

  V firstWaiting() {
    return waiting.element();
  }

  /** Returns whether any waiting volume passes the test. */
  boolean hasWaiting(Predicate<V> test) {
    return Iterables.any(waiting, test);
  }

  /** Removes and returns the first waiting volume that passes the test. There must be one. */
  V takeFirstWaiting(Predicate<V> test) {
    V volume = Iterables.find(waiting, test);
    waiting.remove(volume);
    return volume;
  }

  boolean hasBudget() {
    return budget > 0 && throttledRetriesLeft > 0;
  }

  void recordStart() {
    budget -= COST_OF_CALL;
  }

  /** Grants the group the whole budget, not just its share, because its backend works. */
  void recordResponse() {
    budget = BUDGET;
  }

  /** Charges the rest of a failed call's cost. {@code NOT_FOUND} counts as a response instead. */
  void recordFailure(Failure failure, int maxCalls) {
    if (failure == Failure.NOT_FOUND) {
      recordResponse();
    } else {
      budget -= totalCostOf(failure, maxCalls) - COST_OF_CALL;
    }
  }

  private static int totalCostOf(Failure failure, int maxCalls) {
    return switch (failure) {
      // A timeout wastes time, and the more so the fewer calls run concurrently.
      case TIMED_OUT -> Math.max(COST_OF_HARMFUL_FAILURE, BUDGET / ROUNDS_OF_TIMEOUTS / maxCalls);
      case UNAVAILABLE, THROTTLED, UNAUTHENTICATED -> COST_OF_HARMFUL_FAILURE;
      default -> COST_OF_CALL;
    };
  }

  /**
   * Counts a throttled retry. A response does not reset this count, because a rate limiter grants
   * some calls even while it rejects most.
   */
  void recordThrottledRetry() {
    throttledRetriesLeft--;
  }
}

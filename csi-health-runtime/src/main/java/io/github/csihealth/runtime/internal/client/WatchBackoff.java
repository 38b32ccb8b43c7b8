package io.github.csihealth.runtime.internal.client;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import io.github.csihealth.runtime.internal.supervision.LoopTask;
import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Spaces out the attempts of a {@link ListWatcher} to list and watch, with exponential backoff and
 * jitter. After a failure, the delay counts from that failure. After a watch that ended normally,
 * it counts from the start of the attempt, so only a very short watch is followed by a pause.
 *
 * <p>Only the informer's thread uses it.
 */
final class WatchBackoff {
  private static final int MAX_DOUBLINGS = 5;

  private final Duration firstRetry;
  private final Duration resetAfter;

  private int doublings;

  /** The delay that the API server requested in the current attempt; zero if it requested none. */
  private Duration retryAfter = Duration.ZERO;

  /** The {@link System#nanoTime} from which the next delay counts. */
  private long delayStart;

  /**
   * Creates a backoff without failures.
   *
   * @param resetAfter an attempt that lasts longer than this resets the backoff, even if it fails
   */
  WatchBackoff(Duration firstRetry, Duration resetAfter) {
    this.firstRetry = firstRetry;
    this.resetAfter = resetAfter;
  }

  /** Returns a random number between the value and twice the value. */
  static long jittered(long value) {
    return (long) (value * ThreadLocalRandom.current().nextDouble(1, 2));
  }

  void beginAttempt() {
    delayStart = System.nanoTime();
    retryAfter = Duration.ZERO;
  }

  void recordSuccess() {
    doublings = 0;
  }

  void recordFailure(Duration retryAfter) {
    boolean hasLasted = System.nanoTime() - delayStart > resetAfter.toNanos();
    doublings = hasLasted ? 0 : Math.min(doublings + 1, MAX_DOUBLINGS);
    delayStart = System.nanoTime();
    this.retryAfter = retryAfter;
  }

  /** Sleeps until the next attempt is due, and tells the task to expect that pause. */
  void awaitNextAttempt(LoopTask task) throws InterruptedException {
    long ceiling = firstRetry.toNanos() << doublings;
    long backoff = jittered(ceiling) / 2; // Between half the ceiling and the ceiling.
    long delay = Math.max(backoff, jittered(retryAfter.toNanos()));
    task.expectProgressWithin(Duration.ofNanos(delay));
    NANOSECONDS.sleep(delayStart + delay - System.nanoTime());
  }
}

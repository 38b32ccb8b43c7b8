package io.github.csihealth.runtime.internal.client;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.collect.Comparators;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Lets one thread sleep until a time, or until any other thread wakes it. If the thread is woken
 * while it is not asleep, its next sleep ends at once.
 */
public final class Sleeper {
  /** How often {@link #sleepUntil} reads the clock, because a clock jump does not end a sleep. */
  private static final Duration CLOCK_CHECK_INTERVAL = Duration.ofSeconds(1);

  private final Semaphore wakeUps = new Semaphore(0);

  /** Ends the current or the next sleep. Several calls count as one. */
  public void wake() {
    // Without this check, the permits would overflow if the thread never sleeps.
    if (wakeUps.availablePermits() == 0) {
      wakeUps.release();
    }
  }

  /** Sleeps for at most this long, and returns whether the thread was woken. */
  public boolean sleep(Duration limit) throws InterruptedException {
    boolean isWoken = wakeUps.tryAcquire(limit.toNanos(), NANOSECONDS);
    if (isWoken) {
      wakeUps.drainPermits(); // Concurrent calls of wake() may have left more than one permit.
    }
    return isWoken;
  }

  /**
   * Sleeps until the clock shows {@code end}. The sleep also ends if the clock is set back, so that
   * the caller can plan again. Each jump of the clock is noticed within a second.
   *
   * @param plannedAt what the clock showed before the caller chose {@code end}
   */
  void sleepUntil(Supplier<Instant> clock, Instant end, Instant plannedAt)
      throws InterruptedException {
    Instant previous = plannedAt;
    while (true) {
      Instant now = clock.get();
      boolean wasSetBack = now.isBefore(previous);
      if (wasSetBack || !now.isBefore(end)) {
        // Discard a pending wake-up, because the thread stays awake anyway.
        wakeUps.drainPermits();
        return;
      }
      boolean isWoken = sleep(Comparators.min(Duration.between(now, end), CLOCK_CHECK_INTERVAL));
      if (isWoken) {
        return;
      }
      previous = now;
    }
  }
}

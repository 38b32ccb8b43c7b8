package io.github.csihealth.runtime.internal.client;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import com.google.common.collect.Comparators;
import io.github.csihealth.runtime.internal.supervision.Durations;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.Semaphore;
import java.util.function.Supplier;

/**
 * Lets one thread sleep until a time, or until any other thread wakes it. If the thread is woken
 * while it is not asleep, its next sleep ends at once.
 */
final class Sleeper {
  /** No wait is woken by a jump of the clock, so a thread that awaits a time has to look. */
  private static final Duration CLOCK_CHECK_INTERVAL = Duration.ofSeconds(1);

  private final Supplier<Instant> clock;
  private final Semaphore wakeUps = new Semaphore(0);

  Sleeper(Supplier<Instant> clock) {
    this.clock = clock;
  }

  void wake() {
    wakeUps.release();
  }

  /** Sleeps for at most this long, and returns whether the thread was woken. */
  boolean sleep(Duration limit) throws InterruptedException {
    boolean isWoken = wakeUps.tryAcquire(limit.toNanos(), NANOSECONDS);
    if (isWoken) {
      wakeUps.drainPermits();
    }
    return isWoken;
  }

  /**
   * Sleeps until a time, but for at most {@code limit}. Setting the clock back does not prolong the
   * sleep. If the clock jumps past the time, the sleep ends within a second.
   */
  void sleepUntil(Instant due, Duration limit) throws InterruptedException {
    var slept = Stopwatch.createStarted();
    Duration planned = Comparators.min(untilByClock(due), limit);
    Duration left = planned;
    do {
      boolean isWoken = sleep(Comparators.min(left, CLOCK_CHECK_INTERVAL));
      if (isWoken) {
        return;
      }
      left = Comparators.min(planned.minus(Durations.elapsed(slept)), untilByClock(due));
    } while (left.compareTo(Duration.ZERO) > 0);
  }

  private Duration untilByClock(Instant time) {
    return Duration.between(clock.get(), time);
  }
}

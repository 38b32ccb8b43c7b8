package io.github.csihealth.runtime.internal.supervision;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import com.google.common.collect.Comparators;
import java.time.Duration;

/** Static helpers for durations. */
public final class Durations {
  /**
   * The longest duration that a Lease can store: 68 years. The sum of four such durations still
   * fits into a {@code long} of nanoseconds.
   */
  private static final Duration LONGEST = Duration.ofSeconds(Integer.MAX_VALUE);

  private Durations() {}

  /** Limits a user's duration to 68 years, so that arithmetic on it cannot overflow. */
  public static Duration capped(Duration duration) {
    return Comparators.min(duration, LONGEST);
  }

  /** Replaces {@code Stopwatch.elapsed()}, which Guava's Android flavor lacks. */
  public static Duration elapsed(Stopwatch stopwatch) {
    return Duration.ofNanos(stopwatch.elapsed(NANOSECONDS));
  }
}

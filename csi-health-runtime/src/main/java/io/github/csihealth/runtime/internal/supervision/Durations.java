package io.github.csihealth.runtime.internal.supervision;

import com.google.common.collect.Comparators;
import java.time.Duration;

/** Keeps a user's durations from overflowing. */
public final class Durations {
  /** The longest that a Lease can store: 68 years. The sum of four still fits into nanoseconds. */
  private static final Duration LONGEST = Duration.ofSeconds(Integer.MAX_VALUE);

  private Durations() {}

  public static Duration capped(Duration duration) {
    return Comparators.min(duration, LONGEST);
  }
}

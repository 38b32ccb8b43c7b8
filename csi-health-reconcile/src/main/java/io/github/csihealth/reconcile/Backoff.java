package io.github.csihealth.reconcile;

import com.google.common.collect.Comparators;
import java.time.Duration;
import java.util.Optional;

/** Exponential backoff, from 1 to 256 seconds. */
final class Backoff {
  private static final int MAX_DOUBLINGS = 8;

  private Backoff() {}

  static Duration after(int earlierFailures) {
    return Duration.ofSeconds(1L << Math.min(earlierFailures, MAX_DOUBLINGS));
  }

  /** The same, but not before the server wants it. */
  static Duration after(int earlierFailures, Optional<Duration> retryAfter) {
    return Comparators.max(after(earlierFailures), retryAfter.orElse(Duration.ZERO));
  }
}

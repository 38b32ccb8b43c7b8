package io.github.csihealth.reconcile;

import com.google.common.collect.Comparators;
import com.google.common.math.LongMath;
import java.time.Instant;

/** A token bucket that starts full. */
final class RateLimit {
  private final long intervalNanos;
  private final long burstNanos;

  /** When the bucket is full again. */
  private Instant full = Instant.EPOCH;

  RateLimit(double perSecond, long burst) {
    intervalNanos = (long) (1e9 / perSecond);
    burstNanos = LongMath.saturatedMultiply(intervalNanos, burst - 1);
  }

  Instant nextToken() {
    return full.minusNanos(burstNanos);
  }

  void take(int tokens, Instant now) {
    full = Comparators.max(full, now).plusNanos(LongMath.saturatedMultiply(intervalNanos, tokens));
  }
}

package io.github.csihealth.reconcile.internal.queue;

import com.google.common.collect.Comparators;
import com.google.common.math.LongMath;
import java.time.Duration;
import java.time.Instant;

/** A token bucket that starts full. */
public final class RateLimit {
  /** The time between two updates of one object or Event that change only messages. */
  public static final Duration BETWEEN_MESSAGES = Duration.ofMinutes(5);

  private final long intervalNanos;
  private final long burstNanos;

  /** When the bucket is full again. */
  private Instant full = Instant.EPOCH;

  public RateLimit(double perSecond, long burst) {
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

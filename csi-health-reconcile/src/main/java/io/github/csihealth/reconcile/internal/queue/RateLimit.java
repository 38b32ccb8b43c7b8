package io.github.csihealth.reconcile.internal.queue;

import com.google.common.collect.Comparators;
import com.google.common.math.LongMath;
import java.time.Duration;
import java.time.Instant;

/** A token bucket that starts full. Instead of counting tokens, it stores when it is full again. */
public final class RateLimit {
  /** The time between two updates of one object or Event that change only messages. */
  public static final Duration BETWEEN_MESSAGES = Duration.ofMinutes(5);

  private static final double NANOS_PER_SECOND = 1e9;

  /** The time in which the bucket gains one token. */
  private final long intervalNanos;

  /** The time in which a bucket with one token fills up. */
  private final long burstNanos;

  /** When the bucket is full again; in the past if it is full. */
  private Instant fullAt = Instant.EPOCH;

  public RateLimit(double perSecond, long burst) {
    intervalNanos = (long) (NANOS_PER_SECOND / perSecond);
    burstNanos = LongMath.saturatedMultiply(intervalNanos, burst - 1);
  }

  /** When the bucket has a token; in the past if it has one already. */
  Instant nextToken() {
    return fullAt.minusNanos(burstNanos);
  }

  /** Takes tokens, even if the bucket has too few. The debt delays the next token. */
  void take(int tokens, Instant now) {
    fullAt =
        Comparators.max(fullAt, now).plusNanos(LongMath.saturatedMultiply(intervalNanos, tokens));
  }
}

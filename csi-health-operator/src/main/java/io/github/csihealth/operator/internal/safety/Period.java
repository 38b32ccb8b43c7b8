package io.github.csihealth.operator.internal.safety;

import java.time.Instant;

/**
 * A period in which a volume had a status, or could not be checked.
 *
 * @param end when the volume recovered or its report goes stale; {@link Instant#MAX} if neither
 * @param hasRecovered whether the volume recovered at {@code end}
 */
public record Period(Instant start, Instant end, boolean hasRecovered) {
  /** Returns a period that lasts until the volume recovers. */
  public static Period openEnded(Instant start) {
    return new Period(start, Instant.MAX, /* hasRecovered= */ false);
  }

  /** Returns a period that lasts until its report goes stale. */
  static Period expiring(Instant start, Instant expiry) {
    return new Period(start, expiry, /* hasRecovered= */ false);
  }

  static Period recovered(Instant start, Instant recoveredAt) {
    return new Period(start, recoveredAt, /* hasRecovered= */ true);
  }

  boolean isOngoing(Instant now) {
    return !hasRecovered && !now.isAfter(end);
  }
}

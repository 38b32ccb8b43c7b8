package io.github.csihealth.reconcile.internal.safety;

import java.time.Instant;

/**
 * A period in which a volume had a status, or could not be checked.
 *
 * @param end when the volume recovered or its report goes stale; {@link Instant#MAX} if neither
 */
public record Period(Instant start, Instant end, boolean hasRecovered) {
  boolean isOngoing(Instant now) {
    return !hasRecovered && !now.isAfter(end);
  }
}

package io.github.csihealth.reconcile.internal.objects;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Instant;

/** Finds and renews transition times that are too early. */
public final class StoredTimes {
  private StoredTimes() {}

  /**
   * Replaces a transition time from before the PVC's creation with the current time. A PVC that was
   * restored from a backup has the health and the time of the original. Readers take such an early
   * time as a sign that the health describes another object; see {@link Claim#mayHaveCopiedHealth}.
   */
  public static VolumeHealthStatus withTimeAfterCreation(
      Claim claim, VolumeHealthStatus health, Instant now) {
    // This is the PVC's creation time if its health may have been copied, and otherwise null.
    Instant createdAt = claim.healthNotBefore();
    if (createdAt == null || !hasAdverseConditionsBefore(health, createdAt)) {
      return health;
    }
    return health.since(Comparators.max(now, createdAt));
  }

  /**
   * Whether the status has adverse conditions from before this time. Only whole seconds are
   * compared, because the API server stores no fractions.
   */
  public static boolean hasAdverseConditionsBefore(VolumeHealthStatus status, Instant time) {
    Instant stored = status.lastTransitionTime();
    return stored != null
        && stored.getEpochSecond() < time.getEpochSecond()
        && status.state() == HealthState.UNHEALTHY;
  }
}

package io.github.csihealth.reconcile.internal.claims;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Instant;

/** Marks the health of a restored PVC as its own, once the driver has confirmed that health. */
public final class RestoredHealth {
  private RestoredHealth() {}

  /**
   * Replaces a transition time from before the PVC's creation with the current time. A PVC that was
   * restored from a backup has the health and the time of the original. Readers take such an early
   * time as a sign that the health describes another object; see {@link Claim#mayHaveCopiedHealth}.
   */
  public static VolumeHealthStatus withTimeAfterCreation(
      Claim claim, VolumeHealthStatus health, Instant now) {
    // This is the PVC's creation time if its health may have been copied, and otherwise null.
    Instant createdAt = claim.healthNotBefore();
    if (createdAt == null || !TimedReport.hasAdverseConditionsBefore(health, createdAt)) {
      return health;
    }
    return health.since(Comparators.max(now, createdAt));
  }
}

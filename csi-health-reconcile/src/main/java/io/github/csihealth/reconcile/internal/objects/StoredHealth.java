package io.github.csihealth.reconcile.internal.objects;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthStatus;

/** Reads health from the two places in a PVC that this library writes: status and annotation. */
public final class StoredHealth {
  private StoredHealth() {}

  /** Whether the PVC has any health in its status, be it only Healthy or Unknown. */
  public static boolean isInStatus(Claim claim) {
    return !claim.healthIn(HealthPlace.STATUS).equals(VolumeHealthStatus.ABSENT);
  }

  /**
   * Returns the health in the status, or else the health in this library's annotation, even if
   * annotations are disabled.
   */
  public static VolumeHealthStatus inStatusOrAnnotation(Claim claim) {
    return claim.healthIn(isInStatus(claim) ? HealthPlace.STATUS : HealthPlace.ANNOTATION);
  }
}

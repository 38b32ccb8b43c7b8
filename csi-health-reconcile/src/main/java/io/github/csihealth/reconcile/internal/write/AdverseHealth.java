package io.github.csihealth.reconcile.internal.write;

import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthChange;

/**
 * Selects and compares the <em>adverse</em> conditions of a status. Those are its faults, such as
 * Degraded or Inaccessible, as opposed to Healthy and Unknown.
 */
public final class AdverseHealth {
  private AdverseHealth() {}

  /** Returns the status without its Healthy marker and its Unknown conditions. */
  public static VolumeHealthStatus of(VolumeHealthStatus status) {
    if (status.isHealthy()) { // It has no conditions: it is marked Healthy, or absent.
      return VolumeHealthStatus.ABSENT;
    }
    // Unknown conditions sort last, so if the last condition is known, there is nothing to remove.
    if (status.conditions().getLast().isKnown()) {
      return status;
    }
    return new VolumeHealthStatus(status.faults(), status.lastTransitionTime());
  }

  /** Whether both have the same adverse statuses and reasons. Messages and times are ignored. */
  public static boolean isSame(VolumeHealthStatus one, VolumeHealthStatus other) {
    HealthChange change = HealthChange.between(of(one), of(other));
    return change == HealthChange.NONE || change == HealthChange.MESSAGES;
  }
}

package io.github.csihealth.reconcile.internal.write;

import com.google.common.collect.Iterables;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthChange;

/** Compares health by its adverse conditions, without Healthy and Unknown. */
public final class AdverseHealth {
  private AdverseHealth() {}

  public static VolumeHealthStatus of(VolumeHealthStatus status) {
    if (status.isHealthy()) {
      return VolumeHealthStatus.ABSENT;
    }
    return Iterables.getLast(status.conditions()).isKnown()
        ? status
        : new VolumeHealthStatus(
            status.conditions().stream().filter(VolumeHealthCondition::isKnown).toList(),
            status.lastTransitionTime());
  }

  /** Whether both have the same adverse statuses and reasons. Messages and times are ignored. */
  public static boolean isSame(VolumeHealthStatus one, VolumeHealthStatus other) {
    HealthChange change = HealthChange.between(of(one), of(other));
    return change == HealthChange.NONE || change == HealthChange.MESSAGES;
  }
}

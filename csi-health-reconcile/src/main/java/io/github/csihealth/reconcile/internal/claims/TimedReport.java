package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import java.time.Instant;

/**
 * A report that may be written long after it arrived.
 *
 * @param since when its conditions were first reported
 * @param isTransition whether the health is known to have been different before {@code since},
 *     whatever is stored
 */
public record TimedReport(VolumeHealthReport report, Instant since, boolean isTransition) {
  VolumeHealthStatus applyTo(VolumeHealthStatus stored, KubernetesVersion version) {
    VolumeHealthStatus next = HealthReconciler.reconcile(stored, report, since, version);
    return isTransition && isOlder(next, since) ? next.since(since) : next;
  }

  /** Whether the health went from healthy to unknown, or back. */
  boolean isExplicitTransitionFrom(TimedReport last) {
    return report.conditions().isEmpty()
        && last.report.conditions().isEmpty()
        && report.isUnknown() != last.report.isUnknown();
  }

  /** Whether the status has adverse conditions from before this time. */
  static boolean isOlder(VolumeHealthStatus status, Instant time) {
    Instant stored = status.lastTransitionTime();
    return stored != null
        && stored.getEpochSecond() < time.getEpochSecond()
        && status.state() == HealthState.UNHEALTHY;
  }
}

package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.HealthReport.Outcome;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.reconcile.internal.objects.StoredTimes;
import java.time.Instant;

/**
 * A report that may be written long after it arrived.
 *
 * @param since when its conditions were first reported
 * @param isTransition whether the health is known to have been different before {@code since}. An
 *     older stored transition time is then replaced, even if the conditions are the same
 * @param hasUnverifiedConditions whether some of its conditions come from the PVC's annotation
 *     instead of the driver
 * @param isStandIn whether it only lists the conditions to store, in place of a report that is
 *     unknown. Without conditions, it then does not show that the volume is healthy
 */
public record TimedReport(
    VolumeHealthReport report,
    Instant since,
    boolean isTransition,
    boolean hasUnverifiedConditions,
    boolean isStandIn) {

  /** Returns a report about whose predecessors nothing is known. */
  public static TimedReport of(VolumeHealthReport report, Instant now) {
    return new TimedReport(
        report,
        now,
        /* isTransition= */ false,
        /* hasUnverifiedConditions= */ false,
        /* isStandIn= */ false);
  }

  boolean isUnknown() {
    return report.isUnknown();
  }

  /** Whether the driver has found a fault, although another of its checks has failed. */
  boolean isPartlyUnknown() {
    return report.outcome() == Outcome.PARTLY_UNKNOWN;
  }

  /** Returns the status that follows from this report, by the rules of this Kubernetes version. */
  VolumeHealthStatus applyTo(VolumeHealthStatus stored, KubernetesVersion version) {
    VolumeHealthStatus next = HealthReconciler.reconcile(stored, report, since, version);
    return isTransition && StoredTimes.hasAdverseConditionsBefore(next, since)
        ? next.since(since)
        : next;
  }

  /** Whether the health went from healthy to unknown, or back. */
  boolean flipsHealthyAndUnknown(TimedReport previous) {
    return report.faults().isEmpty()
        && previous.report.faults().isEmpty()
        && isUnknown() != previous.isUnknown();
  }
}

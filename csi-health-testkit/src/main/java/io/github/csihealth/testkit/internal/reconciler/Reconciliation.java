package io.github.csihealth.testkit.internal.reconciler;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Instant;

/** The arguments of one call of a reconcile function. */
public record Reconciliation(VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {

  public boolean isPartlyUnknown() {
    return report.isUnknown() && !report.conditions().isEmpty();
  }

  public boolean isWhollyUnknown() {
    return report.isUnknown() && report.conditions().isEmpty();
  }

  public boolean isFailedCheck() {
    return report.equals(VolumeHealthReport.UNKNOWN);
  }

  /** Whether the report has dropped an unrecognized condition, which leaves only that problem. */
  public boolean hasIgnoredCondition() {
    return !report.isUnknown() && !report.problems().isEmpty();
  }

  public String describeReport() {
    if (isFailedCheck()) {
      return "VolumeHealthReport.UNKNOWN, as after a failed check";
    }
    if (isWhollyUnknown()) {
      return "only unrecognized statuses, " + report.unknownConditions();
    }
    if (isPartlyUnknown()) {
      return report.conditions() + ", combined with a failed check";
    }
    if (hasIgnoredCondition()) {
      return report.conditions() + ", beside an unrecognized status";
    }
    return report.toString();
  }
}

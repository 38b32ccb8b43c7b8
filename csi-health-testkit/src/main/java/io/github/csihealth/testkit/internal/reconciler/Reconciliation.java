package io.github.csihealth.testkit.internal.reconciler;

import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.HealthReport.Outcome;
import java.time.Instant;

/** The arguments of one call of a reconcile function. */
public record Reconciliation<C extends HealthCondition<C>>(
    HealthKind<C> kind, Health<C> stored, HealthReport<C> report, Instant now) {

  /** Whether the report has faults, and a part of its checks has failed. */
  public boolean isPartlyUnknown() {
    return report.outcome() == Outcome.PARTLY_UNKNOWN;
  }

  /** Whether the report is a failed check, or has only unrecognized statuses. */
  public boolean isWhollyUnknown() {
    return report.outcome() == Outcome.UNKNOWN;
  }

  public boolean isFailedCheck() {
    return report.equals(kind.failedCheck());
  }

  /**
   * Whether the report has dropped a condition with an unrecognized status. The generated reports
   * are otherwise valid, so that is the only problem that a report can have.
   */
  public boolean hasIgnoredCondition() {
    return !report.isUnknown() && !report.problems().isEmpty();
  }

  /** Returns the arguments for a failure message, each on a new line. */
  public String describe() {
    return "\n  stored: %s\n  report: %s\n  now:    %s"
        .formatted(kind.describe(stored), describeReport(), now);
  }

  private String describeReport() {
    if (isFailedCheck()) {
      return report.getClass().getSimpleName() + ".UNKNOWN, as after a failed check";
    }
    if (isWhollyUnknown()) {
      return "only unrecognized statuses, " + report.conditions();
    }
    if (isPartlyUnknown()) {
      return report.faults() + ", combined with a failed check";
    }
    if (hasIgnoredCondition()) {
      return report.faults() + ", beside an unrecognized status";
    }
    return report.toString();
  }
}

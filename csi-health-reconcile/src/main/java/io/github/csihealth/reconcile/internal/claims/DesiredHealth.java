package io.github.csihealth.reconcile.internal.claims;

import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.reconcile.internal.events.HealthEvent;
import io.github.csihealth.reconcile.internal.queue.Priority;
import io.github.csihealth.reconcile.internal.safety.Usability;
import io.github.csihealth.reconcile.internal.write.AdverseHealth;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The adverse conditions that one PVC should have. It is in one of two states:
 *
 * <ul>
 *   <li><b>Unreported</b>, at first and after {@link #dropReport}: the conditions are {@linkplain
 *       #adopt adopted} from the PVC, and there is nothing to write or to announce.
 *   <li><b>Reported</b>, after {@link #recordReport} or {@link #recordMissingVolume}: each report
 *       is applied to the previous conditions. A report is <em>unknown</em> if a check has failed,
 *       or a status is not recognized. Such a report can add conditions, but clears none.
 * </ul>
 *
 * <p>In either state, the last poll may have <em>confirmed</em> the conditions. Only {@link
 * #recordPoll} gives that confirmation; between two polls it can only be revoked.
 */
final class DesiredHealth {
  private VolumeHealthStatus status = VolumeHealthStatus.ABSENT;

  /** Whether the conditions leave the volume usable. Cached, because each poll reads it. */
  private boolean isUsable = true;

  /** The last report; null in the unreported state. */
  private @Nullable VolumeHealthReport report;

  private Instant reportedAt = Instant.EPOCH;

  /** Whether the last report is a stand-in for a volume that the driver no longer finds. */
  private boolean isVolumeMissing;

  /**
   * Whether a transition between two reports is not stored yet. If a volume recovers and fails
   * again before the recovery is written, the PVC has the right conditions with too early a time.
   */
  private boolean hasUnstoredTransition;

  private boolean isConfirmed;

  /** Applies a report of the driver, and returns how it changes the conditions. */
  HealthChange recordReport(VolumeHealthReport next, Instant now) {
    boolean followsAnotherReport = isReported();
    VolumeHealthStatus before = status;
    VolumeHealthStatus after = HealthReconciler.reconcile(before, next, now);
    if (!AdverseHealth.isSame(before, after)) {
      hasUnstoredTransition = followsAnotherReport;
    }
    setStatus(after);
    report = next;
    isVolumeMissing = false;
    reportedAt = now;
    return HealthChange.between(before, after);
  }

  /**
   * Records that the driver no longer finds the volume, and keeps all adverse conditions. With
   * {@code asCondition}, an Inaccessible condition is added; otherwise the report counts as
   * unknown.
   */
  void recordMissingVolume(boolean asCondition, Instant now) {
    if (asCondition) {
      VolumeHealthReport inaccessible = notFoundReport(VolumeHealthStatusType.INACCESSIBLE);
      recordReport(VolumeHealthReport.of(inaccessible.addedTo(status.conditions())), now);
    } else {
      recordReport(notFoundReport(VolumeHealthStatusType.UNKNOWN), now);
    }
    isVolumeMissing = true;
  }

  private static VolumeHealthReport notFoundReport(VolumeHealthStatusType type) {
    return VolumeHealthReport.of(
        new VolumeHealthCondition(type, "VolumeNotFound", HealthEvent.NOT_FOUND.message()));
  }

  /** Returns to the unreported state. */
  void dropReport() {
    report = null;
    isVolumeMissing = false;
  }

  /** Takes over the adverse conditions that the PVC shows, because there is no report. */
  void adopt(VolumeHealthStatus visible) {
    if (!matches(visible)) {
      revokeConfirmation(); // The last poll confirmed other conditions.
    }
    setStatus(AdverseHealth.of(visible));
    hasUnstoredTransition = false;
  }

  /** Records that the PVC stores the conditions, and takes over its transition time. */
  void recordStored(VolumeHealthStatus stored) {
    status = status.since(stored.lastTransitionTime());
    hasUnstoredTransition = false;
  }

  /** Records whether a poll has a result for the volume, and returns whether that is a change. */
  boolean recordPoll(boolean hasResult) {
    boolean isChange = isConfirmed != hasResult;
    isConfirmed = hasResult;
    return isChange;
  }

  void revokeConfirmation() {
    isConfirmed = false;
  }

  private void setStatus(VolumeHealthStatus next) {
    status = next;
    isUsable = Usability.isUsable(next.conditions());
  }

  VolumeHealthStatus status() {
    return status;
  }

  boolean isReported() {
    return report != null;
  }

  /** Whether this report repeats the last one that the driver sent. */
  boolean hasReport(VolumeHealthReport other) {
    return !isVolumeMissing && other.equals(report);
  }

  boolean isVolumeMissing() {
    return isVolumeMissing;
  }

  /** Whether the last report is unknown, even if only in part. */
  boolean isUnknown() {
    return report != null && report.isUnknown();
  }

  /** Whether the last poll found the volume accessible and intact, and left no doubt about it. */
  boolean wasFoundUsable() {
    return isConfirmed && isUsable && !isUnknown();
  }

  /** Whether the last poll found this health, be it healthy or not. */
  boolean wasFoundByLastPoll() {
    return isConfirmed && !mayBeLeftOver();
  }

  /**
   * Whether the conditions may be mere leftovers, because the last report is unknown and has not
   * found a fault that is as serious. For example, the PVC is Inaccessible, but the checks that
   * succeeded find nothing, or only Degraded.
   */
  private boolean mayBeLeftOver() {
    if (report == null || !report.isUnknown()) {
      return false;
    }
    List<VolumeHealthCondition> found = report.conditions();
    boolean hasFoundOnlyMilderFaults = !isUsable && Usability.isUsable(found);
    return found.isEmpty() || hasFoundOnlyMilderFaults;
  }

  /** Whether the other health has the same adverse conditions, apart from messages and times. */
  boolean matches(VolumeHealthStatus other) {
    return AdverseHealth.isSame(other, status);
  }

  /** Whether a PVC with this health stores the conditions and their time. Messages may lag. */
  boolean isStoredIn(VolumeHealthStatus stored) {
    if (!matches(stored)) {
      return false;
    }
    boolean hasOutdatedUnknown = !isUnknown() && stored.has(VolumeHealthStatusType.UNKNOWN);
    boolean hasOutdatedTime =
        hasUnstoredTransition && TimedReport.hasAdverseConditionsBefore(stored, since());
    return !hasOutdatedUnknown && !hasOutdatedTime;
  }

  /** When the conditions were first reported. Without any, the time of the last report. */
  private Instant since() {
    if (status.isHealthy()) {
      return reportedAt;
    }
    return requireNonNullElse(status.lastTransitionTime(), reportedAt);
  }

  /** The report to write to a PVC with this health; null in the unreported state. */
  @Nullable TimedReport reportToWrite(VolumeHealthStatus stored) {
    if (report == null) {
      return null;
    }
    // An unknown report must not cancel a write that an earlier report needs.
    VolumeHealthReport effective =
        isUnknown() && !isStoredIn(stored) ? VolumeHealthReport.of(status.conditions()) : report;
    return new TimedReport(effective, since(), hasUnstoredTransition);
  }

  /** How urgent it is to write to a PVC with this health. */
  Priority writePriority(VolumeHealthStatus stored) {
    if (!isStoredIn(stored)) {
      return Priority.of(status);
    }
    boolean hasOutdatedMessages = HealthChange.between(stored, status) == HealthChange.MESSAGES;
    boolean isWronglyMarkedHealthy = isUnknown() && stored.isReportedHealthy();
    return hasOutdatedMessages || isWronglyMarkedHealthy ? Priority.ROUTINE : Priority.OPTIONAL;
  }

  /** The Event that announces the last report. Call this only in the reported state. */
  HealthEvent event() {
    if (isVolumeMissing) {
      return HealthEvent.NOT_FOUND;
    }
    if (requireNonNull(report).state() == HealthState.UNKNOWN) {
      return HealthEvent.unknown(status);
    }
    return HealthEvent.of(status);
  }
}

package io.github.csihealth.reconcile;

import com.google.common.collect.Iterables;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What is known about one PVC UID: its binding, what the driver reported, and what it stores. */
final class TrackedClaim {
  /** How the PVC relates to the driver. */
  enum Binding {
    /** The PVC and a PV of the driver are bound to each other. */
    MONITORED,

    /** They are not, or the PV is not known. */
    BROKEN,

    /** The PV belongs to another driver. */
    FOREIGN,

    /** A bound PV of the driver names this UID, but the PVC is not observed. */
    UNOBSERVED,

    /** Neither is left. */
    GONE
  }

  private Binding binding = Binding.UNOBSERVED;
  private String handle = "";
  private Claim observed;
  private Claim newest;

  /** The health in the places that the writer maintains. */
  private VolumeHealthStatus stored = VolumeHealthStatus.ABSENT;

  private @Nullable VolumeHealthReport report;
  private Instant reportedAt = Instant.EPOCH;

  /** The adverse conditions that follow from the reports so far; without any, the stored ones. */
  private VolumeHealthStatus health = VolumeHealthStatus.ABSENT;

  /**
   * Whether a transition between two reports is not stored yet. Then an older stored time is wrong,
   * even with the same conditions.
   */
  private boolean hasUnstoredTransition;

  private @Nullable VolumeHealthStatus lastSent;
  private boolean isConfirmed;
  private boolean isMissing;
  private int transitions;

  TrackedClaim(String uid) {
    observed = new Claim("", "", uid, "", "", false, VolumeHealthStatus.ABSENT, List.of());
    newest = observed;
  }

  void observe(Claim claim) {
    observed = claim;
  }

  void bind(String volumeHandle) {
    if (!handle.equals(volumeHandle)) {
      report = null;
    }
    handle = volumeHandle;
    binding = Binding.MONITORED;
  }

  void unbind(Binding reason) {
    binding = reason;
    isConfirmed = false;
  }

  /**
   * Takes the newest copy of the PVC, from a watch or a response.
   *
   * @param isInLastPoll whether the last poll had a report for the volume
   * @return whether another writer has undone health that has to be restored
   */
  boolean update(Claim claim, VolumeHealthStatus maintained, boolean isInLastPoll) {
    boolean wasStored = sameConditions(stored, health);
    newest = claim;
    stored = maintained;
    boolean isForeignChange =
        wasStored
            && !sameConditions(stored, health)
            && (lastSent == null || !sameConditions(stored, lastSent));
    if (isForeignChange && !stored.isHealthy() && (!isInLastPoll || isUnknown())) {
      report = null; // The other writer may know more than an old or unknown report.
    }
    if (report == null) {
      isConfirmed &= sameConditions(health, visible());
      health = adverse(visible());
      hasUnstoredTransition = false;
    } else if (isStored()) {
      health = health.since(stored.lastTransitionTime());
      hasUnstoredTransition = false;
    }
    return isForeignChange && report != null && isMonitored();
  }

  boolean hasReport(VolumeHealthReport other) {
    return !isMissing && other.equals(report);
  }

  HealthChange report(VolumeHealthReport next, Instant now) {
    VolumeHealthStatus before = health;
    health = HealthReconciler.reconcile(before, next, now);
    if (!sameConditions(before, health)) {
      hasUnstoredTransition = report != null;
      transitions++;
    }
    report = next;
    isMissing = false;
    reportedAt = now;
    return HealthChange.between(before, health);
  }

  /** Clears no adverse condition. Unless it adds one, the health is unknown from now on. */
  void reportMissing(boolean asCondition, Instant now) {
    var notFound =
        VolumeHealthReport.of(
            new VolumeHealthCondition(
                asCondition ? VolumeHealthStatusType.INACCESSIBLE : VolumeHealthStatusType.UNKNOWN,
                "VolumeNotFound",
                HealthEvent.NOT_FOUND.message()));
    report(
        asCondition ? VolumeHealthReport.of(notFound.addedTo(health.conditions())) : notFound, now);
    isMissing = true;
  }

  Plan plan(ClaimHealthWriter writer, Instant now) {
    // An unknown report must not cancel a write that an earlier report asked for.
    VolumeHealthReport effective =
        isUnknown() && !isStored()
            ? VolumeHealthReport.of(health.conditions())
            : Objects.requireNonNull(report);
    Plan plan =
        writer.plan(observed, new TimedReport(effective, since(), hasUnstoredTransition), now);
    plan.write().filter(write -> !write.isQuestion()).ifPresent(write -> lastSent = write.health());
    return plan;
  }

  private Instant since() {
    return health.isHealthy()
        ? reportedAt
        : Objects.requireNonNullElse(health.lastTransitionTime(), reportedAt);
  }

  void announce(EventRecorder events) {
    if (binding == Binding.GONE) {
      events.forget(reference());
    } else if (!isMonitored() || report == null) {
      events.suspend(reference());
    } else if (isMissing) {
      events.announce(reference(), HealthEvent.NOT_FOUND, () -> HealthEvent.ofStored(visible()));
    } else {
      events.announce(
          reference(),
          isUnknown() && report.conditions().isEmpty()
              ? HealthEvent.unknown(health)
              : HealthEvent.of(health),
          () -> HealthEvent.ofStored(visible()));
    }
  }

  /** Whether the PVC stores the reported conditions. Messages may lag. */
  boolean isStored() {
    return sameConditions(stored, health)
        && (isUnknown() || !stored.has(VolumeHealthStatusType.UNKNOWN))
        && !(hasUnstoredTransition && TimedReport.isOlder(stored, since()));
  }

  Priority priority() {
    if (!isStored()) {
      return Priority.of(health);
    }
    boolean isOutdated =
        HealthChange.between(stored, health) == HealthChange.MESSAGES
            || (isUnknown() && stored.isReportedHealthy());
    return isOutdated ? Priority.ROUTINE : Priority.OPTIONAL;
  }

  boolean isUnhealthy() {
    return !health.isHealthy() || !visible().isHealthy() || isUnknown();
  }

  /** Returns whether that is a change. */
  boolean confirm(boolean wasChecked) {
    boolean isChange = isConfirmed != wasChecked;
    isConfirmed = wasChecked;
    return isChange;
  }

  /** Whether the last poll checked the volume, and the observed PVC shows the result. */
  boolean isCurrent() {
    return isConfirmed && !isUnknown() && isStored() && sameConditions(observed.health(), health);
  }

  /** Our health as readers see it, which includes an annotation that is no longer maintained. */
  VolumeHealthStatus visible() {
    return ClaimHealthWriter.storedAnywhere(newest);
  }

  static VolumeHealthStatus adverse(VolumeHealthStatus status) {
    if (status.isHealthy()) {
      return VolumeHealthStatus.ABSENT;
    }
    return Iterables.getLast(status.conditions()).isKnown()
        ? status
        : new VolumeHealthStatus(
            status.conditions().stream().filter(VolumeHealthCondition::isKnown).toList(),
            status.lastTransitionTime());
  }

  /** Compares the status and reason of the adverse conditions. */
  static boolean sameConditions(VolumeHealthStatus one, VolumeHealthStatus other) {
    HealthChange change = HealthChange.between(adverse(one), adverse(other));
    return change == HealthChange.NONE || change == HealthChange.MESSAGES;
  }

  Binding binding() {
    return binding;
  }

  boolean isMonitored() {
    return binding == Binding.MONITORED;
  }

  boolean isObserved() {
    return binding != Binding.UNOBSERVED && binding != Binding.GONE;
  }

  boolean isReported() {
    return report != null;
  }

  boolean isMissing() {
    return report != null && isMissing;
  }

  boolean isUnknown() {
    return report != null && report.isUnknown();
  }

  String uid() {
    return observed.uid();
  }

  /** The volume that is or was monitored; empty if there never was one. */
  String handle() {
    return handle;
  }

  Claim observed() {
    return observed;
  }

  Claim newest() {
    return newest;
  }

  VolumeHealthStatus health() {
    return report == null ? visible() : health;
  }

  int transitions() {
    return transitions;
  }

  EventSubject reference() {
    return new EventSubject("PersistentVolumeClaim", observed.namespace(), observed.name(), uid());
  }

  @Override
  public String toString() {
    return observed.namespace() + "/" + observed.name();
  }
}

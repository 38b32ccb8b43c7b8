package io.github.csihealth.reconcile.internal.claims;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Instant;
import java.util.List;

/**
 * Computes the patches that bring a report into a PVC. It changes no state.
 *
 * <p>Adverse conditions come first. They go to the status or, if the feature gate is disabled and
 * the options allow it, to the annotation. Healthy or Unknown is stored only once no other patch is
 * missing.
 */
final class PatchPlanner {
  private final WriteOptions options;
  private final FeatureGate statusGate;
  private final Timeline time;

  PatchPlanner(WriteOptions options, FeatureGate statusGate, Timeline time) {
    this.options = options;
    this.statusGate = statusGate;
    this.time = time;
  }

  /** The patch that brings the report's adverse conditions into the status. It may be a no-op. */
  ClaimPatch adverseStatusPatch(Claim claim, TimedReport report) {
    VolumeHealthStatus stored = options.maintainedHealth(claim);
    // The rules of v1.37 never add Healthy or Unknown.
    VolumeHealthStatus next = report.applyTo(stored, KubernetesVersion.V1_37);
    boolean confirmsAllConditions = !report.isUnknown();
    if (confirmsAllConditions) {
      next = withTimeAfterCreation(claim, next);
    }
    return ClaimPatch.toStatus(claim, stored, next);
  }

  /**
   * Replaces a transition time from before the PVC's creation with the current time. A PVC that was
   * restored from a backup has the health and the time of the original. Readers take such an early
   * time as a sign that the health describes another object; see {@link Claim#mayHaveCopiedHealth}.
   */
  private VolumeHealthStatus withTimeAfterCreation(Claim claim, VolumeHealthStatus health) {
    Instant createdAt = claim.healthNotBefore(); // Null unless the health may be a copy.
    if (createdAt == null || !TimedReport.hasAdverseConditionsBefore(health, createdAt)) {
      return health;
    }
    return health.since(Comparators.max(time.wall(), createdAt));
  }

  /**
   * Returns the patches that the report still needs, in the order in which to try them.
   *
   * @param statusPatch the {@link #adverseStatusPatch} of the report
   */
  List<ClaimPatch> missingPatches(TimedReport report, ClaimPatch statusPatch) {
    List<ClaimPatch> adverse = adversePatches(statusPatch);
    if (adverse.isEmpty() && options.storesExplicitHealth()) {
      return explicitPatches(report, statusPatch.claim(), statusPatch.stored());
    }
    return adverse;
  }

  /**
   * Whether another patch may be missing once this one is stored: Healthy after the conditions were
   * cleared, or the removal of an annotation that the status replaces.
   */
  boolean mayNeedPatchAfter(ClaimPatch patch, Claim response) {
    boolean mayNeedHealthy =
        options.storesExplicitHealth()
            && patch.hasNoConditions()
            && !patch.storesHealthyOrUnknown();
    boolean hasAnnotation =
        options.annotates() && response.annotations().containsKey(HealthAnnotation.HEALTH);
    return mayNeedHealthy || hasAnnotation;
  }

  /** Chooses between the status and the annotation for the health of this status patch. */
  private List<ClaimPatch> adversePatches(ClaimPatch statusPatch) {
    if (!options.annotates()) {
      return statusPatch.health().equals(statusPatch.stored()) ? List.of() : List.of(statusPatch);
    }
    if (statusPatch.addsFirstStatus()) {
      return withFallbackToAnnotation(statusPatch);
    }
    if (statusPatch.hasNoConditions() || !statusGate.isExpectedToDrop(statusPatch.claim())) {
      return moveToStatus(statusPatch);
    }
    // The API server would keep the existing status, but conditions follow the feature gate.
    return moveToAnnotation(statusPatch);
  }

  private static List<ClaimPatch> moveToStatus(ClaimPatch statusPatch) {
    return nextStepOfMove(statusPatch, statusPatch.clearing(HealthPlace.ANNOTATION));
  }

  private static List<ClaimPatch> moveToAnnotation(ClaimPatch statusPatch) {
    return nextStepOfMove(statusPatch.toAnnotation(), statusPatch.clearing(HealthPlace.STATUS));
  }

  /**
   * Returns the status patch, followed by a patch of the annotation if the feature gate is expected
   * to drop the status.
   */
  private List<ClaimPatch> withFallbackToAnnotation(ClaimPatch statusPatch) {
    if (statusGate.isExpectedToDrop(statusPatch.claim())) {
      ClaimPatch annotation = statusPatch.toAnnotation();
      if (annotation.changesSomething()) {
        return List.of(statusPatch, annotation);
      }
    }
    return List.of(statusPatch);
  }

  /** Writes health to its new place before it clears the old one, so readers always see it. */
  private static List<ClaimPatch> nextStepOfMove(ClaimPatch writeNew, ClaimPatch clearOld) {
    if (writeNew.changesSomething()) {
      return List.of(writeNew);
    }
    if (clearOld.changesSomething()) {
      return List.of(clearOld);
    }
    return List.of();
  }

  /** The patch that stores Healthy or Unknown, unless it would change no more than a message. */
  private static List<ClaimPatch> explicitPatches(
      TimedReport report, Claim claim, VolumeHealthStatus stored) {
    VolumeHealthStatus next = report.applyTo(stored, KubernetesVersion.V1_38);
    ClaimPatch patch = ClaimPatch.toStatus(claim, stored, next);
    if (patch.storesHealthyOrUnknown() && patch.change() != HealthChange.MESSAGES) {
      return List.of(patch);
    }
    return List.of();
  }
}

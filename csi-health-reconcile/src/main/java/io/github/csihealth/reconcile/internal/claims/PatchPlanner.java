package io.github.csihealth.reconcile.internal.claims;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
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
    if (!report.isUnknown()) {
      next = withoutRestoredTime(claim, next);
    }
    return ClaimPatch.toStatus(claim, stored, next);
  }

  /**
   * Gives confirmed conditions a new transition time if the stored one came with a restore of the
   * PVC, so that readers trust the health.
   */
  private VolumeHealthStatus withoutRestoredTime(Claim claim, VolumeHealthStatus confirmed) {
    Instant created = claim.healthNotBefore();
    if (created == null || !TimedReport.hasAdverseConditionsBefore(confirmed, created)) {
      return confirmed;
    }
    return confirmed.since(Comparators.max(time.wall(), created));
  }

  /**
   * Returns the patches that the report still needs, in the order in which to try them.
   *
   * @param status the {@link #adverseStatusPatch} of the report
   */
  List<ClaimPatch> missingPatches(TimedReport report, ClaimPatch status) {
    List<ClaimPatch> adverse = adversePatches(status);
    if (adverse.isEmpty() && options.storesExplicitHealth()) {
      return explicitPatches(report, status.claim(), status.stored());
    }
    return adverse;
  }

  /** Chooses between the status and the annotation for the health of this status patch. */
  private List<ClaimPatch> adversePatches(ClaimPatch status) {
    if (!options.annotates()) {
      return status.health().equals(status.stored()) ? List.of() : List.of(status);
    }
    if (status.addsFirstStatus()) {
      return withFallbackToAnnotation(status);
    }
    boolean belongsInStatus = status.hasNoConditions() || !statusGate.isPaused(status.claim());
    if (belongsInStatus) {
      return nextStepOfMove(status, status.clearing(HealthPlace.ANNOTATION));
    }
    return nextStepOfMove(status.toAnnotation(), status.clearing(HealthPlace.STATUS));
  }

  /**
   * Returns the status patch, followed by a patch of the annotation if the feature gate is expected
   * to drop the status.
   */
  private List<ClaimPatch> withFallbackToAnnotation(ClaimPatch status) {
    if (statusGate.isExpectedToDrop(status.claim())) {
      ClaimPatch annotation = status.toAnnotation();
      if (annotation.changesSomething()) {
        return List.of(status, annotation);
      }
    }
    return List.of(status);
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

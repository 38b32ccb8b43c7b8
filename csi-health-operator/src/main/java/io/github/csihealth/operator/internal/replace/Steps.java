package io.github.csihealth.operator.internal.replace;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.operator.internal.objects.LifecycleFields;
import io.github.csihealth.operator.internal.safety.Decisions;
import java.time.Duration;
import java.util.Optional;

/** Builds the results of a {@link Replacement}, each with the time until the next step. */
final class Steps {
  /** The delay in a wait that usually ends within seconds, such as for a pod to terminate. */
  static final Duration SHORT_PAUSE = Duration.ofSeconds(2);

  private static final Optional<Duration> AT_ONCE = Optional.of(Duration.ZERO);
  private static final Optional<Duration> AFTER_RETAINING = Optional.of(Duration.ofSeconds(1));
  private static final Optional<Duration> SOON = Optional.of(Duration.ofSeconds(5));

  private Steps() {}

  /** Returns a step that makes progress, so that the next one follows at once. */
  static ReplacementStep step(Kind kind, String message, OldVolume volume) {
    return of(volume, kind, Reason.SAFE, message, AT_ONCE);
  }

  /**
   * Returns the step that sets {@code Retain}. The next step is delayed, because the {@link
   * RetainHold} follows.
   */
  static ReplacementStep retained(String message, OldVolume volume) {
    return of(volume, Kind.RETAINING_VOLUME, Reason.SAFE, message, AFTER_RETAINING);
  }

  /**
   * Returns the step that sets {@code Retain} again. The next step is delayed, because an admission
   * webhook may revert the change.
   */
  static ReplacementStep retainedAgain(String message, OldVolume volume) {
    return of(volume, Kind.RETAINING_VOLUME, Reason.NOT_REVERSIBLE, message, SOON);
  }

  static ReplacementStep abandoned(Decision why, OldVolume volume) {
    String message =
        "Abandoning the replacement. The PV's reclaim policy is %s now. %s"
            .formatted(volume.reclaimPolicy(), why.message());
    return of(volume, Kind.ABANDONED, why.reason(), message, why.checkAgain());
  }

  /** Returns a {@code WAITING} step that names no PV. */
  static ReplacementStep waiting(Decision why) {
    return heldUp(Kind.WAITING, why, why.claimUid(), /* volumeName= */ "");
  }

  /** Returns a {@code WAITING} step whose message begins with the sentence {@code situation}. */
  static ReplacementStep waiting(Decision why, String situation) {
    return waiting(why.withMessage(situation + ". " + why.message()));
  }

  static ReplacementStep waiting(Decision why, OldVolume volume) {
    return heldUp(Kind.WAITING, why, volume.claimUid(), volume.name());
  }

  /** Returns an {@code IN_PROGRESS} step: the replacement waits between two of its steps. */
  static ReplacementStep pause(String message, Duration time, OldVolume volume) {
    return of(volume, Kind.IN_PROGRESS, Reason.SAFE, message, Optional.of(time));
  }

  static ReplacementStep blocked(Decision why, OldVolume volume) {
    return of(volume, Kind.BLOCKED, why.reason(), why.message(), SOON);
  }

  /**
   * Returns a {@code BLOCKED} step whose cause has no more specific reason than {@code STALLED}.
   */
  static ReplacementStep stalled(String message, OldVolume volume) {
    return of(volume, Kind.BLOCKED, Reason.STALLED, message, SOON);
  }

  /**
   * Returns the step with the UID of this PVC instead of the old PVC's. If this PVC is missing, the
   * UID stays.
   */
  static ReplacementStep withUidOf(JsonNode claim, ReplacementStep step) {
    return withClaimUid(LifecycleFields.uidOr(claim, step.claimUid()), step);
  }

  static ReplacementStep withClaimUid(String claimUid, ReplacementStep step) {
    return new ReplacementStep(
        step.kind(),
        step.reason(),
        step.message(),
        step.checkAgain(),
        claimUid,
        step.volumeName(),
        step.since(),
        step.needsAttention());
  }

  static ReplacementStep declined(ReplacementStep step) {
    return new ReplacementStep(
        Kind.DECLINED,
        step.reason(),
        step.message(),
        Optional.empty(),
        step.claimUid(),
        step.volumeName(),
        /* since= */ Optional.empty(),
        /* needsAttention= */ false);
  }

  static ReplacementStep failed(ClusterRequests.Failure failure) {
    return heldUp(Kind.FAILED, retryAfter(failure), /* claimUid= */ "", /* volumeName= */ "");
  }

  static ReplacementStep failed(ClusterRequests.Failure failure, OldVolume volume) {
    return heldUp(Kind.FAILED, retryAfter(failure), volume.claimUid(), volume.name());
  }

  private static Decision retryAfter(ClusterRequests.Failure failure) {
    String message = "A request failed, and is retried: " + failure.getMessage();
    return failure.isConflict()
        ? Decisions.afterConflict(message)
        : Decisions.soon(Reason.INCOMPLETE_VIEW, message);
  }

  /** Returns a step that waits for the reason of the decision, and needs attention if that does. */
  private static ReplacementStep heldUp(
      Kind kind, Decision why, String claimUid, String volumeName) {
    return new ReplacementStep(
        kind,
        why.reason(),
        why.message(),
        why.checkAgain(),
        claimUid,
        volumeName,
        /* since= */ Optional.empty(),
        why.needsAttention());
  }

  private static ReplacementStep of(
      OldVolume volume, Kind kind, Reason reason, String message, Optional<Duration> checkAgain) {
    return new ReplacementStep(
        kind,
        reason,
        message,
        checkAgain,
        volume.claimUid(),
        volume.name(),
        /* since= */ Optional.empty(),
        /* needsAttention= */ kind == Kind.BLOCKED);
  }
}

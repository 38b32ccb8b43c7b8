package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.replace.Steps.SHORT_PAUSE;
import static io.github.csihealth.operator.internal.replace.Steps.pause;
import static io.github.csihealth.operator.internal.replace.Steps.stalled;
import static io.github.csihealth.operator.internal.replace.Steps.step;
import static io.github.csihealth.reconcile.internal.objects.ObjectFields.isTerminating;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.operator.internal.objects.ClaimFields;
import io.github.csihealth.operator.internal.objects.LifecycleFields;
import io.github.csihealth.operator.internal.replace.ClusterRequests.Failure;
import io.github.csihealth.operator.internal.safety.Decisions;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;

/** The steps once the old PVC is gone: from a new PVC to a Ready pod. */
record ClaimRecreation(StepContext context, OldVolume volume) {
  /** The delay between two checks for a Ready pod. */
  private static final Duration READY_POD_PAUSE = Duration.ofSeconds(10);

  /**
   * Creates the missing PVC, or waits for its owner to do so. An ephemeral volume needs neither.
   */
  ReplacementStep recreate() {
    if (ClaimFields.isEphemeral(volume.recordedClaim())) {
      String message = "The next pod gets a new volume. The old data is on volume " + volume.name();
      return finish(Kind.REPLACED, message);
    }
    if (!context.options().recreatesClaims()) {
      return pause(
          "Waiting for the PVC's owner to create it again. Its Events say if that is rejected, as by a ResourceQuota. Only if the PVC has no owner, use VolumeReplacer.recreatingClaims",
          SHORT_PAUSE,
          volume);
    }
    ClaimCopy copy = ClaimCopy.toCreate(volume, context.api());
    try {
      return context.take(
          step(Kind.CREATING_CLAIM, "Recreating the PVC" + copy.remarks(), volume),
          () -> context.api().createClaim(copy.json().toString()));
    } catch (Failure e) {
      if (!e.isNamespaceDeleted()) {
        throw e;
      }
      return finish(
          Kind.FINISHED, "The namespace was deleted. The old data is on volume " + volume.name());
    }
  }

  /** Accepts a new PVC from any client, unless it cannot take the place of the old one. */
  ReplacementStep accept(JsonNode claim) {
    if (ClaimFields.volumeName(claim).equals(volume.name())) {
      return unacceptable(
          claim, "names the old PV, and cannot be bound. Create it with another PV");
    }
    Optional<String> incompatibility = ClaimFields.incompatibility(volume.recordedClaim(), claim);
    if (incompatibility.isPresent()) {
      return unacceptable(
          claim,
          "has %s. If it is too small, expand it. Deleting it destroys the data written to it, unless you first set its own PV to Retain"
              .formatted(incompatibility.get()));
    }
    String message =
        "The PVC gets a new volume. The old data is on volume "
            + volume.name()
            + ClaimFields.harmlessChanges(volume.recordedClaim(), claim);
    return context.take(
        Steps.withUidOf(claim, step(Kind.REPLACED, message, volume)),
        () -> context.api().update(volume.awaitingReady(context.now())));
  }

  private ReplacementStep unacceptable(JsonNode claim, String problem) {
    String message =
        "The new PVC %s. To accept the PVC as it is, remove the annotation %s from PV %s"
            .formatted(problem, RecordAnnotation.CLAIM.key(), volume.name());
    return Steps.withUidOf(claim, stalled(message, volume));
  }

  /** Ends the replacement of a volume that an administrator has reserved for the PVC again. */
  ReplacementStep abandonForReservedVolume(JsonNode claim) {
    if (isTerminating(claim)) {
      String message =
          "The old volume is reserved again. Waiting for the PVC and its pod to be deleted";
      return Steps.withUidOf(claim, pause(message, SHORT_PAUSE, volume));
    }
    Decision why = Decisions.of(Reason.NO_CLAIM, "It is reserved for the PVC again");
    return context.take(
        Steps.withUidOf(claim, Steps.abandoned(why, volume)),
        () -> context.api().update(volume.abandoned()));
  }

  /**
   * Finishes the replacement once a pod is Ready.
   *
   * @param beginIfSafe begins the next replacement, if the new volume has failed too
   */
  ReplacementStep awaitReadyPod(JsonNode claim, Function<Decision, ReplacementStep> beginIfSafe) {
    // If the new PVC was deleted, there is no pod left to wait for.
    if (claim.isMissingNode() || context.listPods().hasReadyPod(context.claimName())) {
      return finish(Kind.FINISHED, "Finished replacing volume %s".formatted(volume.name()));
    }
    Decision decision = context.decide();
    if (decision.isSafe()) {
      return beginIfSafe.apply(decision);
    }
    boolean mayHaveFailedToo =
        decision.reason() != Reason.NOT_FAILED && decision.reason() != Reason.NO_CLAIM;
    if (mayHaveFailedToo) {
      return Steps.waiting(
          decision, "No pod is Ready on the new volume, which is not replaced yet");
    }
    String wait =
        LifecycleFields.hasPhase(claim, "Bound")
            ? "Waiting for a Ready pod on the new volume"
            : "Waiting for a Ready pod, but the new PVC is Pending. Its Events say why";
    String message =
        "%s. To stop waiting, remove the annotation %s from PV %s"
            .formatted(wait, RecordAnnotation.AWAITING_READY.key(), volume.name());
    return Steps.withUidOf(claim, pause(message, READY_POD_PAUSE, volume));
  }

  private ReplacementStep finish(Kind kind, String message) {
    return context.take(step(kind, message, volume), () -> context.api().update(volume.finished()));
  }
}

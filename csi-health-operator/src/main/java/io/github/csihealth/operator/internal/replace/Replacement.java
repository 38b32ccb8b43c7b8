package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.replace.Steps.stalled;
import static io.github.csihealth.operator.internal.replace.Steps.waiting;
import static io.github.csihealth.reconcile.internal.objects.ObjectFields.isTerminating;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.operator.internal.objects.ClaimFields;
import io.github.csihealth.operator.internal.replace.ClusterRequests.Failure;
import io.github.csihealth.operator.internal.replace.OldVolume.Stage;
import io.github.csihealth.operator.internal.safety.Decisions;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Takes the next step in the replacement of one PVC's volume. The step follows from the PVC and
 * from the {@link OldVolume}, as the API server has them now. The PVC is always read before the PV,
 * so that a deletion is never seen without the record that announced it.
 *
 * <p>A replacement is a state machine. Its state is the {@link Stage} that the old PV records,
 * together with the state of the PVC. This class finds the state, and calls the method that handles
 * it:
 *
 * <ol>
 *   <li>{@code NONE}: nothing has begun. If the decision is safe, {@link Deletion#begin} retains
 *       the PV and records {@code PENDING}.
 *   <li>{@code PENDING}: {@link Deletion#deleteIfStillSafe} records {@code DELETING} and deletes
 *       the PVC. If a lasting objection has come up, or another client has deleted the PVC, the
 *       replacement is abandoned, and returns to {@code NONE}.
 *   <li>{@code DELETING}, and the old PVC is not Terminating: the deletion has not taken effect, so
 *       {@link Deletion#deleteIfStillSafe} runs again.
 *   <li>{@code DELETING}, and the old PVC is Terminating: {@link PodEviction} evicts its pods.
 *   <li>{@code DELETING}, and there is no PVC: {@link ClaimRecreation#recreate} creates the new
 *       one, or waits for its owner to do so. For an ephemeral volume, it returns to {@code NONE}.
 *   <li>{@code DELETING}, and the new PVC exists: {@link ClaimRecreation#accept} records {@code
 *       AWAITING_READY}.
 *   <li>{@code AWAITING_READY}: once a pod is Ready, {@link ClaimRecreation#awaitReadyPod} returns
 *       to {@code NONE}.
 * </ol>
 *
 * <p>Until the new PVC is accepted, an administrator can end the replacement by reserving the old
 * PV for the PVC again. The {@link Deadline} limits each wait.
 */
public record Replacement(StepContext context) {

  /**
   * Orders the records of a PVC from the latest to the earliest. A PVC has several if its new
   * volumes have failed too. A record that still awaits its new PVC is the latest. The others
   * follow by their last progress, and those without that time come last.
   */
  private static final Comparator<OldVolume> LATEST_FIRST =
      Comparator.comparing((OldVolume volume) -> !volume.awaitsNewClaim())
          .thenComparing(
              volume -> volume.lastProgressAt().orElse(Instant.MIN), Comparator.reverseOrder());

  public ReplacementStep takeStep() {
    try {
      if (context.view().volumeNames().isEmpty()) {
        return beginIfSafe(context.decide());
      }
      return resume();
    } catch (Failure e) {
      Optional<OldVolume> lastSeen = context.view().volumes().stream().min(LATEST_FIRST);
      if (lastSeen.isEmpty()) {
        return Steps.failed(e);
      }
      return new Deadline(context, lastSeen.get()).limit(Steps.failed(e, lastSeen.get()));
    }
  }

  /**
   * Reads the PVC and the PVs that may have a record about it, and continues the latest unfinished
   * replacement. If there is none, it begins one or reports a deleted PV.
   */
  private ReplacementStep resume() {
    JsonNode claim = context.readClaim();
    List<OldVolume> existing =
        context.view().volumeNames().stream()
            .map(context.api()::volume)
            .filter(OldVolume::exists)
            .toList();
    Optional<OldVolume> unfinished =
        existing.stream()
            .filter(volume -> volume.refersTo(context.api().namespace(), context.claimName()))
            .filter(volume -> volume.stage() != Stage.NONE)
            .min(LATEST_FIRST);
    if (unfinished.isPresent()) {
      return proceedWithDeadline(claim, unfinished.get());
    }
    ReplacementStep step = beginIfSafe(context.decide());
    // A deleted PV is reported only in place of a wait, so that it holds up no new replacement.
    Optional<OldVolume> deleted = deletedVolume(existing);
    if (step.kind() == Kind.WAITING && deleted.isPresent()) {
      return blockedByDeletedVolume(deleted.get(), claim);
    }
    return step;
  }

  /** A PV that the watch showed with an unfinished replacement, and that no longer exists. */
  private Optional<OldVolume> deletedVolume(List<OldVolume> existing) {
    List<String> existingNames = existing.stream().map(OldVolume::name).toList();
    return context.view().volumes().stream()
        .filter(lastSeen -> !existingNames.contains(lastSeen.name()))
        .findFirst();
  }

  private ReplacementStep blockedByDeletedVolume(OldVolume volume, JsonNode claim) {
    String message =
        "PV %s was deleted during its replacement, so the old data may be lost. Check the storage backend"
            .formatted(volume.name());
    if (claim.isMissingNode()) {
      message += ", and create the PVC again";
    } else if (volume.belongsTo(claim) && isTerminating(claim)) {
      message +=
          ", rescue what the PVC's pod can still read, and only then delete that pod, which can destroy the volume";
    }
    return new Deadline(context, volume).limit(Steps.withUidOf(claim, stalled(message, volume)));
  }

  private ReplacementStep beginIfSafe(Decision decision) {
    if (!decision.isSafe()) {
      return waiting(decision);
    }
    JsonNode claim = context.readClaim();
    String volumeName = ClaimFields.volumeName(claim);
    if (volumeName.isEmpty() || isTerminating(claim)) {
      return waiting(
          Decisions.soon(Reason.NO_CLAIM, "The PVC is missing, unbound or being deleted"));
    }
    OldVolume volume = context.api().volume(volumeName);
    if (volume.awaitsNewClaim()) {
      // The replacement has already begun, but the watch has not shown its record yet.
      return proceedWithDeadline(claim, volume);
    }
    return new Deletion(context, claim, volume).begin(decision);
  }

  private ReplacementStep proceedWithDeadline(JsonNode claim, OldVolume volume) {
    ReplacementStep step;
    try {
      step = proceed(claim, volume);
    } catch (Failure e) {
      step = Steps.failed(e, volume);
    }
    return new Deadline(context, volume).limit(step);
  }

  private ReplacementStep proceed(JsonNode claim, OldVolume volume) {
    var recreation = new ClaimRecreation(context, volume);
    if (volume.stage() == Stage.AWAITING_READY) {
      return recreation.awaitReadyPod(claim, this::beginIfSafe);
    }
    boolean isOldClaim = volume.belongsTo(claim);
    boolean isOldClaimTerminating = isOldClaim && isTerminating(claim);
    if (isOldClaim && !isOldClaimTerminating) {
      return new Deletion(context, claim, volume).deleteIfStillSafe();
    }
    // From here on, the old PVC is Terminating, gone, or no longer bound to the PV.

    // A reserved PV ends the replacement only once there is a PVC to bind it. Until then the record
    // is needed to create that PVC.
    if (volume.isReserved() && !claim.isMissingNode()) {
      return recreation.abandonForReservedVolume(claim);
    }
    if (volume.stage() == Stage.PENDING) {
      return context.abandon(
          Decisions.of(Reason.NO_CLAIM, "Someone else has deleted the PVC"), volume);
    }
    if (isOldClaimTerminating) {
      return new PodEviction(context, claim, volume).takeStep();
    }
    return claim.isMissingNode() ? recreation.recreate() : recreation.accept(claim);
  }
}

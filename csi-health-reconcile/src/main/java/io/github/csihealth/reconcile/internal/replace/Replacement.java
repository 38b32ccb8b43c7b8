package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.objects.ObjectFields.isTerminating;
import static io.github.csihealth.reconcile.internal.replace.Steps.stalled;
import static io.github.csihealth.reconcile.internal.replace.Steps.waiting;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementStep;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import io.github.csihealth.reconcile.internal.objects.ClaimFields;
import io.github.csihealth.reconcile.internal.replace.ClusterRequests.Failure;
import io.github.csihealth.reconcile.internal.replace.OldVolume.Stage;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Takes the next step in the replacement of one PVC's volume. The step follows from the PVC and
 * from the {@link OldVolume}, as the API server has them now. The PVC is always read before the PV,
 * so that a deletion is never seen without the record that announced it.
 *
 * <p>This class finds the stage. {@link Deletion}, {@link PodEviction} and {@link ClaimRecreation}
 * take the steps, in that order, and the {@link Deadline} limits each wait.
 */
public record Replacement(StepContext context) {

  /**
   * Orders the records of a PVC from the latest to the earliest. A PVC has several if its new
   * volumes have failed too.
   */
  private static final Comparator<OldVolume> LATEST_FIRST =
      Comparator.comparing((OldVolume volume) -> !volume.isInProgress())
          .thenComparing(
              volume -> volume.waitingSince().orElse(Instant.MIN), Comparator.reverseOrder());

  public ReplacementStep takeStep() {
    try {
      if (context.view().volumeNames().isEmpty()) {
        return beginIfSafe(context.decider().get());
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

  private ReplacementStep resume() {
    JsonNode claim = context.claim();
    List<OldVolume> existing =
        context.view().volumeNames().stream()
            .map(context.api()::volume)
            .filter(OldVolume::exists)
            .toList();
    Optional<OldVolume> unfinished =
        existing.stream()
            .filter(volume -> volume.isAbout(context.api().namespace(), context.claimName()))
            .filter(volume -> volume.stage() != Stage.NONE)
            .min(LATEST_FIRST);
    if (unfinished.isPresent()) {
      return proceedWithDeadline(claim, unfinished.get());
    }
    ReplacementStep step = beginIfSafe(context.decider().get());
    List<String> names = existing.stream().map(OldVolume::name).toList();
    for (OldVolume lastSeen : context.view().volumes()) {
      if (step.kind() == Kind.WAITING && !names.contains(lastSeen.name())) {
        return vanished(lastSeen, claim);
      }
    }
    return step;
  }

  private ReplacementStep vanished(OldVolume volume, JsonNode claim) {
    String message =
        "PV %s was deleted during its replacement, so the old data may be lost. Check the storage backend"
            .formatted(volume.name());
    if (claim.isMissingNode()) {
      message += ", and create the PVC again";
    } else if (volume.belongsTo(claim) && isTerminating(claim)) {
      message +=
          ", rescue what the PVC's pod can still read, and only then delete that pod, which can destroy the volume";
    }
    return new Deadline(context, volume).limit(Steps.about(claim, stalled(message, volume)));
  }

  private ReplacementStep beginIfSafe(Decision decision) {
    if (!decision.isSafe()) {
      return waiting(decision);
    }
    JsonNode claim = context.claim();
    String volumeName = ClaimFields.volumeName(claim);
    if (volumeName.isEmpty() || isTerminating(claim)) {
      return waiting(
          Decisions.soon(Reason.NO_CLAIM, "The PVC is missing, unbound or being deleted"));
    }
    OldVolume volume = context.api().volume(volumeName);
    if (volume.isInProgress()) {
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
    if (volume.belongsTo(claim) && !isTerminating(claim)) {
      return new Deletion(context, claim, volume).deleteIfStillSafe();
    }
    if (volume.isReserved() && !claim.isMissingNode()) {
      return recreation.goBack(claim);
    }
    if (volume.stage() == Stage.PENDING) {
      return context.abandon(
          Decisions.of(Reason.NO_CLAIM, "Someone else has deleted the PVC"), volume);
    }
    if (volume.belongsTo(claim)) {
      return new PodEviction(context, claim, volume).takeStep();
    }
    return claim.isMissingNode() ? recreation.recreate() : recreation.accept(claim);
  }
}

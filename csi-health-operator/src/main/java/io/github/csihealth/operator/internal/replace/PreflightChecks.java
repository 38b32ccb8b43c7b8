package io.github.csihealth.operator.internal.replace;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.internal.objects.ClaimFields;
import io.github.csihealth.operator.internal.objects.TemplateFields;
import io.github.csihealth.operator.internal.safety.Decisions;
import io.github.csihealth.operator.internal.safety.Owner;
import java.util.Map;
import java.util.Optional;

/**
 * Checks, before a PVC is deleted, for known reasons why the deletion could not finish or no usable
 * PVC could follow. The {@link Deadline} catches the rest.
 *
 * @param next the PVC that will follow; empty if it cannot be predicted
 */
record PreflightChecks(
    StepContext context,
    JsonNode claim,
    OldVolume volume,
    ClaimPods pods,
    Optional<NextClaim> next,
    OptionalReads reads) {

  /**
   * The finalizers that protect a PVC while it is copied, and the kind of each copy. A copy of a
   * failed volume never completes, so its finalizer is never removed.
   */
  private static final Map<String, String> COPIES_BY_FINALIZER =
      Map.of(
          "snapshot.storage.kubernetes.io/pvc-as-source-protection", "VolumeSnapshot",
          "provisioner.storage.kubernetes.io/cloning-protection", "clone");

  /** Prepares the checks by predicting the next PVC, which may send requests. */
  static PreflightChecks prepare(
      StepContext context, JsonNode claim, OldVolume volume, ClaimPods pods, OptionalReads reads) {
    return new PreflightChecks(
        context, claim, volume, pods, NextClaim.predict(claim, pods, context, reads), reads);
  }

  /** A sentence to append to a step: how the next PVC differs. Empty if no change is known. */
  String harmlessChanges() {
    return next.map(known -> ClaimFields.harmlessChanges(claim, known.json())).orElse("");
  }

  /** Runs the checks, and returns the first objection. */
  Optional<Decision> objection() {
    Optional<String> obstacle = objectionToUnfinishedCopy();
    // The other checks do not apply to an ephemeral volume. It is deleted with its pod, and the
    // next pod gets a PVC from the same template.
    if (obstacle.isEmpty() && !ClaimFields.isEphemeral(claim)) {
      obstacle = objectionToNodeName().or(() -> next.flatMap(this::objectionToNextClaim));
    }
    return obstacle.map(message -> Decisions.of(Reason.CANNOT_FINISH, message));
  }

  private Optional<String> objectionToUnfinishedCopy() {
    return ClaimFields.finalizers(claim).stream()
        .filter(COPIES_BY_FINALIZER::containsKey)
        .findFirst()
        .map(COPIES_BY_FINALIZER::get)
        .map(
            "An unfinished %1$s of the PVC would keep it Terminating. Wait until the %1$s is ready, or delete the %1$s, not this PVC"
                ::formatted);
  }

  /**
   * Objects if the workload creates its pods with a nodeName. The scheduler places no pod on a
   * Terminating PVC, but such a pod bypasses the scheduler.
   */
  private Optional<String> objectionToNodeName() {
    for (Owner owner : pods.owners()) {
      Optional<JsonNode> workload = reads.ifAllowed(() -> context.api().replicaSet(owner));
      if (workload.isPresent() && !TemplateFields.nodeName(workload.get()).isEmpty()) {
        return Optional.of(
            "%s %s creates its pods with a nodeName, so each next pod would keep the PVC Terminating. Use a nodeSelector instead"
                .formatted(owner.kind(), owner.name()));
      }
    }
    return Optional.empty();
  }

  private Optional<String> objectionToNextClaim(NextClaim nextClaim) {
    Optional<String> incompatibility = ClaimFields.incompatibility(claim, nextClaim.json());
    if (incompatibility.isPresent()) {
      return Optional.of(
          "%s would create the PVC with %s. %s"
              .formatted(nextClaim.creator(), incompatibility.get(), nextClaim.howToChange()));
    }
    if (nextClaim.isCreatedByReplacer() && context.api().isCreatingClaimsDenied()) {
      return Optional.of(
          "RBAC does not allow creating the next PVC. Allow create on persistentvolumeclaims in the namespace "
              + context.api().namespace());
    }
    return new VolumeSupply(nextClaim, claim, volume, context.api(), reads).objection();
  }
}

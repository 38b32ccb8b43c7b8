package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.objects.ObjectFields.elements;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.Owner;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Checks, before a PVC is deleted, that the deletion can finish and that an equivalent PVC can
 * follow. This class objects only to what is certain to fail; the {@link Deadline} catches the
 * rest.
 */
record Obstacles(
    StepContext context, JsonNode claim, OldVolume volume, ClaimPods pods, OptionalReads reads) {

  /**
   * The finalizers that protect a PVC while it is copied, and the kind of each copy. A copy of a
   * failed volume never completes, so its finalizer is never removed.
   */
  private static final Map<String, String> COPIES_BY_FINALIZER =
      Map.of(
          "snapshot.storage.kubernetes.io/pvc-as-source-protection", "VolumeSnapshot",
          "provisioner.storage.kubernetes.io/cloning-protection", "clone");

  private static final String LAST_APPLIED = "kubectl.kubernetes.io/last-applied-configuration";

  Optional<Decision> find() {
    Optional<String> obstacle = unfinishedCopy();
    // An ephemeral volume is deleted with its pod, and the next pod gets a PVC from the same
    // template.
    if (obstacle.isEmpty() && !ClaimFields.isEphemeral(claim)) {
      obstacle = successorWithNode().or(this::unequalSuccessor);
    }
    return obstacle.map(message -> Decisions.of(Reason.CANNOT_FINISH, message));
  }

  private Optional<String> unfinishedCopy() {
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
  private Optional<String> successorWithNode() {
    for (Owner owner : pods.owners()) {
      Optional<JsonNode> workload = reads.ifAllowed(() -> context.api().replicaSet(owner));
      if (workload.isPresent()
          && !workload.get().at("/spec/template/spec/nodeName").asText().isEmpty()) {
        return Optional.of(
            "%s %s creates its pods with a nodeName, so each next pod would keep the PVC Terminating. Use a nodeSelector instead"
                .formatted(owner.kind(), owner.name()));
      }
    }
    return Optional.empty();
  }

  private Optional<String> unequalSuccessor() {
    // A StatefulSet creates the PVC at once, before a replacer could.
    for (Owner owner : pods.owners()) {
      Optional<JsonNode> template = claimTemplateOf(owner);
      if (template.isPresent()) {
        return ClaimFields.difference(claim, template.get())
            .map(
                difference ->
                    "StatefulSet %s would create the PVC with %s. Delete the StatefulSet with --cascade=orphan, which keeps its pods and PVCs, and create it with the same replicas and a matching volumeClaimTemplate"
                        .formatted(owner.name(), difference));
      }
    }
    if (isHandPicked()
        && wouldLackAVolume()
        && !context.api().hasVolumeReservedFor(context.claimName())) {
      return Optional.of(
          "PV %s was chosen by hand, so a new PVC would get no volume, or an unrelated one. Create the next PV with a claimRef that has this PVC's namespace and name, and no uid"
              .formatted(volume.name()));
    }
    return Optional.empty();
  }

  private Optional<JsonNode> claimTemplateOf(Owner owner) {
    if (!owner.isStatefulSet()) {
      return Optional.empty();
    }
    return reads.ifAllowed(context.api()::statefulSets).orElse(List.of()).stream()
        .filter(set -> set.at("/metadata/uid").asText().equals(owner.uid()))
        .flatMap(set -> elements(set.at("/spec/volumeClaimTemplates")))
        .filter(template -> pods.isClaimOfTemplate(template.at("/metadata/name").asText()))
        .findFirst();
  }

  /** Whether a user paired the PVC with its PV, and no provisioner or pool supplied the PV. */
  private boolean isHandPicked() {
    if (volume.wasProvisioned()) {
      return false;
    }
    boolean namesItsVolume = !isBoundByController(claim);
    if (claim.at("/spec/storageClassName").asText("absent").isEmpty()) {
      return namesItsVolume || !isBoundByController(volume.json());
    }
    return namesItsVolume && claim.at("/metadata/annotations").has(ClaimCopy.BIND_COMPLETED);
  }

  private static boolean isBoundByController(JsonNode object) {
    return object.at("/metadata/annotations").has(ClaimCopy.BOUND_BY_CONTROLLER);
  }

  private boolean wouldLackAVolume() {
    if (context.options().recreatesClaims()) {
      return hasNoProvisioner();
    }
    // The owner may supply the next PV, unless it applies a manifest that names this one.
    JsonNode manifest =
        Response.parse(claim.at("/metadata/annotations").path(LAST_APPLIED).asText());
    return manifest.at("/spec/volumeName").asText().equals(volume.name());
  }

  private boolean hasNoProvisioner() {
    String storageClass = ClaimFields.storageClass(claim).orElse("");
    if (storageClass.isEmpty()) {
      return true;
    }
    return reads
        .ifAllowed(() -> context.api().storageClass(storageClass))
        .map(found -> found.path("provisioner").asText())
        .filter(Set.of("", "kubernetes.io/no-provisioner")::contains)
        .isPresent();
  }
}

package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.reconcile.internal.objects.ObjectFields.isTerminating;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.internal.objects.ClaimFields;
import io.github.csihealth.operator.internal.objects.VolumeFields;
import io.github.csihealth.operator.internal.replace.OldVolume.Stage;
import io.github.csihealth.operator.internal.safety.Decisions;
import java.util.Optional;

/** The other PVCs of the pods that a replacement evicts. */
record OtherClaims(ClusterRequests api, ClaimPods pods) {

  /**
   * Objects if another client has deleted one of the other PVCs. The data of that PVC can be
   * rescued only while its pod runs.
   */
  Optional<Decision> objectionToEvictions() {
    for (String name : pods.otherClaims()) {
      JsonNode other = api.claim(name);
      if (isTerminating(other) && !isDeletedByItsReplacement(other)) {
        return Optional.of(
            Decisions.of(
                Reason.NOT_REVERSIBLE,
                "Evicting the pod would finish the deletion of its PVC %s. Set the PV of that PVC to Retain, or its data is destroyed. Then delete the pod"
                    .formatted(name)));
      }
    }
    return Optional.empty();
  }

  private boolean isDeletedByItsReplacement(JsonNode claim) {
    OldVolume volume = oldVolumeOf(claim).orElse(null);
    return volume != null && volume.stage() == Stage.DELETING && volume.isRetained();
  }

  /**
   * Returns the name of another PVC that should be deleted before the pods are evicted: its
   * replacement has begun, or it has failed like this PVC and would pin the next pod to its node.
   */
  Optional<String> toBeReplacedWith(JsonNode failed) {
    for (String name : pods.otherClaims()) {
      if (pods.hasSamePods(name) && isToBeReplaced(api.claim(name), failed)) {
        return Optional.of(name);
      }
    }
    return Optional.empty();
  }

  /**
   * Objects if one of the other PVCs is inaccessible and local, and cannot be replaced. That PVC
   * would pin the next pod to the broken node.
   */
  Optional<Decision> objectionToPinning(StepContext context, OptionalReads reads) {
    for (String name : pods.otherClaims()) {
      JsonNode other = api.claim(name);
      if (other.isMissingNode()
          || isTerminating(other)
          || !Claim.fromTree(other).health().has(VolumeHealthStatusType.INACCESSIBLE)) {
        continue;
      }
      OldVolume volume = oldVolumeOf(other).orElse(null);
      if (volume == null || !isPinned(volume)) {
        continue;
      }
      // Run the preflight checks as if the other PVC were the one to replace.
      StepContext ofOther = context.forClaim(name);
      var checks = PreflightChecks.prepare(ofOther, other, volume, ofOther.listPods(), reads);
      Optional<Decision> obstacle = checks.objection();
      if (obstacle.isPresent()) {
        return Optional.of(
            Decisions.of(
                Reason.CANNOT_FINISH,
                "PVC %s of the same pod has failed too, and cannot be replaced. %s"
                    .formatted(name, obstacle.get().message())));
      }
    }
    return Optional.empty();
  }

  /** Whether the node affinity of the PV allows only one node. */
  private static boolean isPinned(OldVolume volume) {
    return VolumeFields.pinnedNode(volume.json()).isPresent();
  }

  private boolean isToBeReplaced(JsonNode other, JsonNode failed) {
    if (isTerminating(other) || ClaimFields.isEphemeral(other)) {
      return false;
    }
    OldVolume volume = oldVolumeOf(other).orElse(null);
    if (volume == null) {
      return false;
    }
    return volume.awaitsNewClaim() || (isPinned(volume) && shareAStatus(other, failed));
  }

  /** Whether both PVCs have a health condition with the same status. */
  private static boolean shareAStatus(JsonNode first, JsonNode second) {
    Claim secondClaim = Claim.fromTree(second);
    return Claim.fromTree(first).health().conditions().stream()
        .anyMatch(condition -> secondClaim.health().has(condition.status()));
  }

  /**
   * Reads the PV that the other PVC's own replacement replaces, or would replace. Returns empty if
   * that PVC is missing or unbound, or the PV is not bound to it.
   */
  private Optional<OldVolume> oldVolumeOf(JsonNode claim) {
    String name = ClaimFields.volumeName(claim);
    if (name.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(api.volume(name)).filter(volume -> volume.belongsTo(claim));
  }
}

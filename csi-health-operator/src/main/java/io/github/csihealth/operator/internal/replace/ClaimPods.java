package io.github.csihealth.operator.internal.replace;

import io.github.csihealth.operator.internal.safety.Owner;
import io.github.csihealth.operator.internal.safety.WorkloadPod;
import java.util.List;
import java.util.Optional;

/** The pods of a namespace, as they relate to one of its PVCs. */
record ClaimPods(String claim, List<WorkloadPod> all) {

  /** The pods that have the PVC among their volumes, including pods that have ended. */
  private List<WorkloadPod> podsReferencingClaim() {
    return all.stream().filter(pod -> pod.uses(claim)).toList();
  }

  /**
   * The pods that use a PVC and have not ended. If there are none, the disrupted replicas that used
   * it.
   */
  private List<WorkloadPod> activeUsersOf(String anyClaim) {
    return WorkloadPod.usersOf(anyClaim, all);
  }

  /** The pods that keep the PVC from being deleted. Unscheduled ones do not. */
  List<WorkloadPod> holders() {
    return podsReferencingClaim().stream().filter(pod -> !pod.pod().nodeName().isEmpty()).toList();
  }

  List<WorkloadPod> toEvict() {
    return holders().stream().filter(pod -> !pod.isTerminating()).toList();
  }

  /** The other PVCs that the evictions would release. */
  List<String> otherClaims() {
    return toEvict().stream()
        .flatMap(pod -> pod.claims().stream())
        .filter(other -> !other.equals(claim))
        .distinct()
        .toList();
  }

  boolean hasReadyPod(String anyClaim) {
    return all.stream().anyMatch(pod -> pod.isReady() && pod.uses(anyClaim));
  }

  /** Whether {@code anyClaim} is this PVC, or shares a pod with it. */
  boolean isOfSameReplica(String anyClaim) {
    return anyClaim.equals(claim)
        || podsReferencingClaim().stream().anyMatch(pod -> pod.uses(anyClaim));
  }

  /** Whether {@code otherClaim} is a different PVC that is used by exactly the same pods. */
  boolean hasSamePods(String otherClaim) {
    List<WorkloadPod> users = activeUsersOf(claim);
    return !otherClaim.equals(claim) && !users.isEmpty() && users.equals(activeUsersOf(otherClaim));
  }

  /** Whether the PVC is named {@code <template>-<pod>} for one of its pods, as in a StatefulSet. */
  boolean isClaimOfTemplate(String template) {
    return podsReferencingClaim().stream()
        .anyMatch(pod -> claim.equals(template + "-" + pod.name()));
  }

  List<Owner> owners() {
    return activeUsersOf(claim).stream().map(WorkloadPod::owner).distinct().toList();
  }

  /** The kind and name of the owner of the PVC's pods; empty unless there is exactly one. */
  Optional<String> workload() {
    List<Owner> owners = owners();
    if (owners.size() != 1 || owners.get(0).kind().isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(owners.get(0).kind() + "/" + owners.get(0).name());
  }
}

package io.github.csihealth.reconcile.internal.replace;

import io.github.csihealth.reconcile.internal.safety.Owner;
import io.github.csihealth.reconcile.internal.safety.WorkloadPod;
import java.util.List;

/** The pods of a namespace, as they relate to one of its PVCs. */
record ClaimPods(String claim, List<WorkloadPod> all) {

  private List<WorkloadPod> users() {
    return all.stream().filter(pod -> pod.uses(claim)).toList();
  }

  /** The pods that keep the PVC from being deleted. Unscheduled ones do not. */
  List<WorkloadPod> holders() {
    return users().stream().filter(pod -> !pod.pod().nodeName().isEmpty()).toList();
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

  boolean isOfSameReplica(String anyClaim) {
    return anyClaim.equals(claim) || users().stream().anyMatch(pod -> pod.uses(anyClaim));
  }

  /** Whether {@code otherClaim} is a different PVC that is used by exactly the same pods. */
  boolean hasSamePods(String otherClaim) {
    List<WorkloadPod> users = WorkloadPod.usersOf(claim, all);
    return !otherClaim.equals(claim)
        && !users.isEmpty()
        && users.equals(WorkloadPod.usersOf(otherClaim, all));
  }

  /** Whether the PVC has the name that a StatefulSet gives to this template's PVC of its pod. */
  boolean isClaimOfTemplate(String template) {
    return users().stream().anyMatch(pod -> claim.equals(template + "-" + pod.name()));
  }

  List<Owner> owners() {
    return WorkloadPod.usersOf(claim, all).stream().map(WorkloadPod::owner).distinct().toList();
  }

  /** The kind and name of the owner of the PVC's pods; empty unless there is exactly one. */
  String workload() {
    List<Owner> owners = owners();
    if (owners.size() != 1 || owners.get(0).kind().isEmpty()) {
      return "";
    }
    return owners.get(0).kind() + "/" + owners.get(0).name();
  }
}

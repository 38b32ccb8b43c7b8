package io.github.csihealth.operator.internal.safety;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The workload that uses a PVC.
 *
 * @param objection why the workload is unknown, stopped or incomplete; empty if it is running
 * @param otherReplicas the pods that have their own PVC for the same purpose
 * @param volumes the names under which the pods mount those PVCs
 */
public record Workload(
    Optional<Decision> objection, List<WorkloadPod> otherReplicas, Set<String> volumes) {

  /**
   * The PVC to find the workload of.
   *
   * @param unhealthySince when the PVC became unhealthy; empty if that is not known. A pod that was
   *     created later may be rescuing its data
   */
  public record FailedClaim(String name, Owner owner, Optional<Instant> unhealthySince) {
    private boolean failedBefore(Instant time) {
      return unhealthySince.isPresent() && unhealthySince.get().isBefore(time);
    }
  }

  /**
   * Finds the workload of a PVC among the objects of its namespace.
   *
   * @param allClaims the names of all PVCs
   * @param replicaOwners the kinds, besides StatefulSet, whose pods are replicas of each other;
   *     empty if the caller has named none
   */
  public static Workload find(
      FailedClaim claim,
      List<WorkloadPod> allPods,
      List<JsonNode> statefulSets,
      List<String> allClaims,
      Optional<Predicate<String>> replicaOwners) {
    List<WorkloadPod> pods =
        allPods.stream().filter(pod -> isPartOfAWorkload(pod, allPods)).toList();
    List<WorkloadPod> users = WorkloadPod.usersOf(claim.name, pods);
    if (users.isEmpty()) {
      return blocked(
          Reason.WORKLOAD_STOPPED,
          "No pod uses the PVC, so its workload may be stopped. Start it to proceed");
    }
    WorkloadPod user = users.get(0);
    Owner owner = user.owner();
    if (users.stream().anyMatch(other -> !other.owner().equals(owner))) {
      return blocked(
          Reason.UNKNOWN_WORKLOAD,
          "Pods of different owners use the PVC. Delete the pods that are not part of its workload. "
              + DataLossWarnings.DELETING_A_POD);
    }
    List<StatefulSet> sets = statefulSets.stream().map(StatefulSet::read).toList();
    for (StatefulSet set : sets) {
      if (set.isOwnerOf(user)) {
        return ofStatefulSet(set, users, pods, claim.name, allClaims);
      }
    }
    for (StatefulSet set : sets) {
      if (set.mayHaveCreated(claim.name)) {
        return blocked(
            Reason.UNKNOWN_WORKLOAD,
            "The PVC belongs to StatefulSet %s, but pod %s, which uses it, does not. Delete that pod when it is done. %s"
                .formatted(set.name(), user.name(), DataLossWarnings.DELETING_A_POD));
      }
    }
    return ofOtherOwner(users, pods, claim, replicaOwners);
  }

  /**
   * Whether a pod that uses the PVC is Ready, and has other replicas, of which none is Ready.
   *
   * @param statefulSets lists the StatefulSets. It is called only if no other replica has a pod
   */
  public static boolean isLastReadyReplica(
      WorkloadPod user,
      String claim,
      List<WorkloadPod> pods,
      Supplier<List<JsonNode>> statefulSets) {
    if (!user.isReady() || !user.owner().mayHaveReplicas()) {
      return false;
    }
    List<WorkloadPod> siblings =
        pods.stream()
            .filter(pod -> pod.owner().equals(user.owner()) && isPartOfAWorkload(pod, pods))
            .toList();
    List<WorkloadPod> others = running(user, siblings, claim).otherReplicas();
    if (!others.isEmpty()) {
      return others.stream().noneMatch(WorkloadPod::isReady);
    }
    return user.owner().isStatefulSet()
        && statefulSets.get().stream()
            .map(StatefulSet::read)
            .anyMatch(
                set -> set.isOwnerOf(user) && set.mayHaveCreated(claim) && set.replicas() > 1);
  }

  /** Finds the workload of a PVC that belongs to no existing StatefulSet. */
  private static Workload ofOtherOwner(
      List<WorkloadPod> users,
      List<WorkloadPod> pods,
      FailedClaim claim,
      Optional<Predicate<String>> replicaOwners) {
    WorkloadPod user = users.get(0);
    Owner owner = user.owner();
    if (user.isOrphanOfStatefulSet()) {
      return blocked(
          Reason.UNKNOWN_WORKLOAD,
          "Pod %s has lost its StatefulSet, so its replicas are not known. Create the StatefulSet again, with the same replicas"
              .formatted(user.name()));
    }
    boolean isStatefulSetGone = owner.isStatefulSet();
    boolean areAllStopping =
        users.stream().allMatch(pod -> pod.isTerminating() && !pod.isDisruptedReplica());
    if (isStatefulSetGone || areAllStopping) {
      return blocked(
          Reason.WORKLOAD_STOPPED,
          "The pods that use the PVC are being deleted. Waiting for a new pod");
    }
    // A Job or a bare pod is either the workload, or was started to rescue the data. It cannot be
    // the workload if the caller has named the kinds that own the workload's pods.
    boolean areWorkloadKindsNamed = replicaOwners.isPresent();
    if (owner.isOneOff() && (areWorkloadKindsNamed || mayBeRescuing(users, claim))) {
      return blocked(
          Reason.UNKNOWN_WORKLOAD,
          "Pod %s uses the PVC, but may be rescuing its data. Delete the pod when it is done, and start the workload. %s"
              .formatted(user.name(), DataLossWarnings.DELETING_A_POD));
    }
    if (areWorkloadKindsNamed && replicaOwners.get().test(owner.kind())) {
      List<WorkloadPod> siblings = pods.stream().filter(pod -> pod.owner().equals(owner)).toList();
      return running(user, siblings, claim.name);
    }
    if (owner.mayHaveReplicas()) {
      return blocked(
          Reason.UNKNOWN_WORKLOAD,
          "It is not known whether the pods of the custom kind %s are replicas of each other. If they are, set ReplacementPolicy.withReplicaOwners"
              .formatted(owner.kind()));
    }
    return running(user, /* siblings= */ List.of(), claim.name);
  }

  /**
   * Whether a pod counts toward its workload. An evicted pod counts as a replica that is down,
   * until a new pod of its owner uses its PVCs.
   */
  private static boolean isPartOfAWorkload(WorkloadPod pod, List<WorkloadPod> all) {
    if (!pod.hasEnded()) {
      return true;
    }
    return pod.isDisruptedReplica()
        && all.stream()
            .filter(other -> !other.hasEnded() && other.owner().equals(pod.owner()))
            .noneMatch(other -> other.claims().containsAll(pod.claims()));
  }

  /**
   * Whether the pods may have been started to rescue the PVC's data: the PVC belongs to something
   * else, or a pod is newer than the failure.
   */
  private static boolean mayBeRescuing(List<WorkloadPod> users, FailedClaim claim) {
    WorkloadPod user = users.get(0);
    String ownerUid = claim.owner.uid();
    boolean hasAnotherOwner =
        !ownerUid.isEmpty()
            && !ownerUid.equals(user.pod().uid())
            && !ownerUid.equals(user.owner().uid());
    return hasAnotherOwner || users.stream().anyMatch(pod -> claim.failedBefore(pod.created()));
  }

  private static Workload ofStatefulSet(
      StatefulSet set,
      List<WorkloadPod> users,
      List<WorkloadPod> pods,
      String claim,
      List<String> allClaims) {
    if (!users.stream().allMatch(set::wants)) {
      return blocked(
          Reason.WORKLOAD_STOPPED,
          "StatefulSet %s is stopping a pod that uses the PVC. Scale it up to proceed"
              .formatted(set.name()));
    }
    List<WorkloadPod> replicas = pods.stream().filter(set::wants).toList();
    WorkloadPod user = users.get(0);
    if (replicas.size() >= set.replicas()) {
      return running(user, replicas, claim);
    }
    if (!set.isOrdered() || user.isReady()) {
      return blocked(
          Reason.REPLICA_UNAVAILABLE,
          "StatefulSet %s lacks the pod of a replica. Waiting for all its pods"
              .formatted(set.name()));
    }
    // With OrderedReady, new replicas start only once this pod is Ready. Waiting for them would
    // block the replacement forever.
    if (set.isScalingUp(replicas, allClaims)) {
      return running(user, replicas, claim);
    }
    return blocked(
        Reason.REPLICA_UNAVAILABLE,
        "StatefulSet %s lacks the pod of a replica. With OrderedReady, it creates none after the unready pod %s. %s"
            .formatted(set.name(), user.name(), adviceOnMissingPod(set, replicas, user)));
  }

  /**
   * Says how to unblock an ordered StatefulSet that lacks a pod. It suggests scaling down only if
   * that keeps this pod and a Ready replica, because otherwise the failed volume would be the only
   * copy.
   */
  private static String adviceOnMissingPod(
      StatefulSet set, List<WorkloadPod> replicas, WorkloadPod user) {
    List<WorkloadPod> remaining = set.podsBeforeFirstMissing(replicas);
    if (remaining.contains(user) && remaining.stream().anyMatch(WorkloadPod::isReady)) {
      return "If that is the cause, scale it down to proceed, but keep %s replicas. %s"
          .formatted(remaining.size(), DataLossWarnings.SCALING_DOWN);
    }
    return "If that is the cause, delete the StatefulSet with --cascade=orphan, which keeps its pods and PVCs, and create it with the same replicas and podManagementPolicy: Parallel";
  }

  /**
   * Returns a workload whose replicas are the siblings with another PVC under the same name in
   * {@code spec.volumes}.
   */
  private static Workload running(WorkloadPod user, List<WorkloadPod> siblings, String claim) {
    Set<String> volumes = user.volumesOf(claim);
    return new Workload(
        Optional.empty(),
        siblings.stream().filter(pod -> !pod.uses(claim) && pod.hasClaimIn(volumes)).toList(),
        volumes);
  }

  private static Workload blocked(Reason reason, String message) {
    return new Workload(Optional.of(Decisions.of(reason, message)), List.of(), Set.of());
  }
}

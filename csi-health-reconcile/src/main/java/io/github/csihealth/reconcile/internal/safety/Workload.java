package io.github.csihealth.reconcile.internal.safety;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The workload behind a PVC.
 *
 * @param objection why it is not understood, or not running
 * @param otherReplicas the pods that have their own PVC for the same purpose
 * @param volumes the names under which the pods mount those PVCs
 */
public record Workload(
    Optional<Decision> objection, List<WorkloadPod> otherReplicas, Set<String> volumes) {

  /** No owner, and those whose pods do not replicate each other's data. */
  private static final Set<String> WITHOUT_REPLICAS =
      Set.of("", "ReplicaSet", "ReplicationController", "DaemonSet", "Job");

  /** The owners of pods that an administrator starts to rescue or copy data. */
  private static final Set<String> ONE_OFF = Set.of("", "Job");

  /**
   * Finds it among the objects of the PVC's namespace.
   *
   * @param replicaOwners the kinds, besides StatefulSet, whose pods are replicas of each other;
   *     empty if the caller has named none
   */
  public static Workload of(
      String claim,
      Owner claimOwner,
      List<WorkloadPod> pods,
      List<JsonNode> statefulSets,
      Optional<Predicate<String>> replicaOwners) {
    List<WorkloadPod> users = pods.stream().filter(pod -> pod.uses(claim)).toList();
    if (users.isEmpty()) {
      return blocked(
          Reason.WORKLOAD_STOPPED, "No pod uses the PVC, so its workload may be stopped");
    }
    WorkloadPod user = users.get(0);
    if (users.stream().anyMatch(other -> !other.owner().equals(user.owner()))) {
      return blocked(Reason.UNKNOWN_WORKLOAD, "Pods of different owners use the PVC");
    }
    List<StatefulSet> sets = statefulSets.stream().map(StatefulSet::read).toList();
    for (StatefulSet set : sets) {
      if (set.isOwnerOf(user)) {
        return ofStatefulSet(set, users, pods, claim);
      }
    }
    for (StatefulSet set : sets) {
      if (set.mayHaveCreated(claim)) {
        return blocked(
            Reason.UNKNOWN_WORKLOAD,
            "The PVC belongs to StatefulSet %s, but pod %s, which uses it, does not"
                .formatted(set.name(), user.pod().name()));
      }
    }
    String kind = user.owner().kind();
    if (kind.equals("StatefulSet") || users.stream().allMatch(WorkloadPod::isTerminating)) {
      return blocked(Reason.WORKLOAD_STOPPED, "The pods that use the PVC are being deleted");
    }
    if (!kind.isEmpty() && replicaOwners.filter(kinds -> kinds.test(kind)).isPresent()) {
      return running(
          user, pods.stream().filter(pod -> pod.owner().equals(user.owner())).toList(), claim);
    }
    boolean mayHaveOtherWorkload =
        replicaOwners.isPresent()
            || !List.of("", user.pod().uid(), user.owner().uid()).contains(claimOwner.uid());
    if (mayHaveOtherWorkload && ONE_OFF.contains(kind)) {
      return blocked(
          Reason.UNKNOWN_WORKLOAD,
          "Pod %s uses the PVC, but may not be part of its workload".formatted(user.pod().name()));
    }
    return WITHOUT_REPLICAS.contains(kind)
        ? running(user, List.of(), claim)
        : blocked(
            Reason.UNKNOWN_WORKLOAD,
            "It is not known whether the pods of a %s are replicas of each other".formatted(kind));
  }

  private static Workload ofStatefulSet(
      StatefulSet set, List<WorkloadPod> users, List<WorkloadPod> pods, String claim) {
    if (!users.stream().allMatch(set::wants)) {
      return blocked(
          Reason.WORKLOAD_STOPPED,
          "StatefulSet " + set.name() + " is stopping a pod that uses the PVC");
    }
    List<WorkloadPod> replicas = pods.stream().filter(set::wants).toList();
    return replicas.size() < set.replicas()
        ? blocked(
            Reason.REPLICA_UNAVAILABLE, "StatefulSet " + set.name() + " lacks the pod of a replica")
        : running(users.get(0), replicas, claim);
  }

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

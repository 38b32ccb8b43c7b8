package io.github.csihealth.reconcile;

import com.google.common.collect.ImmutableList;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import java.util.List;

/**
 * What a workload has left if one replica loses its volume. Check it before the first irreversible
 * step: the deletion of a PVC cannot be undone when the eviction of its pod is rejected later.
 *
 * <p>It cannot know whether you passed all replicas, whether their health is fresh, or what their
 * nodes report. {@code HealthWatcher.mayReplace} in {@code csi-health-runtime} finds that out, and
 * then applies this check.
 *
 * @param otherReplicas the replicas of the workload that do not use the PVC
 * @param budgets the PodDisruptionBudgets that select a pod that uses the PVC
 */
public record Disruption(List<Replica> otherReplicas, List<Budget> budgets) {

  /**
   * Another replica of the workload.
   *
   * @param claims the PVCs that it uses. Without any, it has no copy of the data
   */
  public record Replica(String name, boolean isReady, List<Claim> claims) {
    public Replica {
      claims = ImmutableList.copyOf(claims);
    }

    private boolean hasWorkingVolumes() {
      return !claims.isEmpty() && claims.stream().allMatch(Replica::works);
    }

    /** csi-addons reports no severity, so any of its conditions may mean a failure. */
    private static boolean works(Claim claim) {
      return claim.isBound()
          && claim.nodeHealth().values().stream().allMatch(VolumeHealthStatus::isHealthy)
          && claim.health().conditions().stream()
              .allMatch(condition -> condition.status() == VolumeHealthStatusType.DEGRADED);
    }
  }

  /**
   * The status of a PodDisruptionBudget.
   *
   * @param readyPodsToEvict how many Ready pods that it selects use the PVC. They count together,
   *     because none can come back until all have released the PVC
   */
  public record Budget(
      String name,
      int currentHealthy,
      int desiredHealthy,
      int disruptionsAllowed,
      int readyPodsToEvict) {

    private boolean allowsEviction() {
      return readyPodsToEvict <= Math.min(disruptionsAllowed, currentHealthy - desiredHealthy);
    }
  }

  public Disruption {
    otherReplicas = ImmutableList.copyOf(otherReplicas);
    budgets = ImmutableList.copyOf(budgets);
  }

  /**
   * Safe if every budget still holds afterwards, all other replicas are Ready, and at least one of
   * them has working volumes to resync from. A workload without other replicas needs only its
   * budgets.
   */
  public Decision check() {
    for (Budget budget : budgets) {
      if (!budget.allowsEviction()) {
        return Decisions.of(
            Reason.DISRUPTION_BUDGET,
            "PodDisruptionBudget %s does not allow the disruption: %s pods healthy, %s required"
                .formatted(budget.name, budget.currentHealthy, budget.desiredHealthy));
      }
    }
    for (Replica replica : otherReplicas) {
      if (!replica.isReady) {
        return Decisions.of(
            Reason.REPLICA_UNAVAILABLE, "Replica " + replica.name + " is not Ready");
      }
    }
    return otherReplicas.isEmpty() || otherReplicas.stream().anyMatch(Replica::hasWorkingVolumes)
        ? Decisions.of(Reason.SAFE, "The workload tolerates the disruption")
        : Decisions.of(Reason.REPLICA_UNAVAILABLE, "No other replica has a working volume");
  }
}

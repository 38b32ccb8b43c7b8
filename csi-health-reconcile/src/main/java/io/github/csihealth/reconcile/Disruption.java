package io.github.csihealth.reconcile;

import static com.google.common.base.Strings.nullToEmpty;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.ImmutableList;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.Usability;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The replicas and PodDisruptionBudgets of a workload, for a simple check of whether it tolerates
 * the loss of one PersistentVolumeClaim (PVC). Such a check must come before the first irreversible
 * step, because the deletion of a PVC cannot be undone if the eviction of its pod is rejected
 * later.
 *
 * @param otherReplicas the replicas of the workload that do not use the PVC
 * @param budgets the PodDisruptionBudgets that select a pod that uses the PVC
 * @deprecated Its check does not suffice for deleting a PVC. It cannot know whether you passed all
 *     replicas, whether their health is fresh, or what their pods and CSINodes report. Use {@code
 *     HealthWatcher.mayReplace} in {@code csi-health-runtime}, or {@link
 *     ClusterView#checkReplacement}.
 */
@Deprecated
public record Disruption(List<Replica> otherReplicas, List<Budget> budgets) {

  /**
   * A replica of the workload that does not use the failed PVC.
   *
   * @param name the name of its pod, for the decision's message
   * @param isReady whether its pod is Ready
   * @param claims the PVCs that it uses. Without any, it has no copy of the data
   */
  public record Replica(String name, boolean isReady, List<Claim> claims) {
    /** Creates a replica. A null string becomes empty. */
    public Replica(@Nullable String name, boolean isReady, List<Claim> claims) {
      this.name = nullToEmpty(name);
      this.isReady = isReady;
      this.claims = ImmutableList.copyOf(requireNonNull(claims, "claims"));
    }

    private boolean hasWorkingVolumes() {
      return !claims.isEmpty() && claims.stream().allMatch(Replica::works);
    }

    /**
     * Whether the PVC is bound and usable. csi-addons reports no severity, so any of its conditions
     * may mean a failure.
     */
    private static boolean works(Claim claim) {
      return claim.isBound()
          && claim.nodeHealth().values().stream().allMatch(VolumeHealthStatus::isHealthy)
          && Usability.isUsable(claim.health().conditions());
    }
  }

  /**
   * The status of a PodDisruptionBudget. {@code currentHealthy}, {@code desiredHealthy} and {@code
   * disruptionsAllowed} are the fields of that name in its {@code status}.
   *
   * @param readyPodsToEvict how many of the Ready pods that it selects use the PVC. They count
   *     together, because none can come back until all have released the PVC
   */
  public record Budget(
      String name,
      int currentHealthy,
      int desiredHealthy,
      int disruptionsAllowed,
      int readyPodsToEvict) {

    /** Creates a budget. A null string becomes empty. */
    public Budget(
        @Nullable String name,
        int currentHealthy,
        int desiredHealthy,
        int disruptionsAllowed,
        int readyPodsToEvict) {
      this.name = nullToEmpty(name);
      this.currentHealthy = currentHealthy;
      this.desiredHealthy = desiredHealthy;
      this.disruptionsAllowed = disruptionsAllowed;
      this.readyPodsToEvict = readyPodsToEvict;
    }

    /**
     * Whether the budget allows a disruption for each Ready pod, and keeps its desired healthy pods
     * afterwards. So a budget that already lacks healthy pods blocks even an unready pod.
     */
    private boolean allowsEviction() {
      return readyPodsToEvict <= Math.min(disruptionsAllowed, currentHealthy - desiredHealthy);
    }
  }

  public Disruption {
    requireNonNull(otherReplicas, "otherReplicas");
    requireNonNull(budgets, "budgets");
    otherReplicas = ImmutableList.copyOf(otherReplicas);
    budgets = ImmutableList.copyOf(budgets);
  }

  /**
   * Returns a decision that is safe if every budget allows the eviction, all other replicas are
   * Ready, and at least one of them has working volumes to resync from. For a workload without
   * other replicas, only the budgets are checked, so the result can be safe for the only copy of
   * the data.
   *
   * @deprecated It trusts that the replicas are complete and that their health is fresh, and can
   *     allow the deletion of the only copy. Use {@code HealthWatcher.mayReplace} in {@code
   *     csi-health-runtime}, or {@link ClusterView#checkReplacement}.
   */
  @Deprecated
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
    if (otherReplicas.isEmpty() || otherReplicas.stream().anyMatch(Replica::hasWorkingVolumes)) {
      return Decisions.of(Reason.SAFE, "The workload tolerates the disruption");
    }
    return Decisions.of(Reason.REPLICA_UNAVAILABLE, "No other replica has a working volume");
  }
}

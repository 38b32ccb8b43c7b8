package io.github.csihealth.testkit.cluster;

import io.github.csihealth.model.Claim;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Prints a warning if a PVC loses the unhealthy status that a {@link ClusterHistory} gave it,
 * because the property may then test nothing. It warns at most once per history.
 */
final class ErasureWarning {

  private final Set<String> unhealthyClaimUids = new HashSet<>();
  private boolean hasWarned;

  /** Records a PVC whose health the history has just set. */
  void remember(Claim claim) {
    if (claim.health().isHealthy()) {
      unhealthyClaimUids.remove(claim.uid());
    } else {
      unhealthyClaimUids.add(claim.uid());
    }
  }

  void warnIfErased(List<Claim> claims) {
    for (Claim claim : claims) {
      boolean isErased = unhealthyClaimUids.contains(claim.uid()) && claim.health().isHealthy();
      if (isErased && !hasWarned) {
        hasWarned = true;
        System.err.printf(
            "WARNING: the fault that the ClusterHistory gave PVC %s/%s was erased, probably by another health monitor, so the property may test nothing. Instead of your own FakeCluster.monitor(), call LiveCluster.startMonitor() in ClusterHistory.after.%n",
            claim.namespace(), claim.name());
      }
    }
  }
}

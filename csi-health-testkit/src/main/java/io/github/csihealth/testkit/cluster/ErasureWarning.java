package io.github.csihealth.testkit.cluster;

import io.github.csihealth.model.Claim;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** Warns, once in a history, if its faults disappear, because a property then tests nothing. */
final class ErasureWarning {

  private final Set<String> faultyUids = new HashSet<>();
  private boolean hasWarned;

  /** Records a PVC whose health the history has just set. */
  void remember(Claim claim) {
    if (claim.health().isHealthy()) {
      faultyUids.remove(claim.uid());
    } else {
      faultyUids.add(claim.uid());
    }
  }

  void check(List<Claim> claims) {
    for (Claim claim : claims) {
      if (!hasWarned && faultyUids.contains(claim.uid()) && claim.health().isHealthy()) {
        hasWarned = true;
        System.err.printf(
            "WARNING: the fault that the ClusterHistory gave PVC %s/%s was erased, probably by another health monitor, so the property may test nothing. Instead of your own FakeCluster.monitor(), call LiveCluster.startMonitor() in ClusterHistory.after.%n",
            claim.namespace(), claim.name());
      }
    }
  }
}

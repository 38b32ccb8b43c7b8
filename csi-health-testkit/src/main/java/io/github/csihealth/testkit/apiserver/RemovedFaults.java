package io.github.csihealth.testkit.apiserver;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers the faults that PVCs had before another writer removed them. A real monitor restores
 * such a fault with its transition time. The {@link FakeMonitor} has a new controller in each poll,
 * so it first shows that controller the PVC as it was before the removal.
 */
final class RemovedFaults {
  /** The last copy of each PVC that had a fault, by UID, until its volume recovers. */
  private final Map<String, Claim> lastWithFault = new HashMap<>();

  /**
   * Records the current copy of a PVC.
   *
   * @param response what the driver reports for the PVC's volume; empty if its health RPC fails
   */
  void record(Claim claim, Optional<VolumeHealthReport> response) {
    if (claim.health().state() == HealthState.UNHEALTHY) {
      lastWithFault.put(claim.uid(), claim);
    } else if (response.isPresent() && response.get().isHealthy()) {
      lastWithFault.remove(claim.uid());
    }
  }

  /** Returns the copy from before the PVC's fault was removed, or else this recorded copy. */
  Claim beforeRemoval(Claim claim) {
    return lastWithFault.getOrDefault(claim.uid(), claim);
  }

  void forgetAll() {
    lastWithFault.clear();
  }
}

package io.github.csihealth.reconcile.internal.heartbeat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.PersistentVolume;
import java.time.Instant;
import java.util.Collection;
import java.util.HashSet;
import java.util.Set;

/**
 * What a set of heartbeats says about the stored health of one PVC. The public enum {@code
 * Freshness} has the same constants, and documents them. It calls this class, so this class cannot
 * return it without a cycle.
 */
public enum HeartbeatVerdict {
  FRESH,
  STALE,
  NO_HEARTBEAT;

  /** Returns the verdict of the heartbeats in the trusted namespaces. */
  public static HeartbeatVerdict of(
      Claim claim,
      PersistentVolume volume,
      Collection<HeartbeatLease> heartbeats,
      Set<String> trustedNamespaces,
      Instant now) {
    var namespacesWithHeartbeat = new HashSet<String>();
    var namespacesThatConfirm = new HashSet<String>();
    for (HeartbeatLease heartbeat : heartbeats) {
      if (heartbeat.driver().equals(volume.driver()) && !heartbeat.isIgnored(trustedNamespaces)) {
        namespacesWithHeartbeat.add(heartbeat.namespace());
        if (volume.isBoundTo(claim) && heartbeat.vouchesFor(claim, now)) {
          namespacesThatConfirm.add(heartbeat.namespace());
        }
      }
    }
    if (namespacesWithHeartbeat.isEmpty() || claim.place() == HealthPlace.VSPHERE) {
      return NO_HEARTBEAT;
    }
    if (trustedNamespaces.isEmpty()) {
      // Any of these heartbeats may be forged. So none can make the PVC fresh, and one that
      // confirms it cannot outweigh a namespace that does not.
      return namespacesThatConfirm.containsAll(namespacesWithHeartbeat) ? NO_HEARTBEAT : STALE;
    }
    return namespacesThatConfirm.isEmpty() ? STALE : FRESH;
  }
}

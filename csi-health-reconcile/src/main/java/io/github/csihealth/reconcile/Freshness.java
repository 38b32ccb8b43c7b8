package io.github.csihealth.reconcile;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.PersistentVolume;
import java.time.Instant;
import java.util.Collection;
import java.util.HashMap;
import java.util.Set;

/**
 * Whether a running controller still vouches for the {@link Claim#health} of a PVC. Stored health
 * alone does not show that: it stays unchanged when its controller dies.
 *
 * <p>Read the {@link Heartbeat}s first and the PVC afterwards. A heartbeat does not detect an
 * outdated copy of the PVC.
 */
public enum Freshness {
  /** The last poll checked the volume, and the PVC stores the result. */
  FRESH,

  /**
   * The controller has stopped, does not monitor the PVC, has not seen its last change, or its poll
   * or write is failing or pending. Do not act on the health.
   */
  STALE,

  /** No trusted heartbeat exists for the driver. The health may be of any age. */
  NO_HEARTBEAT;

  /**
   * Checks a PVC against the heartbeats in namespaces that you trust.
   *
   * @param trustedNamespaces where the controllers run. Other heartbeats are ignored, because
   *     tenants can create Leases in their own namespaces. If the set is empty, any namespace can
   *     make the result {@link #STALE}, and none can make it {@link #FRESH}
   */
  public static Freshness of(
      Claim claim,
      PersistentVolume volume,
      Collection<Heartbeat> heartbeats,
      Set<String> trustedNamespaces,
      Instant now) {
    var vouchesByNamespace = new HashMap<String, Boolean>();
    for (Heartbeat heartbeat : heartbeats) {
      if (heartbeat.driver().equals(volume.driver())
          && (trustedNamespaces.isEmpty() || trustedNamespaces.contains(heartbeat.namespace()))) {
        vouchesByNamespace.merge(
            heartbeat.namespace(),
            volume.isBoundTo(claim) && heartbeat.vouchesFor(claim, now),
            Boolean::logicalOr);
      }
    }
    if (vouchesByNamespace.isEmpty() || claim.place() == HealthPlace.VSPHERE) {
      return NO_HEARTBEAT;
    }
    if (trustedNamespaces.isEmpty()) {
      return vouchesByNamespace.containsValue(false) ? STALE : NO_HEARTBEAT;
    }
    return vouchesByNamespace.containsValue(true) ? FRESH : STALE;
  }
}

package io.github.csihealth.reconcile;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatLease;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatVerdict;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Set;

/**
 * Whether a running controller still keeps the {@link Claim#health} of a PersistentVolumeClaim
 * (PVC) up to date. Stored health alone does not show that, because it stays unchanged when its
 * controller dies.
 *
 * <p>{@code HealthWatcher} in {@code csi-health-operator} checks this for you. To check it
 * yourself, list the {@link Heartbeat}s first and get the PVC afterwards, both from the API server,
 * and pass them to {@link #of}. The order matters, because a heartbeat cannot detect an outdated
 * copy of the PVC.
 */
@CheckReturnValue
@SuppressWarnings("exports") // Users need not have the annotation.
public enum Freshness {
  /** The controller's last poll checked the volume, and the PVC stores the result. */
  FRESH,

  /**
   * The stored health may be outdated, so do not act on it. The controller has stopped, does not
   * monitor the PVC, or has not observed its last change, or a poll or write is failing or pending.
   * Any change makes a PVC stale for a few seconds, so check again.
   */
  STALE,

  /**
   * No trusted heartbeat exists for the driver, or the health comes from the vSphere annotation,
   * which no heartbeat covers. The health may be of any age.
   */
  NO_HEARTBEAT;

  /**
   * Returns the freshness of a PVC's health according to the heartbeats in the namespaces that you
   * trust.
   *
   * @param claim the PVC, read after the heartbeats
   * @param volume the PersistentVolume that the PVC is bound to
   * @param trustedNamespaces the namespaces in which the controllers run. Other heartbeats are
   *     ignored, because tenants can create Leases in their own namespaces. If the set is empty,
   *     any namespace can make the result {@link #STALE}, and none can make it {@link #FRESH}
   */
  public static Freshness of(
      Claim claim,
      PersistentVolume volume,
      Collection<Heartbeat> heartbeats,
      Set<String> trustedNamespaces,
      Instant now) {
    requireNonNull(claim, "claim");
    requireNonNull(volume, "volume");
    requireNonNull(heartbeats, "heartbeats");
    requireNonNull(trustedNamespaces, "trustedNamespaces");
    requireNonNull(now, "now");
    List<HeartbeatLease> leases = heartbeats.stream().map(Heartbeat::lease).toList();
    return switch (HeartbeatVerdict.of(claim, volume, leases, trustedNamespaces, now)) {
      case FRESH -> FRESH;
      case STALE -> STALE;
      case NO_HEARTBEAT -> NO_HEARTBEAT;
    };
  }
}

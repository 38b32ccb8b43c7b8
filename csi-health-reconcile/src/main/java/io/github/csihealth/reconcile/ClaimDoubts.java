package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.ObservedClaims.key;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Decides whether a PVC on which nothing is reported counts as healthy, or as unknown. */
final class ClaimDoubts {

  /** Any change of a PVC, or of the monitor's leader, makes health stale for a shorter time. */
  private static final Duration STALE_GRACE = Duration.ofSeconds(30);

  private static final VolumeHealthCondition STALE =
      unknown("HealthStale", "the health monitor does not vouch for the PVC");
  private static final VolumeHealthCondition NO_HEARTBEAT =
      unknown("NoHeartbeat", "no heartbeat in a trusted namespace covers the PVC");
  private static final VolumeHealthCondition DRIVER_UNKNOWN =
      unknown(
          "DriverUnknown", "the PVC names no provisioner, and RBAC does not allow watching PVs");
  private static final VolumeHealthCondition WATCH_DOWN =
      unknown("WatchDown", "the API server cannot be watched");

  private static final String PROVISIONER = "volume.kubernetes.io/storage-provisioner";

  private final ObservedClaims claims;
  private final ViewOptions options;
  private final Map<String, Heartbeat> heartbeats = new HashMap<>();
  private final Map<String, Instant> lastFreshByClaim = new HashMap<>();
  private boolean isWatched = true;

  ClaimDoubts(ObservedClaims claims, ViewOptions options) {
    this.claims = claims;
    this.options = options;
  }

  private static VolumeHealthCondition unknown(String reason, String message) {
    return new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, reason, message);
  }

  void putHeartbeat(String key, Optional<Heartbeat> heartbeat) {
    heartbeats.compute(key, (name, old) -> heartbeat.orElse(null));
  }

  void setWatched(boolean value) {
    isWatched = value;
  }

  void forget(String claimKey) {
    lastFreshByClaim.remove(claimKey);
  }

  /**
   * Notes which PVCs are still fresh, so that their grace period begins late.
   *
   * @param skippedKeys the PVCs that the caller passes to {@link #about}, which notes that too
   */
  void refresh(Set<String> skippedKeys, Instant now) {
    for (String key : List.copyOf(lastFreshByClaim.keySet())) {
      if (!skippedKeys.contains(key)) {
        var unused = claims.get(key).flatMap(claim -> about(claim, now));
      }
    }
  }

  /** Whether the caller has declared that nothing monitors the volume. */
  boolean isUnmonitored(Claim claim) {
    return volumeOf(claim).filter(this::hasUnmonitoredDriver).isPresent();
  }

  private boolean hasUnmonitoredDriver(PersistentVolume volume) {
    return options.unmonitoredDrivers.contains(volume.driver());
  }

  /** Why the stored health of a bound PVC may be outdated. */
  Optional<VolumeHealthCondition> about(Claim claim, Instant now) {
    if (!claim.isBound()) {
      return Optional.empty();
    }
    Optional<PersistentVolume> volume = volumeOf(claim);
    if (volume.filter(this::hasUnmonitoredDriver).isPresent()) {
      return Optional.empty();
    }
    String key = key(claim);
    if (!isWatched) {
      forget(key);
      return Optional.of(WATCH_DOWN);
    }
    if (options.areVolumesForbidden && volume.isEmpty()) {
      return Optional.of(DRIVER_UNKNOWN);
    }
    Freshness freshness = volume.map(pv -> freshness(claim, pv, now)).orElse(Freshness.STALE);
    if (freshness == Freshness.FRESH) {
      lastFreshByClaim.put(key, now);
    }
    Instant fresh = lastFreshByClaim.get(key);
    if (fresh != null && now.isBefore(fresh.plus(STALE_GRACE))) {
      return Optional.empty();
    }
    forget(key);
    return Optional.of(freshness == Freshness.STALE ? STALE : NO_HEARTBEAT);
  }

  private Freshness freshness(Claim claim, PersistentVolume volume, Instant now) {
    Freshness found =
        Freshness.of(claim, volume, heartbeats.values(), options.trustedNamespaces, now);
    boolean isTrusted = options.driversWithoutHeartbeat.contains(volume.driver());
    return found == Freshness.NO_HEARTBEAT && isTrusted ? Freshness.FRESH : found;
  }

  /** Without access to PVs, the provisioner stands in for the driver. A static volume has none. */
  private Optional<PersistentVolume> volumeOf(Claim claim) {
    if (!options.areVolumesForbidden) {
      return claims.volumeOf(claim);
    }
    String provisioner = claim.annotations().get(PROVISIONER);
    if (provisioner == null) {
      return Optional.empty();
    }
    String driver = provisioner.contains("/") ? "" : provisioner; // No CSI driver has a slash.
    return Optional.of(
        new PersistentVolume(
            claim.volumeName(), driver, "", claim.uid(), true, Set.of(), VolumeMode.FILESYSTEM));
  }
}

package io.github.csihealth.operator.internal.view;

import static io.github.csihealth.reconcile.internal.objects.ObjectKeys.key;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatLease;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatVerdict;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** Decides whether a PVC on which nothing is reported counts as healthy, or as unknown. */
public final class ClaimFreshness {

  /**
   * The grace period: how long a PVC that was fresh still counts as healthy. It bridges the brief
   * staleness that follows any change of a PVC, or of the monitor's leader.
   */
  private static final Duration STALE_GRACE = Duration.ofSeconds(30);

  private static final VolumeHealthCondition STALE =
      unknown("HealthStale", "the health monitor has not confirmed the PVC's health recently");
  private static final VolumeHealthCondition NO_HEARTBEAT =
      unknown(
          "NoHeartbeat",
          "no heartbeat in a trusted namespace covers the PVC. Check that its driver's health monitor publishes one there; otherwise see the watcher's trustWithoutHeartbeat and ignoreUnmonitored");
  private static final VolumeHealthCondition NO_TRUSTED_NAMESPACE =
      unknown(
          "NoHeartbeat",
          "no heartbeat in a trusted namespace covers the PVC, because no namespace is trusted. Pass the health monitor's namespace to the watcher's trustHeartbeatsIn");
  private static final VolumeHealthCondition DRIVER_UNKNOWN =
      unknown(
          "DriverUnknown", "the PVC names no provisioner, and RBAC does not allow watching PVs");
  private static final VolumeHealthCondition CSI_NODES_FORBIDDEN =
      unknown(
          "CsiNodesForbidden",
          "RBAC does not allow watching CSINodes, where nodes report faults of a storage backend. Grant list and watch on csinodes, or set the watcher's withoutCsiNodes");
  private static final VolumeHealthCondition WATCH_DOWN =
      unknown("WatchDown", "the API server cannot be watched");

  private final ObservedClaims claims;
  private final ViewOptions options;
  private final Map<String, HeartbeatLease> heartbeats = new HashMap<>();
  private final Map<String, Instant> lastFreshByClaim = new HashMap<>();
  private boolean areWatchesWorking = true;

  public ClaimFreshness(ObservedClaims claims, ViewOptions options) {
    this.claims = claims;
    this.options = options;
  }

  private static VolumeHealthCondition unknown(String reason, String message) {
    return new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, reason, message);
  }

  public void putHeartbeat(String leaseKey, HeartbeatLease heartbeat) {
    heartbeats.put(leaseKey, heartbeat);
  }

  public void removeHeartbeat(String leaseKey) {
    heartbeats.remove(leaseKey);
  }

  public void setWatchesWorking(boolean areWorking) {
    areWatchesWorking = areWorking;
  }

  public boolean areWatchesWorking() {
    return areWatchesWorking;
  }

  public Collection<HeartbeatLease> heartbeats() {
    return Collections.unmodifiableCollection(heartbeats.values());
  }

  /** Returns why a decision must wait, given an unknown condition from any source. */
  public static Reason reasonOf(HealthCondition<?> unknown) {
    if (unknown.equals(STALE)) {
      return Reason.STALE;
    }
    if (unknown.equals(NO_HEARTBEAT) || unknown.equals(NO_TRUSTED_NAMESPACE)) {
      return Reason.NO_HEARTBEAT;
    }
    return Reason.INCOMPLETE_VIEW;
  }

  public void endGracePeriod(String claimKey) {
    lastFreshByClaim.remove(claimKey);
  }

  /**
   * Updates the grace period of each PVC that has one, so that the period counts from the last time
   * at which the PVC was fresh.
   *
   * @param skippedKeys the PVCs whose grace periods the caller updates itself
   */
  void refresh(Set<String> skippedKeys, Instant now) {
    for (String key : List.copyOf(lastFreshByClaim.keySet())) {
      if (!skippedKeys.contains(key)) {
        claims.get(key).ifPresent(claim -> updateGracePeriod(claim, now));
      }
    }
  }

  /**
   * Restarts the grace period of a PVC whose health is fresh. Ends the period if it has expired, or
   * if a watch is down.
   */
  void updateGracePeriod(Claim claim, Instant now) {
    if (!needsMonitor(claim)) {
      return;
    }
    if (!areWatchesWorking) {
      endGracePeriod(key(claim));
      return;
    }
    if (isDriverUnknown(claim)) {
      return;
    }
    if (freshness(claim, now) == HeartbeatVerdict.FRESH) {
      lastFreshByClaim.put(key(claim), now);
    } else if (!isInGracePeriod(claim, now)) {
      endGracePeriod(key(claim));
    }
  }

  /** Whether the caller has declared that nothing monitors the volume. */
  boolean isUnmonitored(Claim claim) {
    return claims.volumeOrSubstitute(claim).filter(this::hasUnmonitoredDriver).isPresent();
  }

  private boolean hasUnmonitoredDriver(PersistentVolume volume) {
    return options.isUnmonitored(volume.driver());
  }

  /**
   * Returns why the health of a pod's bound PVC may be outdated or incomplete; empty if it can be
   * trusted.
   */
  Optional<VolumeHealthCondition> unknownCondition(Pod pod, Claim claim, Instant now) {
    return whyOutdated(claim, now).or(() -> whyIncomplete(pod, claim));
  }

  private Optional<VolumeHealthCondition> whyIncomplete(Pod pod, Claim claim) {
    boolean isScheduled = !pod.nodeName().isEmpty();
    if (options.areCsiNodesForbidden() && isScheduled && needsMonitor(claim)) {
      return Optional.of(CSI_NODES_FORBIDDEN);
    }
    return Optional.empty();
  }

  private Optional<VolumeHealthCondition> whyOutdated(Claim claim, Instant now) {
    if (!needsMonitor(claim)) {
      return Optional.empty();
    }
    if (!areWatchesWorking) {
      return Optional.of(WATCH_DOWN);
    }
    if (isDriverUnknown(claim)) {
      return Optional.of(DRIVER_UNKNOWN);
    }
    if (isInGracePeriod(claim, now)) {
      return Optional.empty();
    }
    return switch (freshness(claim, now)) {
      case FRESH -> Optional.empty();
      case STALE -> Optional.of(STALE);
      case NO_HEARTBEAT ->
          Optional.of(options.trustedNamespaces().isEmpty() ? NO_TRUSTED_NAMESPACE : NO_HEARTBEAT);
    };
  }

  private boolean needsMonitor(Claim claim) {
    return claim.isBound() && !isUnmonitored(claim);
  }

  private boolean isDriverUnknown(Claim claim) {
    return options.areVolumesForbidden() && claims.volumeOrSubstitute(claim).isEmpty();
  }

  private boolean isInGracePeriod(Claim claim, Instant now) {
    Instant lastFresh = lastFreshByClaim.get(key(claim));
    return lastFresh != null && now.isBefore(lastFresh.plus(STALE_GRACE));
  }

  private HeartbeatVerdict freshness(Claim claim, Instant now) {
    PersistentVolume volume = claims.volumeOrSubstitute(claim).orElse(null);
    if (volume == null) {
      return HeartbeatVerdict.STALE;
    }
    HeartbeatVerdict found =
        HeartbeatVerdict.of(claim, volume, heartbeats.values(), options.trustedNamespaces(), now);
    if (found == HeartbeatVerdict.NO_HEARTBEAT && options.mayLackHeartbeat(volume.driver())) {
      return HeartbeatVerdict.FRESH;
    }
    return found;
  }
}

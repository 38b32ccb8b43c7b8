package io.github.csihealth.reconcile;

import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.reconcile.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.WorkloadPod;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * What the watches of a cluster have shown, and what follows from it: the storage health of pods,
 * and whether a volume may be replaced. It does no I/O, reads no clock, and is thread-safe.
 *
 * <p>Most users want {@code HealthWatcher} in {@code csi-health-runtime}, which feeds it. It needs
 * the PVCs and PersistentVolumes of the whole cluster, and for {@link #ofPods} also pods, CSINodes
 * and heartbeats.
 */
public final class ClusterView {
  private final Set<String> trustedNamespaces;
  private final Duration settleTime;
  private final ActionGuard guard;
  private final ObservedClaims claims = new ObservedClaims();
  private final ObservedPods pods;
  private final Set<Resource> listing = EnumSet.noneOf(Resource.class);
  private final Set<Resource> listed = EnumSet.noneOf(Resource.class);

  /** By PVC key, until the PVC's health changes: the heartbeats that were not enough. */
  private final Map<String, Set<Instant>> earlierRenewals = new HashMap<>();

  /**
   * A view of nothing yet.
   *
   * @param trustedNamespaces where the health monitors run; see {@link Freshness#of}
   * @param settleTime see {@link ActionGuard#ActionGuard(Duration)}
   */
  public ClusterView(Set<String> trustedNamespaces, Duration settleTime) {
    this.trustedNamespaces = Set.copyOf(trustedNamespaces);
    this.settleTime = settleTime;
    guard = new ActionGuard(settleTime);
    pods = new ObservedPods(claims, this.trustedNamespaces);
  }

  /** Call this before the objects of each list, since changes before it may have been missed. */
  public synchronized void listStarted(Resource resource) {
    listing.add(resource);
  }

  /** Call this after the last object and the deletions that the list shows. */
  public synchronized void listEnded(Resource resource, Instant now) {
    listing.remove(resource);
    if (!listed.add(resource) && resource == Resource.CLAIMS) {
      guard.relisted(now);
    }
  }

  /** Records an object from a list or a watch. It ignores StatefulSets and budgets. */
  public synchronized void observe(Resource resource, JsonNode object, Instant now) {
    boolean isListed = listing.contains(resource);
    JsonNode metadata = object.path("metadata");
    String name = metadata.path("name").asText();
    switch (resource) {
      case CLAIMS -> observe(Claim.fromTree(object), object, isListed, now);
      case VOLUMES -> {
        var volume = PersistentVolume.fromTree(object);
        claims.put(volume);
        guard.observe(volume);
        JsonNode claim = object.at("/spec/claimRef");
        pods.claimChanged(
            ObservedClaims.key(claim.path("namespace").asText(), claim.path("name").asText()),
            false,
            now);
      }
      case PODS -> {
        if (WorkloadPod.hasEnded(object)) {
          pods.remove(metadata.path("namespace").asText(), name);
        } else {
          pods.put(Pod.fromTree(object), isListed, now);
        }
      }
      case CSI_NODES -> pods.putNode(name, CsiNode.parse(object.toString()), isListed, now);
      case HEARTBEATS ->
          pods.putHeartbeat(
              ObservedClaims.key(metadata.path("namespace").asText(), name),
              Heartbeat.fromTree(object));
      case STATEFUL_SETS, DISRUPTION_BUDGETS -> {}
    }
  }

  private void observe(Claim claim, JsonNode json, boolean isListed, Instant now) {
    String key = ObservedClaims.key(claim);
    if (!claims.get(key).map(Claim::health).equals(Optional.of(claim.health()))) {
      earlierRenewals.remove(key);
    }
    claims.put(claim, json);
    if (claims.isTerminating(claim)) {
      guard.forget(claim, now);
    } else {
      if (isListed) {
        guard.observeListed(claim, now);
      } else {
        guard.observe(claim, now);
      }
      claims.volumeOf(claim).ifPresent(guard::observe);
    }
    pods.claimChanged(key, isListed, now);
  }

  /** Records that an object was deleted. The namespace of a cluster-scoped one is empty. */
  public synchronized void forget(Resource resource, String namespace, String name, Instant now) {
    String key = ObservedClaims.key(namespace, name);
    switch (resource) {
      case CLAIMS -> {
        claims.remove(key).ifPresent(claim -> guard.forget(claim, now));
        earlierRenewals.remove(key);
        pods.claimChanged(key, false, now);
      }
      case VOLUMES -> claims.removeVolume(name);
      case PODS -> pods.remove(namespace, name);
      case CSI_NODES -> pods.putNode(name, null, false, now);
      case HEARTBEATS -> pods.putHeartbeat(key, Optional.empty());
      case STATEFUL_SETS, DISRUPTION_BUDGETS -> {}
    }
  }

  /** Records whether all watches work. While they do not, no pod's storage is healthy. */
  public synchronized void setWatched(boolean isWatched) {
    pods.setWatched(isWatched);
  }

  /** The last observed version of a PVC. */
  public synchronized Optional<Claim> claim(String namespace, String name) {
    return claims.get(ObservedClaims.key(namespace, name));
  }

  /**
   * The storage health of the matching pods that have not ended. A pod is reported healthy only if
   * a trusted heartbeat has vouched for each of its PVCs in the last 30 seconds. One without a PVC
   * is left out, unless something is reported about its inline volumes.
   */
  public synchronized WorkloadHealth ofPods(String namespace, LabelSelector selector, Instant now) {
    return pods.select(namespace, selector, now);
  }

  /**
   * Notices health that has become fresh or stale. Call it every few seconds; it visits every pod.
   */
  public synchronized void refresh(Instant now) {
    pods.refresh(now);
  }

  /** The pods that came, went, or got another storage health since the last call. */
  public synchronized List<Pod> takeChangedPods() {
    return pods.takeChanged();
  }

  /**
   * Whether the volume of this PVC may be given up for good. That needs a proven age, no outage,
   * fresh health, a workload that is understood and running, its budgets, another working replica,
   * a heartbeat that was renewed since an earlier call waited for one, and a view that is as new as
   * the snapshot.
   *
   * @param snapshot if it lacks a list that matters, the reason is {@link Reason#INCOMPLETE_VIEW}.
   *     So you can start with an empty one, and read only as much as needed
   */
  public synchronized Decision checkReplacement(
      String namespace,
      String name,
      ReplacementPolicy policy,
      ClusterSnapshot snapshot,
      Instant now) {
    if (!listed.containsAll(Set.of(Resource.CLAIMS, Resource.VOLUMES))
        || listing.contains(Resource.CLAIMS)) {
      return Decisions.soon(
          Reason.INCOMPLETE_VIEW, "The PVCs and PersistentVolumes are being listed");
    }
    String key = ObservedClaims.key(namespace, name);
    Claim claim = claims.get(key).orElse(null);
    if (claim == null || claims.isTerminating(claim)) {
      return Decisions.of(Reason.NOT_FAILED, "The PVC does not exist, or is being deleted");
    }
    var rule =
        new ReplacementRule(
            claim,
            policy,
            guard.checkLoneFailure(claim, policy.statuses, policy.minAge, now),
            guard.failedSince(claim, policy.statuses).orElse(now),
            claims,
            snapshot,
            trustedNamespaces,
            settleTime,
            Optional.ofNullable(earlierRenewals.get(key)),
            now);
    Decision decision = rule.decide();
    Set<Instant> renewals = rule.heartbeats().stream().map(Heartbeat::renewTime).collect(toSet());
    if (decision.equals(ReplacementRule.AWAITS_RENEWAL)) {
      earlierRenewals.putIfAbsent(key, renewals);
    } else if (decision.reason() == Reason.STALE || decision.reason() == Reason.NO_HEARTBEAT) {
      earlierRenewals.put(key, renewals);
    }
    return decision.about(claim);
  }
}

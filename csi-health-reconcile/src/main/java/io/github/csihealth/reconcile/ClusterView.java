package io.github.csihealth.reconcile;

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
import io.github.csihealth.reconcile.internal.safety.ObservedFailures;
import io.github.csihealth.reconcile.internal.safety.WorkloadPod;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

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
  private final ObservedFailures failures;
  private final ObservedClaims claims = new ObservedClaims();
  private final ObservedPods pods;
  private final PollStarts pollStarts = new PollStarts();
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
    failures = new ObservedFailures(settleTime);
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
      failures.relisted(now);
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
        claims.put(volume, object);
        failures.observe(volume);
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
      failures.forget(claim, now);
    } else {
      failures.observe(claim, now, isListed);
      claims.volumeOf(claim).ifPresent(failures::observe);
    }
    pods.claimChanged(key, isListed, now);
  }

  /** Records that an object was deleted. The namespace of a cluster-scoped one is empty. */
  public synchronized void forget(Resource resource, String namespace, String name, Instant now) {
    String key = ObservedClaims.key(namespace, name);
    switch (resource) {
      case CLAIMS -> {
        claims.remove(key).ifPresent(claim -> failures.forget(claim, now));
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
   * Whether the volume of this PVC may be given up. That needs a proven age, no outage, fresh
   * health, a workload that is understood and running, its budgets, another working replica, a poll
   * since the PVC came due, a heartbeat that was renewed since an earlier call waited for one, and
   * a view that is as new as the snapshot.
   *
   * @param snapshot if it lacks a list that matters, the reason is {@link Reason#INCOMPLETE_VIEW}.
   *     So you can start with an empty one, and read only as much as needed
   */
  public Decision checkReplacement(
      String namespace,
      String name,
      ReplacementPolicy policy,
      ClusterSnapshot snapshot,
      Instant now) {
    // The last check may call the user's code, which must not hold up the watches.
    return prepareDecision(ObservedClaims.key(namespace, name), policy, snapshot, now).get();
  }

  private synchronized Supplier<Decision> prepareDecision(
      String key, ReplacementPolicy policy, ClusterSnapshot snapshot, Instant now) {
    if (!listed.containsAll(Set.of(Resource.CLAIMS, Resource.VOLUMES))
        || listing.contains(Resource.CLAIMS)) {
      return () ->
          Decisions.soon(Reason.INCOMPLETE_VIEW, "The PVCs and PersistentVolumes are being listed");
    }
    Claim claim = claims.get(key).orElse(null);
    if (claim == null) {
      return () ->
          Decisions.of(
              Reason.NO_CLAIM, "There is no PVC " + key + ". Check its namespace and name");
    }
    if (claims.isTerminating(claim)) {
      return () ->
          Decisions.of(
              Reason.NO_CLAIM,
              "The PVC is being deleted. Waiting until it is gone and has been created again");
    }
    var heartbeats = new HeartbeatEvidence(snapshot, trustedNamespaces, claims, policy, now);
    snapshot.list(Resource.HEARTBEATS).ifPresent(unused -> pollStarts.observe(heartbeats.all));
    var rule =
        new ReplacementRule(claim, policy, claims, failures, snapshot, heartbeats, settleTime, now);
    Optional<Decision> objection =
        rule.objection(pollStarts, Optional.ofNullable(earlierRenewals.get(key)));
    if (objection.isEmpty()) {
      Supplier<Decision> lastCheck = rule.lastCheck();
      return () -> lastCheck.get().about(claim);
    }
    Decision decision = objection.get();
    if (decision.reason() == Reason.STALE || decision.reason() == Reason.NO_HEARTBEAT) {
      earlierRenewals.put(key, heartbeats.renewals());
    }
    return () -> decision.about(claim);
  }

  /** The PVs that may record an unfinished replacement of this PVC. */
  synchronized Set<String> oldVolumesOf(String namespace, String name) {
    String key = ObservedClaims.key(namespace, name);
    var volumes = new LinkedHashSet<>(claims.oldVolumesOf(key));
    // The watch of PVs may be behind that of PVCs.
    claims
        .get(key)
        .filter(claims::isTerminating)
        .flatMap(claims::volumeOf)
        .map(PersistentVolume::name)
        .ifPresent(volumes::add);
    return volumes;
  }
}

package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.reconcile.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.FormerPods.OwnedPod;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.ObservedFailures;
import io.github.csihealth.reconcile.internal.safety.Owner;
import io.github.csihealth.reconcile.internal.safety.WorkloadPod;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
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
 * the PersistentVolumes, and the PVCs of the cluster or of {@linkplain #setNamespaces some
 * namespaces}, and for {@link #ofPods} also pods, CSINodes and heartbeats.
 */
public final class ClusterView {
  /** One list and its watch. The namespace is empty for the whole cluster. */
  private record Listing(Resource resource, String namespace) {}

  private final ViewOptions options;
  private final Duration settleTime;
  private final ObservedFailures failures;
  private final ObservedClaims claims;
  private final ClaimDoubts doubts;
  private final ObservedPods pods;
  private final PollStarts pollStarts = new PollStarts();
  private final Set<Listing> listing = new HashSet<>();
  private final Set<Listing> listed = new HashSet<>();

  /** By PVC key, until the PVC's health changes: the heartbeats that were not enough. */
  private final Map<String, Set<Instant>> earlierRenewals = new HashMap<>();

  /**
   * A view of nothing yet.
   *
   * @param trustedNamespaces where the health monitors run; see {@link Freshness#of}
   * @param settleTime see {@link ActionGuard#ActionGuard(Duration)}
   */
  public ClusterView(Set<String> trustedNamespaces, Duration settleTime) {
    this.settleTime = settleTime;
    options = new ViewOptions(trustedNamespaces);
    claims = new ObservedClaims(options);
    failures = new ObservedFailures(settleTime);
    doubts = new ClaimDoubts(claims, options);
    pods = new ObservedPods(claims, doubts);
  }

  /**
   * Declares, before any list, that you pass only the PVCs and pods of these namespaces. A query
   * about another then causes an {@link IllegalArgumentException}.
   */
  public synchronized void setNamespaces(Set<String> namespaces) {
    options.namespaces = Set.copyOf(namespaces);
  }

  /**
   * Declares that you cannot list PersistentVolumes. The provisioner of a PVC then stands in for
   * its driver, and no volume may be replaced.
   */
  public synchronized void setVolumesForbidden() {
    options.areVolumesForbidden = true;
  }

  /** Sets the drivers whose stored health counts as fresh while they have no heartbeat. */
  public synchronized void setDriversWithoutHeartbeat(Set<String> drivers) {
    options.driversWithoutHeartbeat = Set.copyOf(drivers);
  }

  /**
   * Sets the drivers whose volumes count for a workload's health only if something is reported
   * about them. The empty name stands for volumes without CSI.
   */
  public synchronized void setUnmonitoredDrivers(Set<String> drivers) {
    options.unmonitoredDrivers = Set.copyOf(drivers);
  }

  /** Call this before the objects of each list, since changes before it may have been missed. */
  public void listStarted(Resource resource) {
    listStarted(resource, "");
  }

  /** Like {@link #listStarted(Resource)}, for the list of one namespace. */
  public synchronized void listStarted(Resource resource, String namespace) {
    listing.add(new Listing(resource, namespace));
  }

  /** Call this after the last object and the deletions that the list shows. */
  public void listEnded(Resource resource, Instant now) {
    listEnded(resource, "", now);
  }

  /** Like {@link #listEnded(Resource, Instant)}, for the list of one namespace. */
  public synchronized void listEnded(Resource resource, String namespace, Instant now) {
    var list = new Listing(resource, namespace);
    listing.remove(list);
    if (!listed.add(list) && resource == Resource.CLAIMS) {
      failures.relisted(now);
    }
  }

  /**
   * Whether the PVCs and PersistentVolumes have been listed, and no list of PVCs is in progress.
   * Otherwise no snapshot can make a decision safe, so do not read one.
   */
  public synchronized boolean isSynced() {
    boolean hasClaims =
        includes(listed, Resource.CLAIMS, "")
            || (!options.namespaces.isEmpty()
                && options.namespaces.stream()
                    .allMatch(namespace -> includes(listed, Resource.CLAIMS, namespace)));
    return hasClaims
        && includes(listed, Resource.VOLUMES, "")
        && listing.stream().noneMatch(each -> each.resource == Resource.CLAIMS);
  }

  private static boolean includes(Set<Listing> lists, Resource resource, String namespace) {
    return lists.contains(new Listing(resource, ""))
        || lists.contains(new Listing(resource, namespace));
  }

  /** Records an object from a list or a watch. It ignores StatefulSets and budgets. */
  public synchronized void observe(Resource resource, JsonNode object, Instant now) {
    JsonNode metadata = object.path("metadata");
    String namespace = metadata.path("namespace").asText();
    boolean isListed = includes(listing, resource, namespace);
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
          pods.putEnded(Pod.fromTree(object), Owner.of(object));
        } else {
          pods.put(Pod.fromTree(object), Owner.of(object), isListed, now);
        }
      }
      case CSI_NODES -> pods.putNode(name, CsiNode.parse(object.toString()), isListed, now);
      case HEARTBEATS ->
          doubts.putHeartbeat(ObservedClaims.key(namespace, name), Heartbeat.fromTree(object));
      case STATEFUL_SETS, DISRUPTION_BUDGETS -> {}
    }
  }

  private void observe(Claim claim, JsonNode json, boolean isListed, Instant now) {
    String key = ObservedClaims.key(claim);
    if (!claims.get(key).map(Claim::health).equals(Optional.of(claim.health()))) {
      earlierRenewals.remove(key);
      pods.claimHealthChanged(key);
    }
    if (claims.get(key).filter(last -> !last.uid().equals(claim.uid())).isPresent()) {
      doubts.forget(key);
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
        doubts.forget(key);
        pods.claimDeleted(key);
        pods.claimChanged(key, false, now);
      }
      case VOLUMES -> claims.removeVolume(name);
      case PODS -> pods.remove(namespace, name);
      case CSI_NODES -> pods.putNode(name, null, false, now);
      case HEARTBEATS -> doubts.putHeartbeat(key, Optional.empty());
      case STATEFUL_SETS, DISRUPTION_BUDGETS -> {}
    }
  }

  /** Records whether all watches work. While they do not, no pod's storage is healthy. */
  public synchronized void setWatched(boolean isWatched) {
    doubts.setWatched(isWatched);
  }

  /** The last observed version of a PVC. */
  public synchronized Optional<Claim> claim(String namespace, String name) {
    return claims.get(ObservedClaims.key(namespace, name));
  }

  /**
   * The storage health of the matching pods that have not ended. A pod is reported healthy only if
   * a trusted heartbeat has vouched for each of its PVCs in the last 30 seconds. One without a PVC
   * is left out, unless something is reported about its inline volumes.
   *
   * <p>A PVC that no such pod uses is included if something is reported on it, and it has the same
   * labels or was used by a matching pod that has ended or was deleted.
   */
  public synchronized WorkloadHealth ofPods(String namespace, LabelSelector selector, Instant now) {
    return select(namespace, selector, now).byPodLabels();
  }

  /**
   * The health of the matching PVCs, whether pods use them or not, by the rules of {@link #ofPods}.
   * It includes what those pods and their nodes report about these PVCs.
   */
  public synchronized WorkloadHealth ofClaims(
      String namespace, LabelSelector selector, Instant now) {
    return select(namespace, selector, now).byClaimLabels();
  }

  private WorkloadSelection select(String namespace, LabelSelector selector, Instant now) {
    requireCovered(namespace);
    return new WorkloadSelection(claims, pods, failures, namespace, selector, now);
  }

  private void requireCovered(String namespace) {
    checkArgument(
        options.covers(namespace),
        "namespace \"%s\" is not watched; add it to the watched namespaces %s",
        namespace,
        options.namespaces);
  }

  /**
   * Notices health that has become fresh or stale. Call it every few seconds; it visits every pod.
   */
  public synchronized void refresh(Instant now) {
    pods.refresh(now);
  }

  /** The pods that came, went, or got another storage health since the last call. */
  public synchronized List<Pod> takeChangedPods() {
    return List.copyOf(takeChangedPodsWithOwners().keySet());
  }

  /** Like {@link #takeChangedPods}, with the owner of each pod. Call only one of the two. */
  public synchronized Map<Pod, Optional<PodOwner>> takeChangedPodsWithOwners() {
    var changed = new LinkedHashMap<Pod, Optional<PodOwner>>();
    for (OwnedPod each : pods.takeChanged()) {
      Owner owner = each.owner();
      var named = new PodOwner(owner.kind(), each.pod().namespace(), owner.name(), owner.uid());
      changed.put(each.pod(), owner.kind().isEmpty() ? Optional.empty() : Optional.of(named));
    }
    return Collections.unmodifiableMap(changed);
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
    return prepareDecision(namespace, name, policy, snapshot, now).get();
  }

  private synchronized Supplier<Decision> prepareDecision(
      String namespace,
      String name,
      ReplacementPolicy policy,
      ClusterSnapshot snapshot,
      Instant now) {
    requireCovered(namespace);
    String key = ObservedClaims.key(namespace, name);
    if (!isSynced()) {
      Decision unsynced = withoutSync(key, policy, now);
      return () -> unsynced;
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
    var heartbeats = new HeartbeatEvidence(snapshot, options, claims, policy, now);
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

  /** During a list, the last known version of a PVC still shows that there is nothing to do. */
  private Decision withoutSync(String key, ReplacementPolicy policy, Instant now) {
    Optional<Decision> notFailed =
        claims
            .get(key)
            .filter(claim -> !claims.isTerminating(claim))
            .map(
                claim -> failures.checkAge(claim, policy.statuses, policy.minAge, now).about(claim))
            .filter(age -> age.reason() == Reason.NOT_FAILED);
    if (notFailed.isPresent()) {
      return notFailed.get();
    }
    if (options.areVolumesForbidden) {
      return Decisions.of(
          Reason.INCOMPLETE_VIEW,
          "RBAC does not allow watching the PersistentVolumes. Allow it, and restart");
    }
    return Decisions.soon(
        Reason.INCOMPLETE_VIEW, "The PVCs and PersistentVolumes are being listed");
  }

  /** The PVs that may record an unfinished replacement of this PVC. */
  synchronized Set<String> oldVolumesOf(String namespace, String name) {
    requireCovered(namespace);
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

package io.github.csihealth.operator;

import static com.google.common.base.Preconditions.checkArgument;
import static io.github.csihealth.reconcile.internal.objects.ObjectKeys.key;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.internal.objects.LifecycleFields;
import io.github.csihealth.operator.internal.objects.VolumeFields;
import io.github.csihealth.operator.internal.replace.ObservedRecords;
import io.github.csihealth.operator.internal.replace.ViewOfClaim;
import io.github.csihealth.operator.internal.safety.Delivery;
import io.github.csihealth.operator.internal.safety.ObservedFailures;
import io.github.csihealth.operator.internal.safety.Owner;
import io.github.csihealth.operator.internal.view.ClaimFreshness;
import io.github.csihealth.operator.internal.view.ObservedClaims;
import io.github.csihealth.operator.internal.view.ObservedPods;
import io.github.csihealth.operator.internal.view.OwnedPod;
import io.github.csihealth.operator.internal.view.ViewOptions;
import io.github.csihealth.operator.internal.view.WorkloadSelection;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatLease;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;

/**
 * An in-memory view of a cluster, fed by watches, that computes the storage health of pods and
 * decides whether to act on a failure, or to replace a volume. It does no I/O, reads no clock, and
 * is thread-safe.
 *
 * <p>A {@link HealthWatcher} feeds one view from a Kubernetes client.
 *
 * <p>The view needs the PersistentVolumes (PVs), and the PersistentVolumeClaims (PVCs) of the
 * cluster or of {@linkplain #setNamespaces some namespaces}. For {@link #ofPods}, it also needs
 * pods, CSINodes and heartbeats. {@link ClusterWatches} passes the objects of each list to {@link
 * #observe(Resource, JsonNode, Instant) observe} between {@link #listStarted} and {@link
 * #listEnded}, and then each watch event to {@code observe} or {@link #forget forget}.
 */
@CheckReturnValue
final class ClusterView {
  private final ViewOptions options;
  private final Duration settleTime;
  private final ObservedFailures failures;
  private final ObservedClaims claims;
  private final ClaimFreshness freshness;
  private final ObservedPods pods;
  private final ObservedRecords records = new ObservedRecords();
  private final ListProgress lists;
  private final ReplacementDecider decider;
  private final ActionDecider actions;

  /**
   * Creates an empty view.
   *
   * @param trustedNamespaces the namespaces in which the health monitors run. Heartbeats elsewhere
   *     are not trusted; see {@link Freshness#of}
   * @param settleTime how long a driver's other volumes must be stable after an outage; see {@link
   *     HealthWatcher.Builder#settleTime}
   * @throws IllegalArgumentException if {@code settleTime} is negative
   */
  ClusterView(Set<String> trustedNamespaces, Duration settleTime) {
    requireNonNull(settleTime, "settleTime");
    this.settleTime = Timeline.capped(settleTime);
    options = new ViewOptions(trustedNamespaces);
    claims = new ObservedClaims(options);
    failures = new ObservedFailures(settleTime);
    freshness = new ClaimFreshness(claims, options);
    pods = new ObservedPods(claims, freshness);
    lists = new ListProgress(options);
    decider = new ReplacementDecider(options, lists, claims, failures, this.settleTime);
    actions = new ActionDecider(options, claims, pods, freshness);
  }

  /**
   * Limits the view to the PVCs and pods of these namespaces. It must be called before the first
   * list. A query about another namespace then throws an {@link IllegalArgumentException}.
   */
  synchronized void setNamespaces(Set<String> namespaces) {
    options.setWatchedNamespaces(namespaces);
  }

  /**
   * Declares that RBAC does not allow listing PVs. The provisioner annotation of a PVC then stands
   * in for its driver, and no volume may be replaced.
   */
  synchronized void setVolumesForbidden() {
    options.setVolumesForbidden();
  }

  /**
   * Declares that RBAC does not allow watching CSINodes. A pod on a node is then never reported
   * healthy, because that node may have reported a fault of the storage backend. This does not
   * affect replacement decisions, which take CSINodes from a {@link ClusterSnapshot}.
   */
  synchronized void setCsiNodesForbidden() {
    options.setCsiNodesForbidden();
  }

  /**
   * Sets the drivers whose stored health counts as fresh while they have no heartbeat, such as
   * those that Kubernetes' own sidecar monitors.
   */
  synchronized void setDriversWithoutHeartbeat(Set<String> drivers) {
    options.setDriversWithoutHeartbeat(drivers);
  }

  /**
   * Sets the drivers that nothing monitors. Their volumes count toward a workload's health only if
   * something is reported about them, instead of making it unknown.
   *
   * @param drivers the driver names; the empty name stands for volumes without a CSI driver
   */
  synchronized void setUnmonitoredDrivers(Set<String> drivers) {
    options.setUnmonitoredDrivers(drivers);
  }

  /**
   * Records that a list or relist begins. It must be called before the list's objects are observed,
   * because changes before a list may have been missed.
   *
   * @param namespace the namespace that is listed; empty for a cluster-wide list
   */
  synchronized void listStarted(Resource resource, String namespace) {
    lists.start(resource, namespace);
  }

  /**
   * Records that a list has ended. It must be called after the list's last object is observed, and
   * after {@link #forget forget} for the objects that the list lacks.
   *
   * @param namespace the namespace that is listed; empty for a cluster-wide list
   */
  synchronized void listEnded(Resource resource, String namespace, Instant now) {
    boolean isRelist = lists.hasCompleted(resource, namespace);
    lists.complete(resource, namespace);
    if (isRelist && resource == Resource.CLAIMS) {
      failures.recordRelist(now);
    }
  }

  /**
   * Records an object from a list or a watch event. StatefulSets and PodDisruptionBudgets are
   * ignored, because decisions take them from a {@link ClusterSnapshot}.
   *
   * @param object the object as the API server returned it
   */
  synchronized void observe(Resource resource, JsonNode object, Instant now) {
    String namespace = ObjectFields.namespace(object);
    Delivery delivery = lists.isInProgress(resource, namespace) ? Delivery.LIST : Delivery.WATCH;
    String name = ObjectFields.name(object);
    switch (resource) {
      case CLAIMS -> observeClaim(object, delivery, now);
      case VOLUMES -> observeVolume(object, now);
      case PODS -> observePod(object, delivery, now);
      case CSI_NODES -> pods.putNode(name, CsiNode.parse(object.toString()), delivery, now);
      case HEARTBEATS -> observeLease(key(namespace, name), object);
      case STATEFUL_SETS, DISRUPTION_BUDGETS -> {}
    }
  }

  private void observeLease(String key, JsonNode json) {
    Optional<HeartbeatLease> heartbeat = HeartbeatLease.fromTree(json);
    if (heartbeat.isPresent()) {
      freshness.putHeartbeat(key, heartbeat.get());
    } else {
      freshness.removeHeartbeat(key); // An earlier version of the Lease may have been a heartbeat.
    }
  }

  private void observeClaim(JsonNode json, Delivery delivery, Instant now) {
    Claim claim = Claim.fromTree(json);
    String key = key(claim);
    Claim previous = claims.get(key).orElse(null);
    boolean hasHealthChanged = previous == null || !previous.health().equals(claim.health());
    if (hasHealthChanged) {
      decider.forgetRenewals(key);
      pods.markFormerUsersChanged(key);
    }
    boolean isRecreated = previous != null && !previous.uid().equals(claim.uid());
    if (isRecreated) {
      freshness.endGracePeriod(key);
    }
    actions.observe(claim, now, delivery);
    claims.put(claim, json, now);
    if (claims.isTerminating(claim)) {
      forgetFailure(claim, now);
    } else {
      failures.observe(claim, now, delivery);
      claims.volumeOf(claim).ifPresent(failures::observe);
    }
    pods.recomputeUsersOf(key, delivery, now);
  }

  private void observeVolume(JsonNode json, Instant now) {
    var volume = PersistentVolume.fromTree(json);
    claims.put(volume, json);
    records.observe(json, now);
    failures.observe(volume);
    // A PV stores no health, so even a list of PVs cannot have missed a recovery.
    String claimKey = key(VolumeFields.claimNamespace(json), VolumeFields.claimName(json));
    pods.recomputeUsersOf(claimKey, Delivery.WATCH, now);
  }

  private void observePod(JsonNode json, Delivery delivery, Instant now) {
    Pod pod = Pod.fromTree(json);
    Owner owner = Owner.controllerOrFirst(json);
    if (LifecycleFields.hasEnded(json)) {
      pods.putEnded(pod, owner);
    } else {
      pods.put(pod, owner, delivery, now);
    }
  }

  /**
   * Forgets the failure of a PVC that is Terminating or gone. A deletion may hide an outage, so it
   * can restart the settle time. A deletion by a replacement does not restart it, because the
   * replacement has already ruled out an outage.
   */
  private void forgetFailure(Claim claim, Instant now) {
    if (records.isBeingReplaced(claim.volumeName())) {
      failures.forgetWithoutSettling(claim);
    } else {
      failures.forget(claim, now);
    }
  }

  /**
   * Records that an object was deleted.
   *
   * @param namespace the object's namespace; empty if it is cluster-scoped
   */
  synchronized void forget(Resource resource, String namespace, String name, Instant now) {
    String key = key(namespace, name);
    switch (resource) {
      case CLAIMS -> {
        claims.get(key).ifPresent(actions::forget);
        claims.remove(key).ifPresent(claim -> forgetFailure(claim, now));
        decider.forgetRenewals(key);
        freshness.endGracePeriod(key);
        pods.forgetFormerUsersOf(key);
        pods.recomputeUsersOf(key, Delivery.WATCH, now);
      }
      case VOLUMES -> {
        claims.removeVolume(name);
        records.volumeDeleted(name, now);
      }
      case PODS -> pods.remove(namespace, name);
      case CSI_NODES -> pods.removeNode(name, now);
      case HEARTBEATS -> freshness.removeHeartbeat(key);
      case STATEFUL_SETS, DISRUPTION_BUDGETS -> {}
    }
  }

  /**
   * Records whether all watches are working. While they are not, the health of monitored PVCs
   * counts as unknown instead of healthy.
   *
   * @param isWatched true if all watches work. This is unrelated to which {@linkplain
   *     #setNamespaces namespaces} are watched
   */
  synchronized void setWatched(boolean isWatched) {
    freshness.setWatchesWorking(isWatched);
  }

  /** Returns the last observed version of a PVC, or empty if the view does not have it. */
  synchronized Optional<Claim> claim(String namespace, String name) {
    requireNonNull(namespace, "namespace");
    requireNonNull(name, "name");
    return claims.get(key(namespace, name));
  }

  /** Returns the PVCs that store a fault. */
  synchronized List<Claim> claimsWithFaults() {
    return claims.all().stream()
        .filter(claim -> claim.health().state() == HealthState.UNHEALTHY)
        .toList();
  }

  /** Returns the last observed version of a pod, if it has a volume and has not ended. */
  synchronized Optional<Pod> pod(String namespace, String name) {
    return pods.get(namespace, name);
  }

  /**
   * Decides whether the storage of a pod has been unusable for {@code minAge}, by the rules of
   * {@link HealthWatcher#mayActOnPod}. The decision is only as current as the watches.
   *
   * @throws IllegalArgumentException if {@code minAge} is negative, or the namespace is not among
   *     those {@linkplain #setNamespaces watched}
   */
  synchronized Decision checkPod(String namespace, String name, Duration minAge, Instant now) {
    checkActionArguments(namespace, name, minAge);
    return actions.checkPod(namespace, name, Timeline.capped(minAge), now);
  }

  /** Does for one PVC what {@link #checkPod} does for a pod. */
  synchronized Decision checkClaim(String namespace, String name, Duration minAge, Instant now) {
    checkActionArguments(namespace, name, minAge);
    return actions.checkClaim(namespace, name, Timeline.capped(minAge), now);
  }

  private void checkActionArguments(String namespace, String name, Duration minAge) {
    requireNonNull(namespace, "namespace");
    requireNonNull(name, "name");
    requireNonNull(minAge, "minAge");
    checkArgument(!minAge.isNegative(), "minAge must not be negative: %s", minAge);
    requireNamespaceInScope(namespace);
  }

  /**
   * Returns the storage health of the matching pods that have not finished. A pod is reported
   * healthy only if each of its PVCs was {@linkplain Freshness#FRESH fresh} within the last 30
   * seconds. A pod without a PVC is omitted, unless something is reported about its inline volumes.
   *
   * <p>A PVC that none of these pods uses is included if something is reported on it, and either
   * its own labels match or it was used by a matching pod that has finished or was deleted.
   *
   * @param selector selects pods by their labels
   * @throws IllegalArgumentException if the namespace is not among those {@linkplain #setNamespaces
   *     watched}
   */
  synchronized WorkloadHealth ofPods(String namespace, LabelSelector selector, Instant now) {
    requireNonNull(namespace, "namespace");
    return select(namespace, selector, now).byPodLabels();
  }

  /**
   * Returns the health of the matching PVCs, whether or not pods use them, by the rules of {@link
   * #ofPods}. It includes what the pods that use them, and their nodes, report about these PVCs.
   *
   * @param selector selects PVCs by their own labels
   * @throws IllegalArgumentException if the namespace is not among those {@linkplain #setNamespaces
   *     watched}
   */
  synchronized WorkloadHealth ofClaims(String namespace, LabelSelector selector, Instant now) {
    return select(namespace, selector, now).byClaimLabels();
  }

  private WorkloadSelection select(String namespace, LabelSelector selector, Instant now) {
    requireNamespaceInScope(namespace);
    return new WorkloadSelection(claims, pods, failures, namespace, selector, now);
  }

  private void requireNamespaceInScope(String namespace) {
    checkArgument(
        options.isWatched(namespace),
        "namespace \"%s\" is not watched; add it to the watched namespaces %s",
        namespace,
        options.watchedNamespaces());
  }

  /**
   * Re-evaluates which health is fresh or stale, so that {@link #takeChangedPodsWithOwners}
   * includes the affected pods. The watcher calls this every few seconds. The time that it takes is
   * linear in the number of pods.
   */
  synchronized void refresh(Instant now) {
    pods.refresh(now);
  }

  /** Records that all watches are open, so a fault that arrives later began after this time. */
  synchronized void recordWatched(Instant now) {
    claims.recordWatched(now);
    pods.recordWatched(now);
  }

  /**
   * Returns the pods that were added or removed, or whose storage health changed, since the last
   * call, each with its owner if it has one.
   */
  @CanIgnoreReturnValue
  synchronized Map<Pod, Optional<PodOwner>> takeChangedPodsWithOwners() {
    return withOwners(pods.takeChanged());
  }

  /** Returns the pods for whose storage a fault is stored, each with its owner if it has one. */
  synchronized Map<Pod, Optional<PodOwner>> podsWithFaults() {
    return withOwners(pods.withFaults());
  }

  private static Map<Pod, Optional<PodOwner>> withOwners(List<OwnedPod> pods) {
    var owners = new LinkedHashMap<Pod, Optional<PodOwner>>();
    for (OwnedPod each : pods) {
      owners.put(each.pod(), podOwner(each));
    }
    return Collections.unmodifiableMap(owners);
  }

  private static Optional<PodOwner> podOwner(OwnedPod owned) {
    Owner owner = owned.owner();
    if (owner.isAbsent()) {
      return Optional.empty();
    }
    return Optional.of(
        new PodOwner(owner.kind(), owned.pod().namespace(), owner.name(), owner.uid()));
  }

  /**
   * Decides whether the volume of a PVC may be replaced, by the rules of {@link
   * HealthWatcher#mayReplace}. This view must be at least as new as the snapshot.
   *
   * @param snapshot lists that were just read from the API server. If one that the decision needs
   *     is missing, the reason is {@link Reason#INCOMPLETE_VIEW}. {@link #neededList} names the
   *     lists to read
   * @throws IllegalArgumentException if the namespace is not among those {@linkplain #setNamespaces
   *     watched}
   */
  Decision checkReplacement(
      String namespace,
      String name,
      ReplacementPolicy policy,
      ClusterSnapshot snapshot,
      Instant now) {
    Supplier<Decision> lastCheck = prepareDecision(namespace, name, policy, snapshot, now);
    // This runs without the lock, because it may call the user's code, which must not block the
    // watches.
    return lastCheck.get();
  }

  private synchronized Supplier<Decision> prepareDecision(
      String namespace,
      String name,
      ReplacementPolicy policy,
      ClusterSnapshot snapshot,
      Instant now) {
    requireNamespaceInScope(namespace);
    return decider.prepareDecision(key(namespace, name), policy, snapshot, now);
  }

  /**
   * Returns the list that {@link #checkReplacement} needs next, or empty if no further list can
   * change its decision. The caller adds that list to the snapshot, or {@linkplain
   * ClusterSnapshot#withForbidden records that it is forbidden}, and calls this method again.
   *
   * @throws IllegalArgumentException if the namespace is not among those {@linkplain #setNamespaces
   *     watched}
   */
  synchronized Optional<Resource> neededList(
      String namespace,
      String name,
      ReplacementPolicy policy,
      ClusterSnapshot snapshot,
      Instant now) {
    requireNamespaceInScope(namespace);
    return decider.neededList(key(namespace, name), policy, snapshot, now);
  }

  /** Returns what this view knows about the unfinished replacements of a PVC. */
  synchronized ViewOfClaim viewOfClaim(String namespace, String name, Instant now) {
    requireNamespaceInScope(namespace);
    Optional<String> volumeOfDeletedClaim =
        claims
            .get(key(namespace, name))
            .filter(claims::isTerminating)
            .flatMap(claims::volumeOf)
            .map(PersistentVolume::name);
    return new ViewOfClaim(
        records.entriesOf(namespace, name, now), volumeOfDeletedClaim, settleTime);
  }
}

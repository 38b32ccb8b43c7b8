package io.github.csihealth.operator.internal.view;

import static io.github.csihealth.reconcile.internal.objects.ObjectKeys.key;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Table;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.operator.PodStorageAges;
import io.github.csihealth.operator.internal.safety.Delivery;
import io.github.csihealth.operator.internal.safety.Owner;
import io.github.csihealth.operator.internal.safety.UnusableOnNodes;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The storage health of the watched pods of a {@code ClusterView}, and which of it has changed.
 *
 * <p>A pod's health is derived in two steps. {@link #recompute} collects what the pod, its PVCs and
 * its CSINode store, whenever one of them changes. {@link #publish} then adds findings for outdated
 * health, which also depend on the time, and marks the pod as changed if the result is new.
 */
public final class ObservedPods {
  /** A pod with what was last computed for it. */
  private static final class Entry {
    Pod pod;
    Owner owner;

    /** The result of the last {@link #recompute}. */
    PodStorageHealth storedHealth;

    /** The faults on the pod and its CSINode that make a volume unusable, from the same call. */
    List<Finding> unusableOnNode = List.of();

    /** The result of the last {@link #publish}; null if the next result counts as a change. */
    @Nullable PodStorageHealth lastPublished;

    Entry(Pod pod, Owner owner) {
      this.pod = pod;
      this.owner = owner;
      storedHealth =
          new PodStorageHealth(
              pod.uid(), List.of(), /* isReportedHealthy= */ false, /* healthySince= */ null);
    }
  }

  private final ObservedClaims claims;
  private final ClaimFreshness freshness;
  private final FormerPods formerPods;
  private final PodStorageAges ages = new PodStorageAges();
  private final UnusableOnNodes unusableOnNodes = new UnusableOnNodes();
  private final Table<String, String, Entry> byNamespaceAndName = HashBasedTable.create();
  private final SetMultimap<String, Entry> byClaim = LinkedHashMultimap.create();
  private final SetMultimap<String, Entry> byNode = LinkedHashMultimap.create();
  private final Map<String, CsiNode> nodes = new HashMap<>();
  private final Map<String, OwnedPod> changedByUid = new LinkedHashMap<>();

  public ObservedPods(ObservedClaims claims, ClaimFreshness freshness) {
    this.claims = claims;
    this.freshness = freshness;
    formerPods = new FormerPods(claims);
  }

  /** Records a pod that has not ended. A pod without volumes is not tracked. */
  public void put(Pod pod, Owner owner, Delivery delivery, Instant now) {
    Entry entry = byNamespaceAndName.get(pod.namespace(), pod.name());
    if (entry == null || !entry.pod.uid().equals(pod.uid())) {
      // This pod is new, and replaces any earlier one of the same name.
      remove(pod.namespace(), pod.name());
      formerPods.forgetPod(key(pod.namespace(), pod.name()));
      entry = new Entry(pod, owner);
    }
    if (pod.volumes().isEmpty()) {
      return;
    }
    if (!entry.pod.labels().equals(pod.labels()) || !entry.owner.equals(owner)) {
      entry.lastPublished = null; // Report a change: the pod may now be in another workload.
    }
    unindex(entry);
    entry.pod = pod;
    entry.owner = owner;
    byNamespaceAndName.put(pod.namespace(), pod.name(), entry);
    index(entry);
    recompute(entry, delivery, now);
  }

  /** Records a pod that has succeeded, failed or was evicted. */
  public void putEnded(Pod pod, Owner owner) {
    remove(pod.namespace(), pod.name());
    formerPods.add(new OwnedPod(pod, owner));
  }

  public void remove(String namespace, String name) {
    Entry entry = byNamespaceAndName.remove(namespace, name);
    if (entry != null) {
      unindex(entry);
      ages.forget(entry.pod.uid());
      unusableOnNodes.forget(entry.pod.uid());
      var former = new OwnedPod(entry.pod, entry.owner);
      formerPods.add(former);
      markChanged(former);
    }
  }

  private void markChanged(OwnedPod pod) {
    changedByUid.put(pod.pod().uid(), pod);
  }

  private void index(Entry entry) {
    byNode.put(entry.pod.nodeName(), entry);
    for (Pod.Volume volume : entry.pod.volumes()) {
      byClaim.put(key(entry.pod.namespace(), volume.claimName()), entry);
    }
  }

  private void unindex(Entry entry) {
    byNode.remove(entry.pod.nodeName(), entry);
    for (Pod.Volume volume : entry.pod.volumes()) {
      byClaim.remove(key(entry.pod.namespace(), volume.claimName()), entry);
    }
  }

  /** Recomputes the health of the pods that use a PVC, after the PVC or its PV has changed. */
  public void recomputeUsersOf(String claimKey, Delivery delivery, Instant now) {
    byClaim.get(claimKey).forEach(entry -> recompute(entry, delivery, now));
  }

  public void putNode(String name, CsiNode node, Delivery delivery, Instant now) {
    nodes.put(name, node);
    byNode.get(name).forEach(entry -> recompute(entry, delivery, now));
  }

  public void removeNode(String name, Instant now) {
    nodes.remove(name);
    byNode.get(name).forEach(entry -> recompute(entry, Delivery.WATCH, now));
  }

  /** Marks the former pods of a PVC as changed, so that their owners learn of its new health. */
  public void markFormerUsersChanged(String claimKey) {
    formerPods.usersOf(claimKey).forEach(this::markChanged);
  }

  /** Forgets the former pods of a deleted PVC, and marks them as changed one last time. */
  public void forgetFormerUsersOf(String claimKey) {
    markFormerUsersChanged(claimKey);
    formerPods.forgetClaim(claimKey);
  }

  /** Collects the stored health of a pod again, and then publishes it. */
  private void recompute(Entry entry, Delivery delivery, Instant now) {
    PodStorageHealth storage = claims.storageOf(entry.pod, nodes.get(entry.pod.nodeName()));
    entry.storedHealth =
        delivery == Delivery.LIST ? ages.observeListed(storage, now) : ages.observe(storage, now);
    entry.unusableOnNode = unusableOnNodes.observe(storage, now, delivery);
    publish(entry, now);
  }

  /**
   * Updates the grace periods of the pod's PVCs, and returns the pod's current health. Marks the
   * pod as changed if that health is new.
   */
  private PodStorageHealth publish(Entry entry, Instant now) {
    updateGracePeriods(entry.pod, now);
    PodStorageHealth health = withFreshness(entry.pod, entry.storedHealth, now);
    if (!health.equals(entry.lastPublished)) {
      entry.lastPublished = health;
      markChanged(new OwnedPod(entry.pod, entry.owner));
    }
    return health;
  }

  void updateGracePeriods(Pod pod, Instant now) {
    claims.usedBy(pod).forEach(claim -> freshness.updateGracePeriod(claim, now));
  }

  /**
   * Returns the stored health, plus an unknown finding for each PVC whose health may be outdated or
   * incomplete. Inline volumes count only if they have findings. Call {@link #updateGracePeriods}
   * first.
   */
  PodStorageHealth withFreshness(Pod pod, PodStorageHealth stored, Instant now) {
    var findings = new ArrayList<>(stored.findings());
    for (Pod.Volume volume : pod.volumes()) {
      claims
          .get(key(pod.namespace(), volume.claimName()))
          .flatMap(claim -> freshness.unknownCondition(pod, claim, now))
          .ifPresent(unknown -> findings.add(unknownFinding(volume, unknown)));
    }
    // A monitored PVC without findings counts as healthy. Any finding overrides this flag.
    boolean isReportedHealthy =
        stored.isReportedHealthy() || hasMonitoredClaim(pod, anyClaim -> true);
    return new PodStorageHealth(pod.uid(), findings, isReportedHealthy, stored.healthySince());
  }

  private static Finding unknownFinding(Pod.Volume volume, VolumeHealthCondition unknown) {
    return new Finding(
        volume.name(),
        volume.claimName(),
        Source.NONE,
        unknown.status(),
        unknown,
        /* since= */ null,
        /* lastChecked= */ null);
  }

  private boolean hasMonitoredClaim(Pod pod, Predicate<String> claimNames) {
    return claims.usedBy(pod).stream()
        .anyMatch(claim -> claimNames.test(claim.name()) && !freshness.isUnmonitored(claim));
  }

  /**
   * Brings the health of a pod up to date, and returns it. If the health has changed, this marks
   * the pod as changed.
   *
   * @param pod a pod from {@link #get}, {@link #inNamespace} or {@link #usersOf}
   */
  public PodStorageHealth refreshHealth(Pod pod, Instant now) {
    return publish(entryOf(pod), now);
  }

  /** Returns the health of the PVC itself, without what pods and nodes report about it. */
  public PodStorageHealth refreshHealth(Claim claim, Instant now) {
    Pod standIn = WorkloadSelection.standIn(claim);
    updateGracePeriods(standIn, now);
    return withFreshness(standIn, claims.storageOf(standIn, /* node= */ null), now);
  }

  /**
   * Returns the faults on a pod and its CSINode that make a volume unusable, each with the time at
   * which the volume became so.
   *
   * @param pod a pod from {@link #get}
   */
  public List<Finding> unusableOnNode(Pod pod) {
    return entryOf(pod).unusableOnNode;
  }

  private Entry entryOf(Pod pod) {
    return requireNonNull(byNamespaceAndName.get(pod.namespace(), pod.name()));
  }

  /** Returns a pod if it has volumes and has not ended. */
  public Optional<Pod> get(String namespace, String name) {
    return Optional.ofNullable(byNamespaceAndName.get(namespace, name)).map(entry -> entry.pod);
  }

  /** Returns the pods for whose storage a fault is stored. */
  public List<OwnedPod> withFaults() {
    return byNamespaceAndName.values().stream()
        .filter(entry -> entry.storedHealth.state() == HealthState.UNHEALTHY)
        .map(entry -> new OwnedPod(entry.pod, entry.owner))
        .toList();
  }

  /** Returns the part of a pod's health that concerns the PVCs with these names. */
  PodStorageHealth restrictToClaims(
      Pod pod, PodStorageHealth health, Predicate<String> claimNames) {
    return new PodStorageHealth(
        pod.uid(),
        health.findings().stream().filter(each -> claimNames.test(each.claimName())).toList(),
        hasMonitoredClaim(pod, claimNames),
        health.healthySince());
  }

  List<Pod> inNamespace(String namespace) {
    return byNamespaceAndName.row(namespace).values().stream().map(entry -> entry.pod).toList();
  }

  List<Pod> usersOf(Claim claim) {
    return byClaim.get(key(claim)).stream().map(entry -> entry.pod).toList();
  }

  List<Pod> formerUsersOf(Claim claim) {
    return formerPods.usersOf(key(claim)).stream().map(OwnedPod::pod).toList();
  }

  /** Records that the watches work, so that each pod still has its observed health. */
  public void recordWatched(Instant now) {
    unusableOnNodes.recordWatched(now);
  }

  /** Brings the health of all pods, and the grace periods of all PVCs, up to date. */
  public void refresh(Instant now) {
    freshness.refresh(byClaim.keySet(), now); // publish() refreshes the PVCs that have a pod.
    byNamespaceAndName.values().forEach(entry -> publish(entry, now));
  }

  /** Returns the pods that are marked as changed, and clears the marks. */
  public List<OwnedPod> takeChanged() {
    List<OwnedPod> changed = List.copyOf(changedByUid.values());
    changedByUid.clear();
    return changed;
  }
}

package io.github.csihealth.reconcile.internal.view;

import static io.github.csihealth.reconcile.internal.safety.ObjectKeys.key;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Table;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.reconcile.PodStorageAges;
import io.github.csihealth.reconcile.internal.safety.Delivery;
import io.github.csihealth.reconcile.internal.safety.Owner;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The storage health of the watched pods of a {@code ClusterView}, and which of it has changed. */
public final class ObservedPods {
  /** A pod with what was last computed for it. */
  private static final class Entry {
    Pod pod;
    Owner owner;
    PodStorageHealth reported;
    @Nullable PodStorageHealth shown;

    Entry(Pod pod, Owner owner) {
      this.pod = pod;
      this.owner = owner;
      reported = new PodStorageHealth(pod.uid(), List.of(), false, null);
    }
  }

  private final ObservedClaims claims;
  private final ClaimFreshness freshness;
  private final FormerPods formerPods;
  private final PodStorageAges ages = new PodStorageAges();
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

  public void put(Pod pod, Owner owner, Delivery delivery, Instant now) {
    Entry entry = byNamespaceAndName.get(pod.namespace(), pod.name());
    if (entry == null || !entry.pod.uid().equals(pod.uid())) {
      remove(pod.namespace(), pod.name());
      formerPods.forgetPod(key(pod.namespace(), pod.name()));
      entry = new Entry(pod, owner);
    }
    if (pod.volumes().isEmpty()) {
      return;
    }
    if (!entry.pod.labels().equals(pod.labels()) || !entry.owner.equals(owner)) {
      entry.shown = null; // The pod may belong to another workload.
    }
    unindex(entry);
    entry.pod = pod;
    entry.owner = owner;
    byNamespaceAndName.put(pod.namespace(), pod.name(), entry);
    byNode.put(pod.nodeName(), entry);
    for (Pod.Volume volume : pod.volumes()) {
      byClaim.put(key(pod.namespace(), volume.claimName()), entry);
    }
    join(entry, delivery, now);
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
      var former = new OwnedPod(entry.pod, entry.owner);
      formerPods.add(former);
      changed(former);
    }
  }

  private void changed(OwnedPod pod) {
    changedByUid.put(pod.pod().uid(), pod);
  }

  private void unindex(Entry entry) {
    byNode.remove(entry.pod.nodeName(), entry);
    entry
        .pod
        .volumes()
        .forEach(volume -> byClaim.remove(key(entry.pod.namespace(), volume.claimName()), entry));
  }

  public void claimChanged(String key, Delivery delivery, Instant now) {
    byClaim.get(key).forEach(entry -> join(entry, delivery, now));
  }

  /** Records a node's CSINode, or with null its deletion. */
  public void putNode(String name, @Nullable CsiNode node, Delivery delivery, Instant now) {
    nodes.compute(name, (key, old) -> node);
    byNode.get(name).forEach(entry -> join(entry, delivery, now));
  }

  /** Marks the former pods of a PVC as changed, so that their owners learn of its new health. */
  public void claimHealthChanged(String key) {
    formerPods.of(key).forEach(this::changed);
  }

  public void claimDeleted(String key) {
    claimHealthChanged(key);
    formerPods.forgetClaim(key);
  }

  private void join(Entry entry, Delivery delivery, Instant now) {
    PodStorageHealth storage = claims.storageOf(entry.pod, nodes.get(entry.pod.nodeName()));
    entry.reported =
        delivery == Delivery.LIST ? ages.observeListed(storage, now) : ages.observe(storage, now);
    show(entry, now);
  }

  private PodStorageHealth show(Entry entry, Instant now) {
    updateGracePeriods(entry.pod, now);
    PodStorageHealth health = withFreshness(entry.pod, entry.reported, now);
    if (!health.equals(entry.shown)) {
      entry.shown = health;
      changed(new OwnedPod(entry.pod, entry.owner));
    }
    return health;
  }

  void updateGracePeriods(Pod pod, Instant now) {
    claims.of(pod).forEach(claim -> freshness.updateGracePeriod(claim, now));
  }

  /**
   * Returns the reported health, plus an unknown finding for each PVC whose health may be outdated.
   * Inline volumes count only if they have findings. Call {@link #updateGracePeriods} first.
   */
  PodStorageHealth withFreshness(Pod pod, PodStorageHealth reported, Instant now) {
    var findings = new ArrayList<>(reported.findings());
    for (Pod.Volume volume : pod.volumes()) {
      claims
          .get(key(pod.namespace(), volume.claimName()))
          .flatMap(claim -> freshness.unknownCondition(claim, now))
          .ifPresent(doubt -> findings.add(finding(volume, doubt)));
    }
    boolean isHealthy = reported.isReportedHealthy() || hasMonitored(pod, name -> true);
    return new PodStorageHealth(pod.uid(), findings, isHealthy, reported.healthySince());
  }

  private static Finding finding(Pod.Volume volume, VolumeHealthCondition doubt) {
    return new Finding(
        volume.name(), volume.claimName(), Source.NONE, doubt.status(), doubt, null, null);
  }

  private boolean hasMonitored(Pod pod, Predicate<String> claimNames) {
    return claims.of(pod).stream()
        .anyMatch(claim -> claimNames.test(claim.name()) && !freshness.isUnmonitored(claim));
  }

  /** The health of a pod from {@link #in} or {@link #usersOf}. */
  PodStorageHealth healthOf(Pod pod, Instant now) {
    return show(requireNonNull(byNamespaceAndName.get(pod.namespace(), pod.name())), now);
  }

  /** The part of a pod's health that concerns the PVCs with these names. */
  PodStorageHealth healthOf(Pod pod, Predicate<String> claimNames, Instant now) {
    PodStorageHealth all = healthOf(pod, now);
    return new PodStorageHealth(
        pod.uid(),
        all.findings().stream().filter(each -> claimNames.test(each.claimName())).toList(),
        hasMonitored(pod, claimNames),
        all.healthySince());
  }

  List<Pod> in(String namespace) {
    return byNamespaceAndName.row(namespace).values().stream().map(entry -> entry.pod).toList();
  }

  List<Pod> usersOf(Claim claim) {
    return byClaim.get(key(claim)).stream().map(entry -> entry.pod).toList();
  }

  List<Pod> formerUsersOf(Claim claim) {
    return formerPods.of(key(claim)).stream().map(OwnedPod::pod).toList();
  }

  public void refresh(Instant now) {
    freshness.refresh(byClaim.keySet(), now); // show() refreshes the PVCs that have a pod.
    byNamespaceAndName.values().forEach(entry -> show(entry, now));
  }

  public List<OwnedPod> takeChanged() {
    List<OwnedPod> changed = List.copyOf(changedByUid.values());
    changedByUid.clear();
    return changed;
  }
}

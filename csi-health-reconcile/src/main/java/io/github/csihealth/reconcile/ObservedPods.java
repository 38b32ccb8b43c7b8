package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.ObservedClaims.key;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Table;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.WorkloadHealth;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The storage health of the watched pods of a {@link ClusterView}, and which of it has changed. */
final class ObservedPods {
  /** Any change of a PVC, or of the monitor's leader, makes health stale for a shorter time. */
  private static final Duration STALE_GRACE = Duration.ofSeconds(30);

  private static final VolumeHealthCondition STALE =
      unknown("HealthStale", "the health monitor does not vouch for the PVC");
  private static final VolumeHealthCondition NO_HEARTBEAT =
      unknown("NoHeartbeat", "no heartbeat in a trusted namespace covers the PVC");
  private static final VolumeHealthCondition WATCH_DOWN =
      unknown("WatchDown", "the API server cannot be watched");

  /** A pod with what was last computed for it. */
  private static final class Entry {
    Pod pod;
    PodStorageHealth reported;
    @Nullable PodStorageHealth shown;

    /** By PVC UID. */
    Map<String, Instant> lastFresh = Map.of();

    Entry(Pod pod) {
      this.pod = pod;
      reported = new PodStorageHealth(pod.uid(), List.of(), false, null);
    }
  }

  private final ObservedClaims claims;
  private final Set<String> trustedNamespaces;
  private final PodStorageAges ages = new PodStorageAges();
  private final Table<String, String, Entry> byNamespaceAndName = HashBasedTable.create();
  private final SetMultimap<String, Entry> byClaim = HashMultimap.create();
  private final SetMultimap<String, Entry> byNode = HashMultimap.create();
  private final Map<String, CsiNode> nodes = new HashMap<>();
  private final Map<String, Heartbeat> heartbeats = new HashMap<>();
  private final Map<String, Pod> changedByUid = new LinkedHashMap<>();
  private boolean isWatched = true;

  ObservedPods(ObservedClaims claims, Set<String> trustedNamespaces) {
    this.claims = claims;
    this.trustedNamespaces = trustedNamespaces;
  }

  private static VolumeHealthCondition unknown(String reason, String message) {
    return new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, reason, message);
  }

  void put(Pod pod, boolean isListed, Instant now) {
    Entry entry = byNamespaceAndName.get(pod.namespace(), pod.name());
    if (entry == null || !entry.pod.uid().equals(pod.uid())) {
      remove(pod.namespace(), pod.name());
      entry = new Entry(pod);
    }
    if (pod.volumes().isEmpty()) {
      return;
    }
    if (!entry.pod.labels().equals(pod.labels())) {
      entry.shown = null; // It may match other selectors now.
    }
    unindex(entry);
    entry.pod = pod;
    byNamespaceAndName.put(pod.namespace(), pod.name(), entry);
    byNode.put(pod.nodeName(), entry);
    for (Pod.Volume volume : pod.volumes()) {
      byClaim.put(key(pod.namespace(), volume.claimName()), entry);
    }
    join(entry, isListed, now);
  }

  void remove(String namespace, String name) {
    Entry entry = byNamespaceAndName.remove(namespace, name);
    if (entry != null) {
      unindex(entry);
      ages.forget(entry.pod.uid());
      changedByUid.put(entry.pod.uid(), entry.pod);
    }
  }

  private void unindex(Entry entry) {
    byNode.remove(entry.pod.nodeName(), entry);
    entry
        .pod
        .volumes()
        .forEach(volume -> byClaim.remove(key(entry.pod.namespace(), volume.claimName()), entry));
  }

  void claimChanged(String key, boolean isListed, Instant now) {
    byClaim.get(key).forEach(entry -> join(entry, isListed, now));
  }

  /** Null if it was deleted. */
  void putNode(String name, @Nullable CsiNode node, boolean isListed, Instant now) {
    nodes.compute(name, (key, old) -> node);
    byNode.get(name).forEach(entry -> join(entry, isListed, now));
  }

  void putHeartbeat(String key, Optional<Heartbeat> heartbeat) {
    heartbeats.compute(key, (name, old) -> heartbeat.orElse(null));
  }

  void setWatched(boolean value) {
    isWatched = value;
  }

  private void join(Entry entry, boolean isListed, Instant now) {
    PodStorageHealth storage = claims.storageOf(entry.pod, nodes.get(entry.pod.nodeName()));
    entry.reported = isListed ? ages.observeListed(storage, now) : ages.observe(storage, now);
    show(entry, now);
  }

  /** Adds what nobody vouches for as unknown. Inline volumes count only if they have findings. */
  private PodStorageHealth show(Entry entry, Instant now) {
    var findings = new ArrayList<>(entry.reported.findings());
    var lastFresh = new HashMap<String, Instant>();
    for (Pod.Volume volume : entry.pod.volumes()) {
      claims
          .get(key(entry.pod.namespace(), volume.claimName()))
          .filter(Claim::isBound)
          .flatMap(claim -> doubt(claim, entry.lastFresh.get(claim.uid()), lastFresh, now))
          .map(
              doubt ->
                  new Finding(
                      volume.name(),
                      volume.claimName(),
                      Source.NONE,
                      doubt.status(),
                      doubt,
                      null,
                      null))
          .ifPresent(findings::add);
    }
    entry.lastFresh = Map.copyOf(lastFresh);
    var health =
        new PodStorageHealth(
            entry.pod.uid(),
            findings,
            entry.reported.isReportedHealthy() || hasClaims(entry.pod),
            entry.reported.healthySince());
    if (!health.equals(entry.shown)) {
      entry.shown = health;
      changedByUid.put(entry.pod.uid(), entry.pod);
    }
    return health;
  }

  private static boolean hasClaims(Pod pod) {
    return pod.volumes().stream().anyMatch(volume -> !volume.claimName().isEmpty());
  }

  private Optional<VolumeHealthCondition> doubt(
      Claim claim, @Nullable Instant wasFresh, Map<String, Instant> lastFresh, Instant now) {
    Freshness freshness =
        claims
            .volumeOf(claim)
            .map(volume -> Freshness.of(claim, volume, heartbeats.values(), trustedNamespaces, now))
            .orElse(Freshness.STALE);
    Instant fresh = freshness == Freshness.FRESH ? now : wasFresh;
    if (!isWatched) {
      return Optional.of(WATCH_DOWN);
    } else if (fresh != null && now.isBefore(fresh.plus(STALE_GRACE))) {
      lastFresh.put(claim.uid(), fresh);
      return Optional.empty();
    }
    return Optional.of(freshness == Freshness.STALE ? STALE : NO_HEARTBEAT);
  }

  WorkloadHealth select(String namespace, LabelSelector selector, Instant now) {
    var pods = new HashMap<String, PodStorageHealth>();
    for (Entry entry : byNamespaceAndName.row(namespace).values()) {
      if (selector.matches(entry.pod.labels())) {
        PodStorageHealth health = show(entry, now);
        if (health.state() != HealthState.NOT_REPORTED) {
          pods.put(entry.pod.name(), health);
        }
      }
    }
    return new WorkloadHealth(pods, now);
  }

  void refresh(Instant now) {
    byNamespaceAndName.values().forEach(entry -> show(entry, now));
  }

  List<Pod> takeChanged() {
    List<Pod> changed = List.copyOf(changedByUid.values());
    changedByUid.clear();
    return changed;
  }
}

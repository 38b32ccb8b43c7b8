package io.github.csihealth.operator.internal.view;

import static io.github.csihealth.reconcile.internal.objects.ObjectKeys.key;
import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toUnmodifiableMap;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.operator.internal.objects.LifecycleFields;
import io.github.csihealth.operator.internal.objects.VolumeFields;
import io.github.csihealth.operator.internal.safety.FaultSightings;
import io.github.csihealth.operator.internal.safety.Owner;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.ResourceVersions;
import java.time.Instant;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** The watched PVCs and PersistentVolumes of a {@code ClusterView}. */
public final class ObservedClaims {
  private static final String PROVISIONER = "volume.kubernetes.io/storage-provisioner";
  private static final String MIGRATED_TO = "pv.kubernetes.io/migrated-to";

  /** The driver of a {@link PersistentVolume} that is not a CSI volume. */
  private static final String NO_CSI_DRIVER = "";

  /**
   * The metadata that a {@link Claim} omits. An unreadable creation time is {@link Instant#MAX}.
   */
  private record Metadata(
      Instant created, boolean isTerminating, Owner owner, Map<String, String> labels) {
    static Metadata read(JsonNode claim) {
      return new Metadata(
          LifecycleFields.creationTime(claim),
          ObjectFields.isTerminating(claim),
          Owner.controllerOrFirst(claim),
          ObjectFields.labels(claim).properties().stream()
              .collect(toUnmodifiableMap(Map.Entry::getKey, label -> label.getValue().asText())));
    }
  }

  private final Map<String, Claim> claimsByKey = new HashMap<>();
  private final Map<String, Metadata> metadataByKey = new HashMap<>();
  private final SetMultimap<String, String> keysByNamespace = HashMultimap.create();
  private final Map<String, PersistentVolume> volumesByName = new HashMap<>();
  private final Map<String, String> nodeByVolume = new HashMap<>();

  /**
   * The in-tree PVs, each with the CSI driver that it was migrated to. They are used only to match
   * a PV with the storage health on its CSINode; no monitor polls in-tree volumes.
   */
  private final Map<String, PersistentVolume> migratedByName = new HashMap<>();

  /** By PV name, the driver of each bound PV whose PVC is outside of the watched namespaces. */
  private final Map<String, String> driverByUnwatchedVolume = new HashMap<>();

  private final FaultSightings<VolumeHealthStatusType> sightings = new FaultSightings<>();
  private final ViewOptions options;

  public ObservedClaims(ViewOptions options) {
    this.options = options;
  }

  public void put(Claim claim, JsonNode json, Instant now) {
    Claim previous = claimsByKey.put(key(claim), claim);
    if (previous != null && !previous.uid().equals(claim.uid())) {
      sightings.forget(previous.uid());
    }
    sightings.observe(claim.uid(), statusesOf(claim), now);
    keysByNamespace.put(claim.namespace(), key(claim));
    metadataByKey.put(key(claim), Metadata.read(json));
  }

  /** The statuses in the PVC's health, and in the reports of csi-addons on it. */
  private static Set<VolumeHealthStatusType> statusesOf(Claim claim) {
    var statuses = EnumSet.noneOf(VolumeHealthStatusType.class);
    claim.health().conditions().forEach(condition -> statuses.add(condition.status()));
    for (VolumeHealthStatus report : claim.nodeHealth().values()) {
      report.conditions().forEach(condition -> statuses.add(condition.status()));
    }
    return statuses;
  }

  /** Records that the watches work, so that each PVC still has its observed health. */
  public void recordWatched(Instant now) {
    sightings.recordWatched(now);
  }

  /** When the PVC was last seen with none of these statuses; empty if it never was. */
  public Optional<Instant> lastSeenWithout(Claim claim, Set<VolumeHealthStatusType> statuses) {
    return sightings.lastSeenWithout(claim.uid(), statuses);
  }

  /** Removes the PVC with this key, and returns its last version. */
  public Optional<Claim> remove(String key) {
    metadataByKey.remove(key);
    Optional<Claim> removed = Optional.ofNullable(claimsByKey.remove(key));
    removed.ifPresent(claim -> keysByNamespace.remove(claim.namespace(), key));
    removed.ifPresent(claim -> sightings.forget(claim.uid()));
    return removed;
  }

  public void put(PersistentVolume volume, JsonNode json) {
    removeVolume(volume.name());
    volumesByName.put(volume.name(), volume);
    PersistentVolume.fromMigratedTree(json)
        .ifPresent(migrated -> migratedByName.put(volume.name(), migrated));
    VolumeFields.pinnedNode(json).ifPresent(node -> nodeByVolume.put(volume.name(), node));
    if (volume.isBound() && !options.isWatched(VolumeFields.claimNamespace(json))) {
      driverByUnwatchedVolume.put(volume.name(), volume.driver());
    }
  }

  public void removeVolume(String name) {
    volumesByName.remove(name);
    migratedByName.remove(name);
    nodeByVolume.remove(name);
    driverByUnwatchedVolume.remove(name);
  }

  /** The node that the volume of this PVC is pinned to. */
  public Optional<String> nodeOf(Claim claim) {
    return Optional.ofNullable(nodeByVolume.get(claim.volumeName()));
  }

  public Optional<Claim> get(String key) {
    return Optional.ofNullable(claimsByKey.get(key));
  }

  public Collection<Claim> all() {
    return claimsByKey.values();
  }

  public List<Claim> inNamespace(String namespace) {
    return keysByNamespace.get(namespace).stream().flatMap(key -> get(key).stream()).toList();
  }

  Map<String, String> labels(Claim claim) {
    return metadataOf(claim).labels;
  }

  public boolean isTerminating(Claim claim) {
    return metadataOf(claim).isTerminating;
  }

  public Owner owner(Claim claim) {
    return metadataOf(claim).owner;
  }

  public Instant created(Claim claim) {
    return metadataOf(claim).created;
  }

  private Metadata metadataOf(Claim claim) {
    return requireNonNull(metadataByKey.get(key(claim)));
  }

  /** The PV of this PVC, if the two are bound to each other. */
  public Optional<PersistentVolume> volumeOf(Claim claim) {
    return Optional.ofNullable(volumesByName.get(claim.volumeName()))
        .filter(volume -> volume.isBoundTo(claim));
  }

  /**
   * Returns the PV of a PVC. If RBAC forbids watching PVs, returns a substitute whose driver is the
   * PVC's provisioner; a statically provisioned volume has none.
   */
  public Optional<PersistentVolume> volumeOrSubstitute(Claim claim) {
    if (!options.areVolumesForbidden()) {
      return volumeOf(claim);
    }
    String provisioner = claim.annotations().get(PROVISIONER);
    if (provisioner == null) {
      return Optional.empty();
    }
    // In-tree provisioners have a slash in their name, which no CSI driver has.
    boolean isInTree = provisioner.contains("/") || claim.annotations().containsKey(MIGRATED_TO);
    String driver = isInTree ? NO_CSI_DRIVER : provisioner;
    return Optional.of(
        new PersistentVolume(
            claim.volumeName(),
            driver,
            /* volumeHandle= */ "",
            claim.uid(),
            /* isBound= */ true,
            /* accessModes= */ Set.of(),
            VolumeMode.FILESYSTEM));
  }

  /** The CSI driver of the PVC's volume; the empty string if it has none, or its PV is unknown. */
  public String driverOf(Claim claim) {
    return volumeOrSubstitute(claim).map(PersistentVolume::driver).orElse("");
  }

  /** The other bound PVCs of the same driver that are not being deleted. */
  public List<Claim> peersOf(Claim claim) {
    String driver = driverOf(claim);
    return claimsByKey.values().stream()
        .filter(other -> !other.uid().equals(claim.uid()) && driverOf(other).equals(driver))
        .filter(other -> other.isBound() && !isTerminating(other))
        .toList();
  }

  /** Whether the driver of this PVC has volumes outside of the watched namespaces. */
  public boolean hasUnwatchedPeers(Claim claim) {
    return driverByUnwatchedVolume.containsValue(driverOf(claim));
  }

  /** The PVCs of the pod that exist. */
  public List<Claim> usedBy(Pod pod) {
    return pod.volumes().stream()
        .flatMap(volume -> get(key(pod.namespace(), volume.claimName())).stream())
        .toList();
  }

  /** The existing PVCs of the pod's volumes with these names. */
  public List<Claim> usedBy(Pod pod, Set<String> volumes) {
    return pod.volumes().stream()
        .filter(volume -> volumes.contains(volume.name()))
        .flatMap(volume -> get(key(pod.namespace(), volume.claimName())).stream())
        .toList();
  }

  /** What the pod, its PVCs and its CSINode, if there is one, store about the pod's storage. */
  public PodStorageHealth storageOf(Pod pod, @Nullable CsiNode node) {
    List<Claim> claims = usedBy(pod);
    List<PersistentVolume> volumes =
        claims.stream()
            .flatMap(claim -> volumeOf(claim).stream())
            .map(volume -> migratedByName.getOrDefault(volume.name(), volume))
            .toList();
    return PodStorageHealth.of(pod, claims, volumes, node);
  }

  /**
   * Whether the watch has delivered every change that this list of all PVCs shows.
   *
   * @param wasDeleted whether the watch has delivered the deletion of the PVC with this UID. A long
   *     list is seconds old when it ends, so it can still have that PVC.
   */
  public boolean areAsNewAs(List<JsonNode> listed, Predicate<String> wasDeleted) {
    var unlisted = new HashMap<>(claimsByKey);
    String newestListed = ""; // Older than every resourceVersion.
    for (JsonNode object : listed) {
      String version = ObjectFields.resourceVersion(object);
      Claim observed =
          unlisted.remove(key(ObjectFields.namespace(object), ObjectFields.name(object)));
      if (observed == null && !wasDeleted.test(ObjectFields.uid(object))) {
        return false; // The watch has not delivered the creation.
      }
      if (observed != null && ResourceVersions.isOlder(observed.resourceVersion(), version)) {
        return false; // The watch has not delivered an update.
      }
      if (ResourceVersions.isOlder(newestListed, version)) {
        newestListed = version;
      }
    }
    // An observed PVC that the list lacks must be newer than all listed ones. Otherwise it was
    // deleted, and the watch has not delivered that.
    for (Claim claim : unlisted.values()) {
      if (!ResourceVersions.isOlder(newestListed, claim.resourceVersion())) {
        return false;
      }
    }
    return true;
  }
}

package io.github.csihealth.examples.monitor.status.inventory;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The objects of a cluster or dump, each reduced to what concerns health. Thread-safe: with {@code
 * --watch}, informers update the stores while a report reads them.
 */
public final class Inventory {

  // Each store gets a function that reduces an object. If the kind can have conditions, a second
  // function counts them.
  private final ObjectStore<ClaimEntry> claims =
      new ObjectStore<>(
          json -> Optional.of(ClaimEntry.of(json)),
          entry -> Conditions.storedIn(entry.claim()).size());
  private final ObjectStore<PodEntry> pods =
      new ObjectStore<>(
          json -> Optional.of(PodEntry.of(json)), entry -> Conditions.storedIn(entry.pod()).size());
  private final ObjectStore<CsiNode> nodes =
      new ObjectStore<>(
          json -> Optional.of(CsiNode.parse(json.toString())),
          node -> Conditions.storedIn(node).size());
  private final ObjectStore<VolumeEntry> volumes =
      new ObjectStore<>(json -> Optional.of(VolumeEntry.of(json)));
  private final ObjectStore<EventEntry> events =
      new ObjectStore<>(EventEntry::of, Inventory::countConditions);
  private final ObjectStore<LeaseEntry> leases =
      new ObjectStore<>(json -> Optional.of(LeaseEntry.of(json)));

  private static int countConditions(EventEntry event) {
    return event instanceof EventEntry.OfHealth entry ? entry.health().conditions().size() : 0;
  }

  public ObjectStore<ClaimEntry> claims() {
    return claims;
  }

  public ObjectStore<PodEntry> pods() {
    return pods;
  }

  public ObjectStore<CsiNode> nodes() {
    return nodes;
  }

  public ObjectStore<VolumeEntry> volumes() {
    return volumes;
  }

  public ObjectStore<LeaseEntry> leases() {
    return leases;
  }

  public ObjectStore<?> of(Kind kind) {
    return switch (kind) {
      case CLAIM -> claims;
      case POD -> pods;
      case NODE -> nodes;
      case VOLUME -> volumes;
      case EVENT -> events;
      case LEASE -> leases;
    };
  }

  public <T extends EventEntry> Stream<T> events(Class<T> type) {
    return events.all().filter(type::isInstance).map(type::cast);
  }

  /**
   * Returns the PV that a PVC names. A dump can have several PVs with that name and different UIDs;
   * then a PV that is bound to the PVC is preferred.
   */
  public Optional<PersistentVolume> volumeOf(Claim claim) {
    return volumesNamedBy(claim)
        .map(VolumeEntry::volume)
        .max(Comparator.comparing(volume -> volume.isBoundTo(claim)));
  }

  public boolean hasMigratedVolume(Claim claim) {
    return volumesNamedBy(claim).anyMatch(VolumeEntry::isMigrated);
  }

  private Stream<VolumeEntry> volumesNamedBy(Claim claim) {
    return volumes.named(/* namespace= */ "", claim.volumeName());
  }

  /**
   * Returns the PVCs that a volume names, of which a dump can have several. The PVC of an ephemeral
   * volume counts only if the pod owns it.
   */
  public Stream<ClaimEntry> claimsOf(Pod pod, Pod.Volume volume) {
    return claims
        .named(pod.namespace(), volume.claimName())
        .filter(entry -> !volume.isEphemeral() || entry.claim().ownerPodUid().equals(pod.uid()));
  }

  public Stream<ClaimEntry> claimsOf(Pod pod) {
    return pod.volumes().stream().flatMap(volume -> claimsOf(pod, volume));
  }
}

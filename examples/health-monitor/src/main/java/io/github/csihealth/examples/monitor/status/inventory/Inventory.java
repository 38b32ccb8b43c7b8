package io.github.csihealth.examples.monitor.status.inventory;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import java.util.Comparator;
import java.util.Optional;
import java.util.stream.Stream;

/** The objects of a cluster or dump, each reduced to what concerns health. Thread-safe. */
public final class Inventory {

  public final ObjectStore<ClaimEntry> claims =
      new ObjectStore<>(
          json -> Optional.of(ClaimEntry.of(json)),
          entry -> Condition.storedIn(entry.claim()).size());
  public final ObjectStore<PodEntry> pods =
      new ObjectStore<>(
          json -> Optional.of(PodEntry.of(json)), entry -> Condition.storedIn(entry.pod()).size());
  public final ObjectStore<CsiNode> nodes =
      new ObjectStore<>(
          json -> Optional.of(CsiNode.parse(json.toString())),
          node -> Condition.storedIn(node).size());
  public final ObjectStore<VolumeEntry> volumes =
      new ObjectStore<>(json -> Optional.of(VolumeEntry.of(json)), volume -> 0);
  private final ObjectStore<EventEntry> events =
      new ObjectStore<>(
          EventEntry::of,
          event -> event instanceof EventEntry.OfHealth of ? of.health().conditions().size() : 0);
  public final ObjectStore<LeaseEntry> leases =
      new ObjectStore<>(json -> Optional.of(LeaseEntry.of(json)), lease -> 0);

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

  public Optional<PersistentVolume> volumeOf(Claim claim) {
    return volumes
        .named("", claim.volumeName())
        .map(VolumeEntry::volume)
        .max(Comparator.comparing(volume -> volume.isBoundTo(claim)));
  }

  public boolean hasMigratedVolume(Claim claim) {
    return volumes.named("", claim.volumeName()).anyMatch(VolumeEntry::isMigrated);
  }

  public Stream<ClaimEntry> claimsOf(Pod pod, Pod.Volume volume) {
    return claims
        .named(pod.namespace(), volume.claimName())
        .filter(entry -> !volume.isEphemeral() || entry.claim().ownerPodUid().equals(pod.uid()));
  }

  public Stream<ClaimEntry> claimsOf(Pod pod) {
    return pod.volumes().stream().flatMap(volume -> claimsOf(pod, volume));
  }
}

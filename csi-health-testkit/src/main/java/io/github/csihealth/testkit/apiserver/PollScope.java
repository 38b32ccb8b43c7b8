package io.github.csihealth.testkit.apiserver;

import static java.util.Comparator.comparing;
import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.TreeMultiset;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.internal.ObjectIndex;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/**
 * Selects the PVCs and PVs that a poll of the {@link FakeMonitor} must visit. A controller that
 * observes only these writes the same health and the same heartbeat as one that observes all. The
 * server's lock guards this class.
 *
 * <p>A volume, which is identified by the name of its PV, is <em>settled</em> if a controller has
 * nothing to write to its PVC, and need not list the PVC as an exception in the heartbeat. A change
 * of the PV, the PVC or the driver's response unsettles the volume. A poll visits:
 *
 * <ul>
 *   <li>all unsettled volumes;
 *   <li>the PVC that changed last, because a heartbeat covers PVCs only up to the newest
 *       resourceVersion that its controller has observed;
 *   <li>one settled volume of each {@link Group}, because a heartbeat also records whether the poll
 *       has found any working volume.
 * </ul>
 */
final class PollScope implements ObjectIndex {

  /** The objects that a poll visits, sorted by namespace and name. */
  record Selection(List<Claim> claims, List<PersistentVolume> volumes) {}

  /** The settled volumes of a driver whose conditions have the same statuses. */
  private record Group(String driver, Set<VolumeHealthStatusType> statuses) {}

  private record Handle(String driver, String id) {
    static Handle of(PersistentVolume volume) {
      return new Handle(volume.driver(), volume.volumeHandle());
    }
  }

  private final NavigableMap<Long, Claim> claimsByVersion = new TreeMap<>();
  private final SetMultimap<String, Claim> claimsByUid = HashMultimap.create();
  private final SetMultimap<String, Claim> boundClaimsByVolume = HashMultimap.create();
  private final Map<String, PersistentVolume> volumesByName = new HashMap<>();
  private final SetMultimap<Handle, String> volumesByHandle = HashMultimap.create();
  private final Multiset<String> drivers = TreeMultiset.create();

  // The linked collections iterate in a time that does not depend on how large they once were.
  private final Set<String> unsettled = new LinkedHashSet<>();
  private final SetMultimap<Group, String> settledByGroup = LinkedHashMultimap.create();
  private final Map<String, Group> groupsByVolume = new HashMap<>();

  @Override
  public void add(String resource, JsonNode object) {
    if (resource.equals(FakeObjects.CLAIMS)) {
      addClaim(Claim.fromTree(object));
    } else if (resource.equals(FakeObjects.VOLUMES)) {
      addVolume(PersistentVolume.fromTree(object));
    }
  }

  @Override
  public void remove(String resource, JsonNode object) {
    if (resource.equals(FakeObjects.CLAIMS)) {
      removeClaim(Claim.fromTree(object));
    } else if (resource.equals(FakeObjects.VOLUMES)) {
      removeVolume(PersistentVolume.fromTree(object));
    }
  }

  private void addClaim(Claim claim) {
    claimsByVersion.put(Long.valueOf(claim.resourceVersion()), claim);
    claimsByUid.put(claim.uid(), claim);
    if (claim.isBound()) {
      boundClaimsByVolume.put(claim.volumeName(), claim);
      unsettle(claim.volumeName());
    }
  }

  private void removeClaim(Claim claim) {
    claimsByVersion.remove(Long.valueOf(claim.resourceVersion()));
    claimsByUid.remove(claim.uid(), claim);
    boundClaimsByVolume.remove(claim.volumeName(), claim);
    unsettle(claim.volumeName());
  }

  private void addVolume(PersistentVolume volume) {
    volumesByName.put(volume.name(), volume);
    unsettle(volume.name());
    if (isCsi(volume)) {
      drivers.add(volume.driver());
      volumesByHandle.get(Handle.of(volume)).forEach(this::unsettle);
      volumesByHandle.put(Handle.of(volume), volume.name());
    }
  }

  private void removeVolume(PersistentVolume volume) {
    volumesByName.remove(volume.name());
    unsettle(volume.name());
    drivers.remove(volume.driver());
    volumesByHandle.remove(Handle.of(volume), volume.name());
  }

  private static boolean isCsi(PersistentVolume volume) {
    return !volume.driver().isEmpty();
  }

  /** Returns the drivers of all PVs. */
  List<String> drivers() {
    return List.copyOf(drivers.elementSet());
  }

  /** Returns the PVC that changed last; empty if there are no PVCs. */
  Optional<Claim> newestClaim() {
    return Optional.ofNullable(claimsByVersion.lastEntry()).map(Map.Entry::getValue);
  }

  /** Returns the names of the unsettled volumes. Their PVs need not exist. */
  List<String> unsettledVolumes() {
    return List.copyOf(unsettled);
  }

  /** Makes polls visit a volume until it settles again. */
  void unsettle(String volume) {
    unsettled.add(volume);
    settledByGroup.remove(groupsByVolume.remove(volume), volume);
  }

  void unsettleAll() {
    volumesByName.keySet().forEach(this::unsettle);
  }

  /** Returns the objects that a poll must visit now. */
  Selection select() {
    var names = new TreeSet<>(unsettled);
    for (Collection<String> group : settledByGroup.asMap().values()) {
      names.add(group.iterator().next());
    }
    var claims = new TreeSet<>(comparing(Claim::namespace).thenComparing(Claim::name));
    newestClaim().ifPresent(claims::add);
    for (String name : names) {
      claims.addAll(boundClaimsByVolume.get(name));
    }
    // To a controller, an object that is left out does not exist. So add those that the others
    // refer to.
    for (PersistentVolume volume : existingVolumes(names)) {
      claims.addAll(claimsByUid.get(volume.claimUid()));
    }
    claims.stream().filter(Claim::isBound).map(Claim::volumeName).forEach(names::add);
    return new Selection(List.copyOf(claims), existingVolumes(names));
  }

  private List<PersistentVolume> existingVolumes(Set<String> names) {
    var volumes = new ArrayList<PersistentVolume>();
    for (String name : names) {
      PersistentVolume volume = volumesByName.get(name);
      if (volume != null) {
        volumes.add(volume);
      }
    }
    return volumes;
  }

  /**
   * Settles each volume that later polls can leave out. Call this only after the controllers of all
   * drivers have visited the {@linkplain #select selection}.
   *
   * @param responses returns the report for the name of a PV, or empty if its health RPC fails
   */
  void settle(Function<String, Optional<VolumeHealthReport>> responses) {
    for (String name : unsettledVolumes()) {
      PersistentVolume volume = volumesByName.get(name);
      Optional<VolumeHealthReport> response = responses.apply(name);
      if (isOfNoConcern(name)) {
        unsettled.remove(name);
      } else if (volume != null && response.isPresent() && isUpToDate(volume, response.get())) {
        var group = new Group(volume.driver(), statusesOf(response.get()));
        unsettled.remove(name);
        settledByGroup.put(group, name);
        groupsByVolume.put(name, group);
      }
    }
  }

  /** Whether no controller monitors the volume, and no heartbeat has an exception for it. */
  private boolean isOfNoConcern(String name) {
    PersistentVolume volume = volumesByName.get(name);
    if (volume == null) {
      return !boundClaimsByVolume.containsKey(name);
    }
    if (!isCsi(volume)) {
      return true;
    }
    return !volume.isBound() && !boundClaimsByVolume.containsKey(name) && hasOwnHandle(volume);
  }

  /** Whether the PV has exactly one PVC, which stores the result of a complete check. */
  private boolean isUpToDate(PersistentVolume volume, VolumeHealthReport report) {
    Set<Claim> claims = boundClaimsByVolume.get(volume.name());
    if (claims.size() != 1 || !hasOwnHandle(volume) || report.isUnknown()) {
      return false;
    }
    Claim claim = claims.iterator().next();
    var stored = new HashSet<>(claim.health().conditions());
    return volume.isBoundTo(claim) && stored.equals(new HashSet<>(report.faults()));
  }

  /** PVs that share a handle also share a report, so a poll must visit them together. */
  private boolean hasOwnHandle(PersistentVolume volume) {
    return volumesByHandle.get(Handle.of(volume)).size() == 1;
  }

  private static Set<VolumeHealthStatusType> statusesOf(VolumeHealthReport report) {
    return report.faults().stream().map(VolumeHealthCondition::status).collect(toSet());
  }
}

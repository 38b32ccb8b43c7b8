package io.github.csihealth.testkit.kubelet;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.HashMultimap;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.collect.SetMultimap;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.testkit.internal.ObjectIndex;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Counts the uses of an in-memory server's volumes as its objects change, for the {@link
 * NoVolumeWarning}. A <em>use</em> is one volume of one pod. The server's lock guards this class.
 */
final class VolumeUses implements ObjectIndex {
  private static final int ADD = 1;
  private static final int REMOVE = -1;

  private record ClaimName(String namespace, String name) {}

  private record DriverOnNode(String driver, String node) {}

  private final Map<ClaimName, Claim> claims = new HashMap<>();
  private final SetMultimap<String, ClaimName> claimsByVolume = HashMultimap.create();
  private final Map<String, PersistentVolume> volumes = new HashMap<>();
  private final Multiset<DriverOnNode> registeredDrivers = HashMultiset.create();
  private int podCount;

  /** The node of each use of a PVC. The PVC need not exist. */
  private final Map<ClaimName, Multiset<String>> nodesByClaim = new HashMap<>();

  // A use whose PVC is bound to a PV is counted in both multisets, and any other in unboundUses.
  private final Multiset<String> usedVolumes = HashMultiset.create();
  private final Multiset<DriverOnNode> usedDrivers = HashMultiset.create();
  private int unboundUses;

  /**
   * Whether the server has pods, and a volume that no kubelet polls. A volume counts as polled if a
   * pod uses it on one of the other nodes, or on a node whose CSINode lists its driver.
   */
  boolean hasVolumeWithoutKubelet(Set<String> otherNodes) {
    boolean hasUnusedVolume = usedVolumes.elementSet().size() < volumes.size();
    if (unboundUses > 0 || (podCount > 0 && hasUnusedVolume)) {
      return true;
    }
    return usedDrivers.elementSet().stream()
        .anyMatch(used -> !otherNodes.contains(used.node()) && !registeredDrivers.contains(used));
  }

  @Override
  public void add(String resource, JsonNode object) {
    update(resource, object, ADD);
  }

  @Override
  public void remove(String resource, JsonNode object) {
    update(resource, object, REMOVE);
  }

  private void update(String resource, JsonNode object, int sign) {
    switch (resource) {
      case "pods" -> updatePod(Pod.fromTree(object), sign);
      case "persistentvolumeclaims" -> updateClaim(Claim.fromTree(object), sign);
      case "persistentvolumes" -> updateVolume(PersistentVolume.fromTree(object), sign);
      case "csinodes.storage.k8s.io" -> updateCsiNode(CsiNode.fromTree(object), sign);
      default -> {}
    }
  }

  private void updatePod(Pod pod, int sign) {
    podCount += sign;
    for (Pod.Volume volume : pod.volumes()) {
      var claim = new ClaimName(pod.namespace(), volume.claimName());
      adjust(nodesUsing(claim), pod.nodeName(), sign);
      countUses(claim, pod.nodeName(), sign);
    }
  }

  private void updateClaim(Claim claim, int sign) {
    var name = new ClaimName(claim.namespace(), claim.name());
    countAllUses(name, REMOVE);
    if (sign == ADD) {
      claims.put(name, claim);
      claimsByVolume.put(claim.volumeName(), name);
    } else {
      claims.remove(name);
      claimsByVolume.remove(claim.volumeName(), name);
    }
    countAllUses(name, ADD);
  }

  private void updateVolume(PersistentVolume volume, int sign) {
    Set<ClaimName> affected = claimsByVolume.get(volume.name());
    affected.forEach(claim -> countAllUses(claim, REMOVE));
    if (sign == ADD) {
      volumes.put(volume.name(), volume);
    } else {
      volumes.remove(volume.name());
    }
    affected.forEach(claim -> countAllUses(claim, ADD));
  }

  private void updateCsiNode(CsiNode csiNode, int sign) {
    for (String driver : csiNode.drivers()) {
      adjust(registeredDrivers, new DriverOnNode(driver, csiNode.name()), sign);
    }
  }

  private Multiset<String> nodesUsing(ClaimName claim) {
    return nodesByClaim.computeIfAbsent(claim, key -> HashMultiset.create());
  }

  /** Adds all uses of a PVC to the counts, or removes them, according to its current binding. */
  private void countAllUses(ClaimName claim, int sign) {
    for (Multiset.Entry<String> uses : nodesUsing(claim).entrySet()) {
      countUses(claim, uses.getElement(), sign * uses.getCount());
    }
  }

  private void countUses(ClaimName claim, String node, int delta) {
    Optional<PersistentVolume> bound = findBoundVolume(claim);
    if (bound.isEmpty()) {
      unboundUses += delta;
      return;
    }
    adjust(usedVolumes, bound.get().name(), delta);
    adjust(usedDrivers, new DriverOnNode(bound.get().driver(), node), delta);
  }

  private Optional<PersistentVolume> findBoundVolume(ClaimName name) {
    Claim claim = claims.get(name);
    if (claim == null) {
      return Optional.empty();
    }
    return Optional.ofNullable(volumes.get(claim.volumeName()))
        .filter(volume -> volume.isBoundTo(claim));
  }

  private static <T> void adjust(Multiset<T> counts, T element, int delta) {
    counts.setCount(element, counts.count(element) + delta);
  }
}

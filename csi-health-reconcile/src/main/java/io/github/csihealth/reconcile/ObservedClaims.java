package io.github.csihealth.reconcile;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.PodStorageHealth;
import io.github.csihealth.reconcile.internal.queue.ResourceVersions;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The watched PVCs and PersistentVolumes of a {@link ClusterView}. */
final class ObservedClaims {
  private final Map<String, Claim> claimsByKey = new HashMap<>();
  private final Set<String> terminatingKeys = new HashSet<>();
  private final Map<String, PersistentVolume> volumesByName = new HashMap<>();

  static String key(String namespace, String name) {
    return namespace + "/" + name;
  }

  static String key(Claim claim) {
    return key(claim.namespace(), claim.name());
  }

  void put(Claim claim, boolean isTerminating) {
    remove(key(claim));
    claimsByKey.put(key(claim), claim);
    if (isTerminating) {
      terminatingKeys.add(key(claim));
    }
  }

  Optional<Claim> remove(String key) {
    terminatingKeys.remove(key);
    return Optional.ofNullable(claimsByKey.remove(key));
  }

  void put(PersistentVolume volume) {
    volumesByName.put(volume.name(), volume);
  }

  void removeVolume(String name) {
    volumesByName.remove(name);
  }

  Optional<Claim> get(String key) {
    return Optional.ofNullable(claimsByKey.get(key));
  }

  Collection<Claim> all() {
    return claimsByKey.values();
  }

  boolean isTerminating(Claim claim) {
    return terminatingKeys.contains(key(claim));
  }

  /** The PV that this PVC is bound to, if both say so. */
  Optional<PersistentVolume> volumeOf(Claim claim) {
    return Optional.ofNullable(volumesByName.get(claim.volumeName()))
        .filter(volume -> volume.isBoundTo(claim));
  }

  /** Those of the pod's PVCs that exist. */
  List<Claim> of(Pod pod) {
    return pod.volumes().stream()
        .flatMap(volume -> get(key(pod.namespace(), volume.claimName())).stream())
        .toList();
  }

  PodStorageHealth storageOf(Pod pod, @Nullable CsiNode node) {
    List<Claim> claims = of(pod);
    List<PersistentVolume> volumes =
        claims.stream().flatMap(claim -> volumeOf(claim).stream()).toList();
    return PodStorageHealth.of(pod, claims, volumes, node);
  }

  /** Whether the watch has delivered every change that this list of all PVCs shows. */
  boolean areAsNewAs(List<JsonNode> listed) {
    var unlisted = new HashMap<>(claimsByKey);
    String newest = "";
    for (JsonNode object : listed) {
      JsonNode metadata = object.path("metadata");
      String version = metadata.path("resourceVersion").asText();
      Claim observed =
          unlisted.remove(key(metadata.path("namespace").asText(), metadata.path("name").asText()));
      if (observed == null || ResourceVersions.isOlder(observed.resourceVersion(), version)) {
        return false;
      }
      newest = ResourceVersions.isOlder(newest, version) ? version : newest;
    }
    for (Claim createdSince : unlisted.values()) {
      if (!ResourceVersions.isOlder(newest, createdSince.resourceVersion())) {
        return false;
      }
    }
    return true;
  }
}

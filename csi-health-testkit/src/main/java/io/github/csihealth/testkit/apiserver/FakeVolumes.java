package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.VOLUMES;
import static io.github.csihealth.testkit.apiserver.FakeObjects.volumeNameOf;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Maps;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Provisions and reclaims the volumes of a {@link FakeCluster}. {@link #sync} and the methods that
 * take a change run under the server's lock, and any thread may call the other methods.
 */
final class FakeVolumes {
  private final InMemoryApiServer server;
  private final FakeObjects objects;
  private final FakeNodes nodes;

  /** A description of each destroyed PV, by its UID, oldest first. */
  private final Map<String, String> destroyed = Collections.synchronizedMap(new LinkedHashMap<>());

  /** The PVCs that wait for a volume. {@link #sync} has nothing to do for the others. */
  private final Map<ObjectKey, ObjectNode> pendingClaims = new TreeMap<>();

  /** The PVs that were created or changed since the last {@link #sync}. */
  private final Map<ObjectKey, ObjectNode> changedVolumes = new TreeMap<>();

  /** The PVCs that were removed since the last {@link #sync}. Any PV may have referred to them. */
  private final List<ObjectNode> removedClaims = new ArrayList<>();

  /** The UIDs of all PVCs that have ever been removed. */
  private final Set<String> removedClaimUids = new HashSet<>();

  /** The names of all PVs that have ever existed. */
  private final Set<String> knownVolumes = new HashSet<>();

  /** A removed PVC that was Bound to a PV which the test never created. */
  private volatile @Nullable ObjectNode claimWithoutVolume;

  private volatile boolean provisionsLocalVolumes;

  FakeVolumes(InMemoryApiServer server, FakeNodes nodes) {
    this.server = server;
    this.nodes = nodes;
    objects = new FakeObjects(server);
  }

  /** Pins each PV that is provisioned from now on to the node of its pod. */
  void provisionLocalVolumes() {
    provisionsLocalVolumes = true;
  }

  /**
   * Describes the destroyed PVs.
   *
   * @throws IllegalStateException if the fate of a volume is unknown, because it has no PV
   */
  List<String> destroyed() {
    ObjectNode claim = claimWithoutVolume;
    if (claim != null) {
      throw new IllegalStateException(
          "PVC %s/%s was deleted, but its PersistentVolume %s never existed, so the cluster cannot tell whether the volume is destroyed. Create the PersistentVolume too, or create both with boundClaim"
              .formatted(
                  Json.metadata(claim, "namespace"),
                  Json.metadata(claim, "name"),
                  volumeNameOf(claim)));
    }
    return List.copyOf(destroyed.values());
  }

  private static boolean isBound(ObjectNode claim) {
    return claim.at("/status/phase").asText().equals("Bound") && !volumeNameOf(claim).isEmpty();
  }

  static boolean hasDeletePolicy(ObjectNode volume) {
    return volume.at("/spec/persistentVolumeReclaimPolicy").asText().equals("Delete");
  }

  /** Notes what the next {@link #sync} must visit, so that it need not visit every PVC and PV. */
  void observe(ObjectStore.Change change) {
    String resource = change.key().type().fullName();
    if (resource.equals(CLAIMS)) {
      pendingClaims.remove(change.key());
      if (change.isDeletion()) {
        removedClaims.add(change.after());
        removedClaimUids.add(Json.metadata(change.after(), "uid"));
        if (isBound(change.after()) && !knownVolumes.contains(volumeNameOf(change.after()))) {
          claimWithoutVolume = change.after();
        }
      } else if (isPending(change.after())) {
        pendingClaims.put(change.key(), change.after());
      }
    } else if (resource.equals(VOLUMES)) {
      knownVolumes.add(change.key().name());
      if (change.isDeletion()) {
        changedVolumes.remove(change.key());
      } else {
        changedVolumes.put(change.key(), change.after());
      }
    }
  }

  private static boolean isPending(ObjectNode claim) {
    return !FakeObjects.isTerminating(claim) && volumeNameOf(claim).isEmpty();
  }

  /** Records a PV that has been removed, whoever has deleted it. */
  void recordIfDestroyed(ObjectStore.Change change) {
    if (change.isDeletion() && change.key().type().fullName().equals(VOLUMES)) {
      recordDestruction(change.after());
    }
  }

  /** Binds new PVCs, and reclaims PVs without a PVC. */
  void sync() {
    List.copyOf(pendingClaims.values()).forEach(this::provision);
    removedClaims.forEach(this::completeBinding);
    List<ObjectNode> volumes =
        removedClaims.isEmpty()
            ? List.copyOf(changedVolumes.values())
            : server.storedObjects(VOLUMES);
    volumes.forEach(this::reclaim);
    changedVolumes.clear();
    removedClaims.clear();
  }

  /**
   * Records on a PV that it was bound to this PVC, if only the PVC said so. Fixtures often omit the
   * PV's phase or {@code claimRef}, which Kubernetes would have filled in.
   */
  private void completeBinding(ObjectNode claim) {
    Optional<ObjectNode> volume = objects.volumeOf(claim);
    if (volume.isEmpty()) {
      return;
    }
    JsonNode reference = volume.get().at("/spec/claimRef");
    if (!isBound(claim) && !reference.has("name")) {
      return;
    }
    Map<String, String> expected =
        Maps.toMap(List.of("namespace", "name", "uid"), field -> Json.metadata(claim, field));
    boolean isForAnotherClaim =
        expected.entrySet().stream()
            .anyMatch(field ->
                !reference.path(field.getKey()).asText(field.getValue()).equals(field.getValue()));
    if (!isForAnotherClaim) {
      objects.patch(VOLUMES, volume.get(), "spec", Map.of("claimRef", expected));
      objects.patch(VOLUMES, volume.get(), "status", Map.of("phase", "Bound"));
    }
  }

  private void provision(ObjectNode claim) {
    String uid = Json.metadata(claim, "uid");
    String name = "pvc-" + uid;
    ObjectNode volume =
        new VolumeObjects(Json.metadata(claim, "namespace"), Json.metadata(claim, "name"), uid)
            .volume(name, FakeCluster.DRIVER, /* handle= */ name, "Bound");
    ObjectNode spec = volume.withObject("/spec").put("persistentVolumeReclaimPolicy", "Delete");
    spec.set("accessModes", claim.path("spec").get("accessModes"));
    spec.set("capacity", claim.at("/spec/resources").get("requests"));
    if (provisionsLocalVolumes) {
      Optional<String> node = objects.podsUsing(claim).stream().findFirst().flatMap(nodes::nodeFor);
      if (node.isEmpty()) {
        return; // The PVC stays unbound until a pod that can be scheduled uses it.
      }
      FakeNodes.pin(volume, node.get());
    }
    server.create(Json.write(volume));
    objects.patch(CLAIMS, claim, "spec", Map.of("volumeName", name));
    objects.patch(CLAIMS, claim, "status", Map.of("phase", "Bound"));
  }

  /** Releases a PV whose PVC is gone, and destroys a Released PV if its policy is Delete. */
  private void reclaim(ObjectNode volume) {
    boolean isReleased = volume.at("/status/phase").asText().equals("Released");
    if (!isReleased && hasLostItsClaim(volume)) {
      objects.patch(VOLUMES, volume, "status", Map.of("phase", "Released"));
      isReleased = true;
    }
    if (isReleased && hasDeletePolicy(volume)) {
      // The data counts as destroyed now, even if a finalizer keeps the PV object.
      recordDestruction(volume);
      objects.delete(VOLUMES, volume);
    }
  }

  /**
   * Whether no PVC has the name and the UID in the PV's {@code claimRef}. The PV need not be Bound:
   * a new PV that was copied from an old one is Pending.
   */
  private boolean hasLostItsClaim(ObjectNode volume) {
    JsonNode reference = volume.at("/spec/claimRef");
    if (!reference.has("uid")) {
      return false;
    }
    // Only a fixture creates a PV without a phase, and it may create the PVC afterwards.
    boolean hasPhase = volume.path("status").has("phase");
    if (!hasPhase && !removedClaimUids.contains(reference.path("uid").asText())) {
      return false;
    }
    Optional<JsonNode> claim =
        objects.get(CLAIMS, reference.path("namespace").asText(), reference.path("name").asText());
    return claim.isEmpty() || !claim.get().at("/metadata/uid").equals(reference.path("uid"));
  }

  private void recordDestruction(ObjectNode volume) {
    destroyed.putIfAbsent(Json.metadata(volume, "uid"), describe(volume));
  }

  private static String describe(JsonNode volume) {
    JsonNode claim = volume.at("/spec/claimRef");
    return "%s of PVC %s/%s"
        .formatted(
            Json.metadata(volume, "name"),
            claim.path("namespace").asText(),
            claim.path("name").asText());
  }
}

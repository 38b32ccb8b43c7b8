package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.VOLUMES;
import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * Provisions, protects and reclaims the volumes of a {@link FakeCluster}. {@link #sync} and the
 * methods that take a change run under the server's lock, and any thread may call the other
 * methods.
 */
final class FakeVolumes {
  private static final String PROTECTION_FINALIZER = "kubernetes.io/pvc-protection";

  private final InMemoryApiServer server;
  private final FakeObjects objects;
  private final FakeNodes nodes;

  /** A description of each destroyed PV, by its UID, oldest first. */
  private final Map<String, String> destroyed = Collections.synchronizedMap(new LinkedHashMap<>());

  /** The PVCs that are unbound or Terminating. {@link #sync} has nothing to do for the others. */
  private final Map<ObjectKey, ObjectNode> pendingClaims = new TreeMap<>();

  /** The PVs that were created or changed since the last {@link #sync}. */
  private final Map<ObjectKey, ObjectNode> changedVolumes = new TreeMap<>();

  /** Whether a PVC was removed since the last {@link #sync}. Any PV may have referred to it. */
  private boolean wasClaimRemoved;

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

  List<String> destroyed() {
    return List.copyOf(destroyed.values());
  }

  /** Notes what the next {@link #sync} must visit, so that it need not visit every PVC and PV. */
  void observe(ObjectStore.Change change) {
    String resource = change.key().type().fullName();
    if (resource.equals(CLAIMS)) {
      pendingClaims.remove(change.key());
      if (change.isDeletion()) {
        wasClaimRemoved = true;
      } else if (isPending(change.after())) {
        pendingClaims.put(change.key(), change.after());
      }
    } else if (resource.equals(VOLUMES)) {
      if (change.isDeletion()) {
        changedVolumes.remove(change.key());
      } else {
        changedVolumes.put(change.key(), change.after());
      }
    }
  }

  private static boolean isPending(ObjectNode claim) {
    return FakeObjects.isTerminating(claim) || claim.at("/spec/volumeName").asText().isEmpty();
  }

  /** Records a PV that has been removed, whoever has deleted it. */
  void recordIfDestroyed(ObjectStore.Change change) {
    if (change.isDeletion() && change.key().type().fullName().equals(VOLUMES)) {
      recordDestruction(change.after());
    }
  }

  /** Lets unused Terminating PVCs disappear, binds new PVCs, and reclaims PVs without a PVC. */
  void sync() {
    for (ObjectNode claim : List.copyOf(pendingClaims.values())) {
      if (!FakeObjects.isTerminating(claim)) {
        provision(claim);
      } else if (!isUsedByScheduledPod(claim)) {
        objects.removeFinalizer(CLAIMS, claim, PROTECTION_FINALIZER);
      }
    }
    List<ObjectNode> volumes =
        wasClaimRemoved ? server.storedObjects(VOLUMES) : List.copyOf(changedVolumes.values());
    volumes.forEach(this::reclaim);
    changedVolumes.clear();
    wasClaimRemoved = false;
  }

  private boolean isUsedByScheduledPod(ObjectNode claim) {
    return objects.podsUsing(claim).stream().anyMatch(pod -> !pod.nodeName().isEmpty());
  }

  private void provision(ObjectNode claim) {
    String uid = Json.metadata(claim, "uid");
    String name = "pvc-" + uid;
    ObjectNode volume =
        new VolumeObjects(Json.metadata(claim, "namespace"), Json.metadata(claim, "name"), uid)
            .volume(name, FakeCluster.DRIVER, /* handle= */ name, "Bound");
    ObjectNode spec = objectAt(volume, "/spec").put("persistentVolumeReclaimPolicy", "Delete");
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
    objects.addFinalizer(CLAIMS, claim, PROTECTION_FINALIZER);
    objects.patch(CLAIMS, claim, "spec", Map.of("volumeName", name));
    objects.patch(CLAIMS, claim, "status", Map.of("phase", "Bound"));
  }

  /** Releases a PV whose PVC is gone, and destroys a Released PV if its policy is Delete. */
  private void reclaim(ObjectNode volume) {
    String phase = volume.at("/status/phase").asText();
    boolean isReleased = phase.equals("Released");
    if (phase.equals("Bound") && hasLostItsClaim(volume)) {
      objects.patch(VOLUMES, volume, "status", Map.of("phase", "Released"));
      isReleased = true;
    }
    if (isReleased && volume.at("/spec/persistentVolumeReclaimPolicy").asText().equals("Delete")) {
      // The data counts as destroyed now, even if a finalizer keeps the PV object.
      recordDestruction(volume);
      objects.delete(VOLUMES, volume);
    }
  }

  /**
   * Whether the PVC in the PV's {@code claimRef} has been deleted, or recreated with another UID.
   */
  private boolean hasLostItsClaim(ObjectNode volume) {
    JsonNode reference = volume.at("/spec/claimRef");
    if (!reference.has("uid")) {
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

package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.VOLUMES;
import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Provisions, protects and reclaims the volumes of a {@link FakeCluster}. */
final class FakeVolumes {
  private static final String PROTECTION = "kubernetes.io/pvc-protection";

  private final InMemoryApiServer server;
  private final FakeObjects objects;
  private final FakeNodes nodes;

  /** The destroyed PVs by UID, oldest first. */
  private final Map<String, String> destroyed = Collections.synchronizedMap(new LinkedHashMap<>());

  volatile boolean areLocal;

  FakeVolumes(InMemoryApiServer server, FakeNodes nodes) {
    this.server = server;
    this.nodes = nodes;
    objects = new FakeObjects(server);
  }

  List<String> destroyed() {
    return List.copyOf(destroyed.values());
  }

  /** Records a PV that has been removed, whoever has deleted it. */
  void observe(ObjectStore.Change change) {
    if (change.isDeletion() && change.key().type().fullName().equals(VOLUMES)) {
      recordDestruction(change.after());
    }
  }

  /** One round, in which no request comes in between. */
  void sync() {
    for (ObjectNode claim : server.trees(CLAIMS)) {
      if (FakeObjects.isTerminating(claim)) {
        if (objects.podsUsing(claim).stream().allMatch(pod -> pod.nodeName().isEmpty())) {
          objects.setFinalizer(CLAIMS, claim, PROTECTION, false);
        }
      } else if (claim.at("/spec/volumeName").asText().isEmpty()) {
        provision(claim);
      }
    }
    server.trees(VOLUMES).forEach(this::reclaim);
  }

  private void provision(ObjectNode claim) {
    String uid = Json.metadata(claim, "uid");
    String name = "pvc-" + uid;
    ObjectNode volume =
        new VolumeObjects(Json.metadata(claim, "namespace"), Json.metadata(claim, "name"), uid)
            .volume(name, FakeCluster.DRIVER, name, "Bound");
    ObjectNode spec = objectAt(volume, "/spec").put("persistentVolumeReclaimPolicy", "Delete");
    spec.set("accessModes", claim.path("spec").get("accessModes"));
    spec.set("capacity", claim.at("/spec/resources").get("requests"));
    if (areLocal) {
      Optional<String> node = objects.podsUsing(claim).stream().findFirst().flatMap(nodes::nodeFor);
      if (node.isEmpty()) {
        return;
      }
      FakeNodes.pin(volume, node.get());
    }
    server.create(Json.write(volume));
    objects.setFinalizer(CLAIMS, claim, PROTECTION, true);
    objects.patch(CLAIMS, claim, "spec", Map.of("volumeName", name));
    objects.patch(CLAIMS, claim, "status", Map.of("phase", "Bound"));
  }

  private void reclaim(ObjectNode volume) {
    String phase = volume.at("/status/phase").asText();
    boolean isReleased = phase.equals("Released");
    if (phase.equals("Bound") && hasLostItsClaim(volume)) {
      objects.patch(VOLUMES, volume, "status", Map.of("phase", "Released"));
      isReleased = true;
    }
    if (isReleased && volume.at("/spec/persistentVolumeReclaimPolicy").asText().equals("Delete")) {
      recordDestruction(volume); // A finalizer keeps only the PV, not its data.
      objects.delete(VOLUMES, volume);
    }
  }

  private boolean hasLostItsClaim(ObjectNode volume) {
    JsonNode reference = volume.at("/spec/claimRef");
    return reference.has("uid")
        && objects
            .get(CLAIMS, reference.path("namespace").asText(), reference.path("name").asText())
            .filter(claim -> claim.at("/metadata/uid").equals(reference.path("uid")))
            .isEmpty();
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

package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.testkit.apiserver.FakeObjects.CLAIMS;
import static io.github.csihealth.testkit.apiserver.FakeObjects.VOLUMES;
import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Sets;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;

/** Provisions, protects and reclaims the volumes of a {@link FakeCluster}. */
final class FakeVolumes {
  private static final String PROTECTION = "kubernetes.io/pvc-protection";

  private final InMemoryApiServer server;
  private final FakeObjects objects;
  private final FakeNodes nodes;
  private final List<String> destroyed = new CopyOnWriteArrayList<>();

  /** The PVs of the last round, by UID. */
  private Map<String, ObjectNode> known = Map.of();

  volatile boolean areLocal;

  FakeVolumes(InMemoryApiServer server, FakeNodes nodes) {
    this.server = server;
    this.nodes = nodes;
    objects = new FakeObjects(server);
  }

  List<String> destroyed() {
    return List.copyOf(destroyed);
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
    noteDeletions();
    server.trees(VOLUMES).forEach(this::reclaim);
    noteDeletions();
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

  private void noteDeletions() {
    var present = new HashMap<String, ObjectNode>();
    server.trees(VOLUMES).forEach(volume -> present.put(Json.metadata(volume, "uid"), volume));
    for (String uid : Sets.difference(known.keySet(), present.keySet())) {
      destroyed.add(describe(requireNonNull(known.get(uid))));
    }
    known = present;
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

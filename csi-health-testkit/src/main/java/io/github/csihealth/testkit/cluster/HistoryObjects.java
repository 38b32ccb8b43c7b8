package io.github.csihealth.testkit.cluster;

import static io.github.csihealth.testkit.internal.JsonTrees.objectAt;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.util.List;
import java.util.UUID;

/** Changes the PVCs and PVs of a {@link LiveCluster} for the steps of a history. */
record HistoryObjects(InMemoryApiServer server, ManualClock clock) {

  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String VOLUMES = "persistentvolumes";
  private static final String POLICY = "persistentVolumeReclaimPolicy";
  private static final ObjectMapper JSON = new ObjectMapper();

  /** Whether the PVC exists, and is Bound to a PV that exists. The other methods require that. */
  boolean isBound(LiveCluster.Key key) {
    Claim claim = server.get(CLAIMS, key.namespace(), key.name()).map(Claim::parse).orElse(null);
    return claim != null
        && claim.isBound()
        && server.get(VOLUMES, "", claim.volumeName()).isPresent();
  }

  boolean hasFinalizers(LiveCluster.Key key) {
    return !claim(key).at("/metadata/finalizers").isEmpty()
        || !volume(key).at("/metadata/finalizers").isEmpty();
  }

  void storeHealth(LiveCluster.Key key, VolumeHealthReport report) {
    var next =
        HealthReconciler.reconcile(Claim.fromTree(claim(key)).health(), report, clock.instant());
    server.patchStatus(
        CLAIMS,
        key.namespace(),
        key.name(),
        "{\"status\": {\"healthStatus\": %s}}"
            .formatted(next.conditions().isEmpty() ? null : next.toJson()));
  }

  /** Gives the PV the reclaim policy of a dynamically provisioned volume, unless it has one. */
  void defaultToDeletePolicy(LiveCluster.Key key) {
    if (!volume(key).path("spec").has(POLICY)) {
      setPolicy(volumeName(key), "Delete");
    }
  }

  private void setPolicy(String volumeName, String policy) {
    server.patch(VOLUMES, "", volumeName, "{\"spec\": {\"%s\": \"%s\"}}".formatted(POLICY, policy));
  }

  void recreate(LiveCluster.Key key, List<VolumeHealthCondition> health, boolean keepsOldVolume) {
    ObjectNode claim = claim(key);
    ObjectNode volume = volume(key);
    String oldVolume = volumeName(key);
    server.delete(CLAIMS, key.namespace(), key.name());
    if (keepsOldVolume) {
      removeRecordsOfSdk(claim);
      removeRecordsOfSdk(volume);
      setPolicy(oldVolume, "Retain");
      server.patchStatus(VOLUMES, "", oldVolume, "{\"status\": {\"phase\": \"Released\"}}");
    } else {
      server.delete(VOLUMES, "", oldVolume);
    }
    createWithNewIdentity(claim, volume, health);
  }

  /** Health in annotations, and the progress of a replacement, belong to the old volume. */
  private static void removeRecordsOfSdk(ObjectNode object) {
    for (String field : List.of("labels", "annotations")) {
      Iterators.removeIf(
          object.path("metadata").path(field).fieldNames(),
          name -> name.startsWith("csihealth.github.io/"));
    }
  }

  private void createWithNewIdentity(
      ObjectNode claim, ObjectNode volume, List<VolumeHealthCondition> health) {
    String uid = UUID.randomUUID().toString();
    objectAt(claim, "/metadata").put("uid", uid).remove(List.of("creationTimestamp"));
    objectAt(claim, "/spec").put("volumeName", "pvc-" + uid);
    objectAt(claim, "/status").remove("healthStatus");
    if (!health.isEmpty()) {
      var stored = new VolumeHealthStatus(health, clock.instant());
      objectAt(claim, "/status").set("healthStatus", read(stored.toJson()));
    }
    objectAt(volume, "/metadata")
        .put("name", "pvc-" + uid)
        .remove(List.of("uid", "creationTimestamp"));
    objectAt(volume, "/spec/claimRef").put("uid", uid);
    objectAt(volume, "/spec/csi").put("volumeHandle", "disk-" + uid);
    server.create(volume.toString());
    server.create(claim.toString());
  }

  private ObjectNode claim(LiveCluster.Key key) {
    return read(server.get(CLAIMS, key.namespace(), key.name()).orElseThrow());
  }

  private String volumeName(LiveCluster.Key key) {
    return claim(key).at("/spec/volumeName").asText();
  }

  private ObjectNode volume(LiveCluster.Key key) {
    return read(server.get(VOLUMES, "", volumeName(key)).orElseThrow());
  }

  private static ObjectNode read(String json) {
    try {
      return (ObjectNode) JSON.readTree(json);
    } catch (JsonProcessingException e) {
      throw new IllegalArgumentException(e);
    }
  }
}

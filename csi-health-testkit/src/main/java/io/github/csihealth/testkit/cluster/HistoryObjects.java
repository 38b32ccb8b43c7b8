package io.github.csihealth.testkit.cluster;

import static io.github.csihealth.testkit.internal.VolumeObjects.NODE_LOST_REASON;
import static io.github.csihealth.testkit.internal.VolumeObjects.PROTECTION_FINALIZER;
import static io.github.csihealth.testkit.internal.apiserver.base.ObjectKey.NO_NAMESPACE;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Iterators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Changes the PVCs and PVs of a {@link LiveCluster} for the steps of a history. Check {@link
 * #isBound} before you call another method for a PVC.
 */
record HistoryObjects(InMemoryApiServer server, ManualClock clock) {

  private static final String CLAIMS = "persistentvolumeclaims";
  private static final String VOLUMES = "persistentvolumes";
  private static final String RECLAIM_POLICY = "persistentVolumeReclaimPolicy";

  /** Whether the PVC exists, and is Bound to a PV that exists. */
  boolean isBound(LiveCluster.Key key) {
    Optional<Claim> claim = server.get(CLAIMS, key.namespace(), key.name()).map(Claim::parse);
    return claim.isPresent()
        && claim.get().isBound()
        && server.get(VOLUMES, NO_NAMESPACE, claim.get().volumeName()).isPresent();
  }

  /** Whether the PVC is Terminating, or it or its PV has a finalizer other than PVC protection. */
  boolean isHeldByAController(LiveCluster.Key key) {
    JsonNode metadata = claim(key).path("metadata");
    return metadata.has("deletionTimestamp")
        || Json.elements(metadata.path("finalizers"))
            .anyMatch(name -> !name.asText().equals(PROTECTION_FINALIZER))
        || !volume(key).at("/metadata/finalizers").isEmpty();
  }

  /** Whether the monitor reports the volume's node as lost, which replaces any other report. */
  boolean isOnALostNode(LiveCluster.Key key) {
    return Claim.fromTree(claim(key)).health().conditions().stream()
        .anyMatch(condition -> condition.reason().equals(NODE_LOST_REASON));
  }

  void storeHealth(LiveCluster.Key key, VolumeHealthReport report) {
    if (!server.isVolumeHealthEnabled() && !claim(key).path("status").has("healthStatus")) {
      // With the feature gate disabled, the server would drop the first health of a PVC, and
      // patchStatus would throw. The history has disabled the gate on purpose, so skip the write.
      return;
    }
    var next =
        HealthReconciler.reconcile(
            Claim.fromTree(claim(key)).health(), report, clock.instant(), KubernetesVersion.V1_37);
    // In a merge patch, null removes the field.
    String healthJson = next.conditions().isEmpty() ? "null" : next.toJson();
    server.patchStatus(
        CLAIMS,
        key.namespace(),
        key.name(),
        "{\"status\": {\"healthStatus\": %s}}".formatted(healthJson));
  }

  /** Keeps a PV from being reclaimed if its PVC is already gone. */
  void retainIfUnclaimed(LiveCluster.Key key, String volumeName) {
    boolean isClaimed = isBound(key) && volumeName(key).equals(volumeName);
    if (!isClaimed && server.get(VOLUMES, NO_NAMESPACE, volumeName).isPresent()) {
      setPolicy(volumeName, "Retain");
    }
  }

  private void setPolicy(String volumeName, String policy) {
    server.patch(
        VOLUMES,
        NO_NAMESPACE,
        volumeName,
        "{\"spec\": {\"%s\": \"%s\"}}".formatted(RECLAIM_POLICY, policy));
  }

  /** Replaces a PVC and its PV with copies that have a new identity and the given health. */
  void recreateDeletingVolume(LiveCluster.Key key, List<VolumeHealthCondition> health) {
    ObjectNode claim = claim(key);
    ObjectNode volume = volume(key);
    String oldVolume = volumeName(key);
    removeClaim(key);
    server.delete(VOLUMES, NO_NAMESPACE, oldVolume);
    createWithNewIdentity(claim, volume, health);
  }

  /**
   * Recreates a PVC as {@link #recreateDeletingVolume} does, but keeps the old PV as Released. The
   * copies lack the SDK's labels and annotations.
   */
  void recreateRetainingVolume(LiveCluster.Key key, List<VolumeHealthCondition> health) {
    ObjectNode claim = claim(key);
    ObjectNode volume = volume(key);
    String oldVolume = volumeName(key);
    removeClaim(key);
    removeSdkMetadata(claim);
    removeSdkMetadata(volume);
    setPolicy(oldVolume, "Retain");
    server.patchStatus(VOLUMES, NO_NAMESPACE, oldVolume, "{\"status\": {\"phase\": \"Released\"}}");
    createWithNewIdentity(claim, volume, health);
  }

  /** Removes a PVC at once, even if a pod uses it. */
  private void removeClaim(LiveCluster.Key key) {
    server.patch(CLAIMS, key.namespace(), key.name(), "{\"metadata\": {\"finalizers\": null}}");
    server.delete(CLAIMS, key.namespace(), key.name());
  }

  /**
   * Removes the SDK's labels and annotations, because the health and the replacement progress in
   * them describe the old volume.
   */
  private static void removeSdkMetadata(ObjectNode object) {
    for (String field : List.of("labels", "annotations")) {
      Iterators.removeIf(
          object.path("metadata").path(field).fieldNames(),
          name -> name.startsWith("csihealth.github.io/"));
    }
  }

  /** Gives the PVC and the PV new UIDs, a new PV name and a new volume handle, and creates both. */
  private void createWithNewIdentity(
      ObjectNode claim, ObjectNode volume, List<VolumeHealthCondition> health) {
    // The PV's claimRef needs the PVC's UID, so choose it here. The server assigns the PV's UID.
    String uid = UUID.randomUUID().toString();
    claim.withObject("/metadata").put("uid", uid).remove(List.of("creationTimestamp"));
    claim.withObject("/spec").put("volumeName", "pvc-" + uid);
    claim.withObject("/status").remove("healthStatus");
    if (!health.isEmpty()) {
      var stored = new VolumeHealthStatus(health, clock.instant());
      claim.withObject("/status").set("healthStatus", Json.parse(stored.toJson()));
    }
    volume
        .withObject("/metadata")
        .put("name", "pvc-" + uid)
        .remove(List.of("uid", "creationTimestamp"));
    volume.withObject("/spec/claimRef").put("uid", uid);
    volume.withObject("/spec/csi").put("volumeHandle", "disk-" + uid);
    server.create(volume.toString());
    server.create(claim.toString());
  }

  private ObjectNode claim(LiveCluster.Key key) {
    return (ObjectNode) Json.parse(server.get(CLAIMS, key.namespace(), key.name()).orElseThrow());
  }

  private String volumeName(LiveCluster.Key key) {
    return claim(key).at("/spec/volumeName").asText();
  }

  private ObjectNode volume(LiveCluster.Key key) {
    return (ObjectNode)
        Json.parse(server.get(VOLUMES, NO_NAMESPACE, volumeName(key)).orElseThrow());
  }
}

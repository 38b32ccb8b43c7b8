package io.github.csihealth.model;

import static io.github.csihealth.model.UnreadableNames.UNREADABLE_NAME;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import java.nio.charset.StandardCharsets;
import java.util.Map;
import java.util.TreeMap;

/**
 * The annotation in which a node agent stores the health of a pod's volumes, because the health in
 * the pod's status belongs to the kubelet. To read it, use {@link Pod#annotatedHealth}. To write
 * it, prefer {@code NodeHealthController} in {@code csi-health-reconcile}, which also retries and
 * emits Events.
 */
public final class PodHealthAnnotation {

  /**
   * The key of the annotation. Its value is JSON with the fields {@code podUid} and {@code
   * volumeHealth}, the latter as in the pod status of Kubernetes v1.37.
   */
  public static final String NAME = "csihealth.github.io/volume-health";

  /** A quarter of the 256 KiB that Kubernetes allows for all annotations of an object. */
  private static final int MAX_BYTES = 64 * 1024;

  /** Stands in for a pod's UID when the annotation is measured. Kubernetes' UIDs are UUIDs. */
  private static final String ANY_UID = "00000000-0000-0000-0000-000000000000";

  private PodHealthAnnotation() {}

  /**
   * Returns the part of this health that the annotation stores: the volumes that are not healthy.
   * Their messages are omitted if the annotation would otherwise exceed 64 KiB.
   *
   * @param health the health of each volume, by its name in the pod
   */
  public static Map<String, VolumeHealthStatus> storable(Map<String, VolumeHealthStatus> health) {
    requireNonNull(health, "health");
    Map<String, VolumeHealthStatus> unhealthy =
        Maps.filterValues(health, status -> !status.isHealthy());
    int size = toJson(ANY_UID, unhealthy).getBytes(StandardCharsets.UTF_8).length;
    if (size <= MAX_BYTES) {
      return ImmutableMap.copyOf(unhealthy);
    }
    return ImmutableMap.copyOf(
        Maps.transformValues(unhealthy, VolumeHealthStatus::withoutMessages));
  }

  /**
   * Returns a patch that replaces the whole annotation, or removes it if all volumes are healthy.
   * It carries the pod's UID, so the API server rejects it if the pod was recreated.
   *
   * @param health the health of all of the pod's volumes, by their names in the pod
   */
  public static HealthPatch patch(Pod pod, Map<String, VolumeHealthStatus> health) {
    requireNonNull(pod, "pod");
    requireNonNull(health, "health");
    Map<String, VolumeHealthStatus> stored = storable(health);
    ObjectNode patch = JsonNodeFactory.instance.objectNode();
    patch
        .putObject("metadata")
        .put("uid", pod.uid())
        .putObject("annotations")
        .put(NAME, stored.isEmpty() ? null : toJson(pod.uid(), stored));
    // The status subresource accepts annotations too, so patch permission on pods/status suffices.
    return new HealthPatch(
        HealthPatch.statusPath(pod.namespace(), "pods", pod.name()), patch.toString());
  }

  private static String toJson(String podUid, Map<String, VolumeHealthStatus> health) {
    ObjectNode json = JsonNodeFactory.instance.objectNode().put("podUid", podUid);
    new TreeMap<>(health)
        .forEach((volume, status) ->
            json.withArray("volumeHealth").add(status.toTree(volume, KubernetesVersion.V1_37)));
    return json.toString();
  }

  /**
   * Reads the annotation from a pod's metadata, by volume name. Health that may be about any volume
   * has the key {@link UnreadableNames#UNREADABLE_NAME}.
   */
  static Map<String, VolumeHealthStatus> read(JsonPart metadata) {
    JsonPart annotations = metadata.object("annotations");
    if (!annotations.part(NAME).isPresent()) {
      return Map.of();
    }
    JsonPart json = annotations.embeddedObject(NAME);
    String podUid = metadata.text("uid");
    String annotatedUid = json.text("podUid");
    if (metadata.hasUnreadableText("uid") || json.hasUnreadableText("podUid")) {
      return Map.of(UNREADABLE_NAME, VolumeHealthStatus.UNREADABLE);
    }
    if (podUid.isEmpty() || !annotatedUid.equals(podUid)) {
      json.addProblem("does not name the UID of this pod, and is ignored");
      return Map.of();
    }
    return VolumeHealthStatus.readByName(json.namedEntries("volumeHealth"));
  }
}

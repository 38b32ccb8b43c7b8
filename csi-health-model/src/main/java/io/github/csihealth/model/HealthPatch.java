package io.github.csihealth.model;

import static com.google.common.base.Preconditions.checkArgument;
import static com.google.common.base.Strings.nullToEmpty;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A JSON merge patch that stores or clears health, and leaves all other fields unchanged. Send
 * {@link #body} to {@link #path} in a PATCH request with the {@link #contentType}.
 *
 * <pre>{@code
 * Claim claim = Claim.parse(claimJson);
 * VolumeHealthStatus stored = claim.healthIn(HealthPlace.STATUS);
 * VolumeHealthStatus next =
 *     HealthReconciler.reconcile(stored, report, now, KubernetesVersion.V1_37);
 * if (!next.equals(stored)) {
 *   HealthPatch patch = HealthPatch.ofClaim(claim, next, KubernetesVersion.V1_37);
 *   sendPatch(patch.path(), patch.contentType(), patch.body()); // With your Kubernetes client.
 * }
 * }</pre>
 *
 * <p>Use this class only if you store health entirely by yourself. It does not check that a
 * PersistentVolumeClaim (PVC) is bound to your volume, retry, or notice that a disabled {@code
 * CSIVolumeHealth} feature gate drops the health from a successful patch. For PVCs, {@code
 * HealthMonitor} in {@code csi-health-runtime} and {@code ClaimHealthWriter} in {@code
 * csi-health-reconcile} do all of that.
 *
 * <p>Pass a status that {@code HealthReconciler.reconcile} returned for the same {@link
 * KubernetesVersion}, so that the API server accepts it. A status that is {@link
 * HealthState#NOT_REPORTED} clears the stored health. Kubernetes v1.37 cannot store {@code Healthy}
 * or {@code Unknown}: for that version, an explicitly healthy status clears the health too, and an
 * unknown condition causes an {@link IllegalArgumentException}.
 *
 * <p>A merge patch replaces a list as a whole. The patches for the status of pods and CSINodes
 * therefore repeat the other entries, and carry the {@code resourceVersion} as a precondition. On a
 * 409 Conflict, get the object again and build a new patch.
 *
 * @param path the path of the object's status subresource on the API server
 * @param body the JSON of the patch
 */
public record HealthPatch(String path, String body) {

  /** Creates a patch. A null string becomes empty. */
  public HealthPatch(@Nullable String path, @Nullable String body) {
    this.path = nullToEmpty(path);
    this.body = nullToEmpty(body);
  }

  /** Returns the value for the Content-Type header, {@code application/merge-patch+json}. */
  public String contentType() {
    return "application/merge-patch+json";
  }

  /**
   * Returns a patch that sets or clears the {@code status.healthStatus} of a PVC. It carries the
   * PVC's UID, so the API server rejects it if the PVC was deleted and recreated.
   *
   * @param claim the PVC as the API server returned it; without a UID, the patch has no
   *     precondition
   * @param health the result of {@code HealthReconciler.reconcile} for the same version
   * @throws IllegalArgumentException if the version is v1.37 and a condition is unknown
   */
  public static HealthPatch ofClaim(
      Claim claim, VolumeHealthStatus health, KubernetesVersion version) {
    requireNonNull(claim, "claim");
    requireNonNull(health, "health");
    requireNonNull(version, "version");
    var patch = JsonNodeFactory.instance.objectNode();
    patch.putObject("metadata").put("uid", claim.uid());
    patch
        .putObject("status")
        .set("healthStatus", isStored(health, version) ? health.toTree() : patch.nullNode());
    return new HealthPatch(
        path(claim.namespace(), "persistentvolumeclaims", claim.name()), patch.toString());
  }

  /**
   * Returns a patch that sets or clears the health of one volume in the status of a pod. If the pod
   * has changed, the API server responds with 409 Conflict; get it again and build a new patch.
   *
   * @param podJson the pod as the API server returned it
   * @param volumeName the name of the volume in the pod's {@code spec.volumes}
   * @param health the result of {@code HealthReconciler.reconcile} for the same version
   * @throws IllegalArgumentException if the JSON is not a pod with a {@code resourceVersion}, or if
   *     the version is v1.37 and a condition is unknown
   */
  public static HealthPatch ofPod(
      String podJson, String volumeName, VolumeHealthStatus health, KubernetesVersion version) {
    requireNonNull(podJson, "podJson");
    requireNonNull(volumeName, "volumeName");
    requireNonNull(health, "health");
    requireNonNull(version, "version");
    JsonPart pod = read("Pod", podJson);
    JsonPart metadata = pod.object("metadata");
    return new HealthPatch(
        path(metadata.text("namespace"), "pods", metadata.text("name")),
        withEntry(
            pod,
            version == KubernetesVersion.V1_37 ? "volumeHealth" : "volumeStatuses",
            volumeName,
            isStored(health, version) ? health.toTree(volumeName, version) : null));
  }

  /**
   * Returns a patch that sets or clears the storage health of one driver on a CSINode. If the
   * CSINode has changed, the API server responds with 409 Conflict; get it again and build a new
   * patch.
   *
   * @param csiNodeJson the CSINode as the API server returned it
   * @param health the result of {@code HealthReconciler.reconcile} for the same version
   * @throws IllegalArgumentException if the JSON is not a CSINode with a {@code resourceVersion},
   *     or if the version is v1.37 and a condition is unknown
   */
  public static HealthPatch ofCsiNode(
      String csiNodeJson, String driver, StorageHealthStatus health, KubernetesVersion version) {
    requireNonNull(csiNodeJson, "csiNodeJson");
    requireNonNull(driver, "driver");
    requireNonNull(health, "health");
    requireNonNull(version, "version");
    JsonPart node = read("CSINode", csiNodeJson);
    return new HealthPatch(
        "/apis/storage.k8s.io/v1/csinodes/" + node.object("metadata").text("name") + "/status",
        withEntry(
            node,
            "storageHealth",
            driver,
            isStored(health, version) ? health.toTree(driver) : null));
  }

  static String path(String namespace, String resource, String name) {
    return "/api/v1/namespaces/" + namespace + "/" + resource + "/" + name + "/status";
  }

  private static boolean isStored(Health<?> health, KubernetesVersion version) {
    if (version != KubernetesVersion.V1_37) {
      return health.state() != HealthState.NOT_REPORTED;
    }
    for (HealthCondition<?> condition : health.conditions()) {
      checkArgument(
          condition.isKnown(),
          "Kubernetes v1.37 rejects the unknown condition %s; keep the stored health instead",
          condition);
    }
    return !health.isHealthy();
  }

  private static JsonPart read(String kind, String json) {
    JsonPart object = new ObjectsOfKind(kind).single(JsonText.read(json));
    checkArgument(object.problems().isEmpty(), "%s", String.join("; ", object.problems()));
    checkArgument(
        !object.object("metadata").text("resourceVersion").isEmpty(),
        "metadata.resourceVersion is missing; pass the %s as the API server sent it",
        kind);
    return object;
  }

  private static String withEntry(
      JsonPart object, String list, String name, @Nullable ObjectNode health) {
    var patch = JsonNodeFactory.instance.objectNode();
    patch
        .putObject("metadata")
        .put("resourceVersion", object.object("metadata").text("resourceVersion"));
    var entries = new LinkedHashMap<String, JsonNode>();
    object
        .object("status")
        .part(list)
        .node()
        .forEach(entry -> entries.put(entry.path("name").asText(), entry));
    ObjectNode entry = entries.get(name) instanceof ObjectNode stored ? stored : patch.objectNode();
    entry.remove(List.of("healthStatus", "healthConditions", "lastTransitionTime"));
    if (health != null) {
      entries.put(name, entry.setAll(health));
    } else if (entry.size() <= 1) { // Only its name is left.
      entries.remove(name);
    }
    patch
        .putObject("status")
        .set(
            list,
            entries.isEmpty() ? patch.nullNode() : patch.arrayNode().addAll(entries.values()));
    return patch.toString();
  }
}

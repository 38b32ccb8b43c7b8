package io.github.csihealth.model;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.util.LinkedHashMap;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A JSON merge patch that stores or clears health, and leaves all other fields unchanged. Send
 * {@link #body} to {@link #path} in a PATCH request with the {@link #contentType}.
 *
 * <pre>{@code
 * for (int attempt = 1; attempt <= 5; attempt++) {
 *   Claim claim = Claim.parse(getClaimJson()); // With your Kubernetes client.
 *   HealthPatch patch =
 *       HealthReconciler.patchFor(claim, report, now, KubernetesVersion.V1_37).orElse(null);
 *   if (patch == null) {
 *     return; // The PVC is up to date.
 *   }
 *   int code = sendPatch(patch.path(), patch.contentType(), patch.body());
 *   if (code == 200) {
 *     return;
 *   }
 *   if (code != 409) { // After a conflict, get the PVC again.
 *     throw new IllegalStateException("cannot patch the PVC: HTTP " + code);
 *   }
 * }
 * throw new IllegalStateException("the PVC keeps changing");
 * }</pre>
 *
 * <p>Use this class only if you store health entirely by yourself. It does not check that a
 * PersistentVolumeClaim (PVC) is bound to your volume, retry, or notice that a disabled {@code
 * CSIVolumeHealth} feature gate drops the health from a successful patch. For PVCs, {@code
 * HealthMonitor} in {@code csi-health-runtime} and {@code ClaimHealthWriter} in {@code
 * csi-health-reconcile} do all of that. {@code HealthReconciler.annotationPatchFor} only stores the
 * health that was dropped.
 *
 * <p>Pass the status that {@code HealthReconciler.reconcile} returns for the object's stored health
 * and the same {@link KubernetesVersion}. A status that is {@link HealthState#NOT_REPORTED} clears
 * the stored health. Kubernetes v1.37 cannot store {@code Healthy}, so for that version an
 * explicitly healthy status clears the health too.
 *
 * <p>Two kinds of status, which {@code reconcile} never returns, are <i>rejected</i> with an {@link
 * IllegalArgumentException}:
 *
 * <ul>
 *   <li>For v1.37, a status with an unknown condition, unless the object already has those very
 *       conditions.
 *   <li>A status that drops a stored fault, although it has a failed check, or has only
 *       unrecognized statuses.
 * </ul>
 *
 * <p>A merge patch replaces a list as a whole, so a patch from an outdated object could erase a
 * newer fault. Each patch therefore carries the object's {@code resourceVersion} as a precondition.
 * On a 409 Conflict, get the object again and build a new patch. The patches for pods and CSINodes
 * repeat the entries of other volumes and drivers.
 *
 * @param path the path of the object's status subresource on the API server
 * @param body the JSON of the patch
 */
public record HealthPatch(@EmptyIfMissing String path, @EmptyIfMissing String body) {

  /** The fields that hold health in a list entry of a pod or a CSINode, in any version. */
  private static final List<String> HEALTH_FIELDS =
      List.of("healthStatus", "healthConditions", "lastTransitionTime");

  private static final String USE_THE_RECONCILER =
      "compute the status from the stored health and the report, with HealthReconciler.reconcile";

  public HealthPatch {
    requireNonNull(path, "path");
    requireNonNull(body, "body");
  }

  /** Returns the value for the Content-Type header, {@code application/merge-patch+json}. */
  public String contentType() {
    return "application/merge-patch+json";
  }

  /**
   * Returns a patch that sets or clears the {@code status.healthStatus} of a PVC. If the PVC has
   * changed or was recreated, the API server responds with 409 Conflict; get it again and build a
   * new patch. A patch without conditions also removes the PVC's {@link HealthAnnotation}, whose
   * fault readers would otherwise still see.
   *
   * @param claim the PVC as the API server returned it. Its UID and {@code resourceVersion} are the
   *     patch's preconditions, unless they are empty
   * @param health the result of {@code HealthReconciler.reconcile} for the same version
   * @throws IllegalArgumentException if the status is {@linkplain HealthPatch rejected}
   */
  public static HealthPatch ofClaim(
      Claim claim, VolumeHealthStatus health, KubernetesVersion version) {
    requireNonNull(claim, "claim");
    requireNonNull(health, "health");
    requireNonNull(version, "version");
    checkVersionStores(health, claim.health(), version);
    checkKeepsFaults(health, claim.healthIn(HealthPlace.STATUS));
    var patch = JsonNodeFactory.instance.objectNode();
    ObjectNode metadata = patch.putObject("metadata").put("uid", claim.uid());
    if (!claim.resourceVersion().isEmpty()) {
      metadata.put("resourceVersion", claim.resourceVersion());
    }
    if (health.isHealthy() && claim.healthByPlace().containsKey(HealthPlace.ANNOTATION)) {
      HealthAnnotation.of(health, claim.uid()).forEach(metadata.putObject("annotations")::put);
    }
    JsonNode healthStatus = isStoredAsAbsent(health, version) ? patch.nullNode() : health.toTree();
    patch.putObject("status").set("healthStatus", healthStatus);
    return new HealthPatch(
        statusPath(claim.namespace(), "persistentvolumeclaims", claim.name()), patch.toString());
  }

  /**
   * Returns a patch that sets or clears the health of one volume in the status of a pod. If the pod
   * has changed, the API server responds with 409 Conflict; get it again and build a new patch.
   *
   * <p><b>Pass the version of your cluster.</b> v1.37 and v1.38 keep a pod's health in different
   * fields, and the API server drops a field that it does not know. A patch for the wrong version
   * therefore gets 200 OK, and stores nothing.
   *
   * @param podJson the pod as the API server returned it
   * @param volumeName the name of the volume in the pod's {@code spec.volumes}
   * @param health the result of {@code HealthReconciler.reconcile} for the same version
   * @throws IllegalArgumentException if the JSON is not a pod with a {@code resourceVersion}, or if
   *     the status is {@linkplain HealthPatch rejected}
   */
  public static HealthPatch ofPod(
      String podJson, String volumeName, VolumeHealthStatus health, KubernetesVersion version) {
    requireNonNull(podJson, "podJson");
    requireNonNull(volumeName, "volumeName");
    requireNonNull(health, "health");
    requireNonNull(version, "version");
    JsonPart pod = parseObject("Pod", podJson);
    VolumeHealthStatus stored = Pod.fromTree(pod.node()).volumeHealthOf(volumeName);
    checkVersionStores(health, stored, version);
    checkKeepsFaults(health, stored);
    JsonPart metadata = pod.object("metadata");
    String listField = version == KubernetesVersion.V1_37 ? "volumeHealth" : "volumeStatuses";
    ObjectNode newHealth =
        isStoredAsAbsent(health, version) ? null : health.toTree(volumeName, version);
    return new HealthPatch(
        statusPath(metadata.text("namespace"), "pods", metadata.text("name")),
        listPatchBody(pod, listField, volumeName, newHealth));
  }

  /**
   * Returns a patch that sets or clears the storage health of one driver on a CSINode. If the
   * CSINode has changed, the API server responds with 409 Conflict; get it again and build a new
   * patch.
   *
   * @param csiNodeJson the CSINode as the API server returned it
   * @param health the result of {@code HealthReconciler.reconcile} for the same version
   * @throws IllegalArgumentException if the JSON is not a CSINode with a {@code resourceVersion},
   *     or if the status is {@linkplain HealthPatch rejected}
   */
  public static HealthPatch ofCsiNode(
      String csiNodeJson, String driver, StorageHealthStatus health, KubernetesVersion version) {
    requireNonNull(csiNodeJson, "csiNodeJson");
    requireNonNull(driver, "driver");
    requireNonNull(health, "health");
    requireNonNull(version, "version");
    JsonPart node = parseObject("CSINode", csiNodeJson);
    StorageHealthStatus stored = CsiNode.fromTree(node.node()).storageHealthOf(driver);
    checkVersionStores(health, stored, version);
    checkKeepsFaults(health, stored);
    ObjectNode newHealth = isStoredAsAbsent(health, version) ? null : health.toTree(driver);
    return new HealthPatch(
        "/apis/storage.k8s.io/v1/csinodes/" + node.object("metadata").text("name") + "/status",
        listPatchBody(node, "storageHealth", driver, newHealth));
  }

  /** Returns the path of the status subresource of a namespaced object in the core API group. */
  static String statusPath(String namespace, String resource, String name) {
    return "/api/v1/namespaces/" + namespace + "/" + resource + "/" + name + "/status";
  }

  private static void checkVersionStores(
      Health<?> health, Health<?> stored, KubernetesVersion version) {
    // After an unknown report, the reconciler returns the stored conditions, whatever they are.
    if (version != KubernetesVersion.V1_37 || health.conditions().equals(stored.conditions())) {
      return;
    }
    for (HealthCondition<?> condition : health.conditions()) {
      checkArgument(
          condition.isKnown(),
          "Kubernetes v1.37 rejects the unknown condition %s; %s",
          condition,
          USE_THE_RECONCILER);
    }
  }

  private static <C extends HealthCondition<C>> void checkKeepsFaults(
      Health<C> health, Health<C> stored) {
    if (!ReportedConditions.areIncomplete(health.conditions())) {
      return;
    }
    for (C fault : stored.faults()) {
      checkArgument(
          SortedConditions.find(health.conditions(), fault).isPresent(),
          "%s would drop the stored fault %s, but unknown health does not show that a fault has ended; %s",
          health.conditions(),
          fault,
          USE_THE_RECONCILER);
    }
  }

  /** Returns whether this version represents the health by storing nothing. */
  private static boolean isStoredAsAbsent(Health<?> health, KubernetesVersion version) {
    if (version == KubernetesVersion.V1_37) {
      return health.isHealthy();
    }
    return health.state() == HealthState.NOT_REPORTED;
  }

  /** Parses the object to patch, and checks that it has this kind and a resourceVersion. */
  private static JsonPart parseObject(String kind, String json) {
    JsonPart object = new ObjectsOfKind(kind).single(JsonText.read(json));
    checkArgument(object.problems().isEmpty(), "%s", String.join("; ", object.problems()));
    checkArgument(
        !object.object("metadata").text("resourceVersion").isEmpty(),
        "metadata.resourceVersion is missing; pass the %s as the API server sent it",
        kind);
    return object;
  }

  /**
   * Returns the body of a patch that changes the health in one entry of a list in the object's
   * status. The other entries are repeated, and so are the other fields of that entry. An entry
   * that is left with only its name is removed.
   *
   * @param newHealth the health fields for the entry with this name, or null to clear its health
   */
  private static String listPatchBody(
      JsonPart object, String listField, String name, @Nullable ObjectNode newHealth) {
    var patch = JsonNodeFactory.instance.objectNode();
    String resourceVersion = object.object("metadata").text("resourceVersion");
    patch.putObject("metadata").put("resourceVersion", resourceVersion);

    var entries = new LinkedHashMap<String, JsonNode>();
    for (JsonNode stored : object.object("status").part(listField).node()) {
      entries.put(stored.path("name").asText(), stored);
    }
    ObjectNode entry = entries.get(name) instanceof ObjectNode stored ? stored : patch.objectNode();
    entry.remove(HEALTH_FIELDS);
    boolean hasFieldsBesidesName = entry.size() > 1;
    if (newHealth != null) {
      entry.setAll(newHealth);
      entries.put(name, entry);
    } else if (hasFieldsBesidesName) {
      entries.put(name, entry);
    } else {
      entries.remove(name);
    }

    JsonNode list =
        entries.isEmpty() ? patch.nullNode() : patch.arrayNode().addAll(entries.values());
    patch.putObject("status").set(listField, list);
    return patch.toString();
  }
}

package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.objects.JsonTrees.objectAt;
import static io.github.csihealth.reconcile.internal.objects.JsonTrees.properties;
import static io.github.csihealth.reconcile.internal.objects.ObjectFields.isTerminating;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.reconcile.internal.objects.ClaimFields;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.TemplateFields;
import java.util.List;
import java.util.Optional;

/**
 * The PVC that a replacer creates in place of the old one.
 *
 * @param remarks sentences about what the new PVC keeps or leaves out, to append to a message
 */
record ClaimCopy(JsonNode json, String remarks) {
  static final String BIND_COMPLETED = "pv.kubernetes.io/bind-completed";

  /** Prefixes of PVC annotations that describe the old volume. */
  private static final List<String> ABOUT_VOLUME =
      List.of(
          BIND_COMPLETED,
          ClaimFields.BOUND_BY_CONTROLLER,
          "volume.kubernetes.io/selected-node",
          HealthAnnotation.HEALTH,
          "volumehealth.storage.kubernetes.io/",
          "csiaddons.openshift.io/volumehealth.");

  private static final List<String> ABOUT_STORAGE_CLASS =
      List.of(
          "volume.beta.kubernetes.io/storage-class",
          "volume.beta.kubernetes.io/storage-provisioner",
          "volume.kubernetes.io/storage-provisioner");

  private static final String VELERO = "velero.io/";

  /** Returns the copy to store on the old PV: the PVC without its identity and its volume. */
  static ObjectNode toRecord(JsonNode claim) {
    ObjectNode copy =
        JsonNodeFactory.instance
            .objectNode()
            .put("apiVersion", "v1")
            .put("kind", "PersistentVolumeClaim");
    ObjectNode old = claim.deepCopy();
    ObjectNode metadata =
        objectAt(old, "/metadata")
            .retain("namespace", "name", "labels", "annotations", "ownerReferences");
    properties(objectAt(metadata, "/annotations"))
        .removeIf(annotation -> ABOUT_VOLUME.stream().anyMatch(annotation.getKey()::startsWith));
    copy.set("metadata", metadata);
    copy.set("spec", objectAt(old, "/spec").without("volumeName"));
    return copy;
  }

  /** Returns the stored copy without what served only to create or restore the old volume. */
  static ClaimCopy toCreate(OldVolume volume, ClusterRequests api) {
    JsonNode claim = volume.recordedClaim();
    if (!(claim.path("spec") instanceof ObjectNode spec)) {
      return new ClaimCopy(claim, ""); // The API server will reject it with a reason.
    }
    followTemplate(claim, api);
    String remarks = "";
    // Provisioners reject a selector, so on a provisioned volume it comes from a restore.
    if (spec.hasNonNull("selector")
        && (volume.wasProvisioned() || spec.path("selector").toString().contains(VELERO))) {
      spec.remove("selector");
      remarks += ". Its selector is left out, because it was for the old volume";
    }
    JsonNode source = ClaimFields.dataSource(claim);
    if (!source.isObject()) {
      return new ClaimCopy(claim, remarks);
    }

    var reads = new OptionalReads();
    String name = ClaimFields.describeSource(source);
    if (ObjectFields.labels(claim).has(VELERO + "restore-name")
        || reads.ifAllowed(() -> isGone(source, api)).orElse(false)) {
      spec.remove(ClaimFields.DATA_SOURCES);
      remarks +=
          ". It starts empty, because its data source, %s, is gone or was for a restore"
              .formatted(name);
    } else {
      remarks += ". It starts with the data of " + name;
    }
    return new ClaimCopy(claim, remarks + reads.skippedChecks());
  }

  /**
   * Gives the copy the StorageClass of its claim template, so that it does not matter whether the
   * replacer or the StatefulSet creates the PVC first.
   */
  private static void followTemplate(JsonNode claim, ClusterRequests api) {
    var reads = new OptionalReads();
    Optional<JsonNode> template =
        reads.ifAllowed(api::statefulSets).flatMap(sets -> templateOf(claim, sets));
    if (template.isEmpty()) {
      return;
    }
    String storageClass =
        ClaimFields.storageClass(template.get())
            .or(() -> reads.ifAllowed(api::defaultStorageClass))
            .orElse("");
    if (!storageClass.isEmpty()
        && !ClaimFields.storageClass(claim).equals(Optional.of(storageClass))) {
      objectAt(claim, "/metadata/annotations").remove(ABOUT_STORAGE_CLASS);
      objectAt(claim, "/spec").put("storageClassName", storageClass);
    }
  }

  /** Finds a template by the PVC's name, because the pod that had an owner is gone. */
  private static Optional<JsonNode> templateOf(JsonNode claim, List<JsonNode> statefulSets) {
    String withoutOrdinal = ObjectFields.name(claim).replaceFirst("[0-9]+$", "");
    for (JsonNode set : statefulSets) {
      for (JsonNode template : TemplateFields.volumeClaimTemplates(set)) {
        String prefix = ObjectFields.name(template) + "-" + ObjectFields.name(set) + "-";
        if (prefix.equals(withoutOrdinal)) {
          return Optional.of(template);
        }
      }
    }
    return Optional.empty();
  }

  /**
   * Whether a data source is known to be deleted. Only a PVC or a VolumeSnapshot in the same
   * namespace can be checked.
   */
  static boolean isGone(JsonNode source, ClusterRequests api) {
    if (!ClaimFields.sourceNamespace(source, api.namespace()).equals(api.namespace())) {
      return false;
    }
    String name = ClaimFields.sourceName(source);
    return switch (ClaimFields.sourceKind(source)) {
      case "PersistentVolumeClaim" -> isDeleted(api.claim(name));
      case "VolumeSnapshot" -> isDeleted(api.snapshot(name));
      default -> false;
    };
  }

  private static boolean isDeleted(JsonNode object) {
    return object.isMissingNode() || isTerminating(object);
  }
}

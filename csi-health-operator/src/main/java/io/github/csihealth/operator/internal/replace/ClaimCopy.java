package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.objects.StorageClassFields.NO_CLASS;
import static io.github.csihealth.reconcile.internal.objects.ObjectFields.isTerminating;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.operator.internal.objects.ClaimFields;
import io.github.csihealth.operator.internal.objects.TemplateFields;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.util.List;
import java.util.Optional;

/**
 * The PVC that a replacer creates in place of the old one.
 *
 * @param remarks sentences about what the new PVC keeps or leaves out, to append to a message. Each
 *     begins with ". "
 */
record ClaimCopy(JsonNode json, String remarks) {
  static final String BIND_COMPLETED = "pv.kubernetes.io/bind-completed";

  /** Prefixes of PVC annotations that describe the old volume. */
  private static final List<String> VOLUME_ANNOTATION_PREFIXES =
      List.of(
          BIND_COMPLETED,
          ClaimFields.BOUND_BY_CONTROLLER,
          "volume.kubernetes.io/selected-node",
          HealthAnnotation.HEALTH,
          "volumehealth.storage.kubernetes.io/",
          "csiaddons.openshift.io/volumehealth.");

  /** The PVC annotations that name its StorageClass, or the provisioner of that class. */
  private static final List<String> STORAGE_CLASS_ANNOTATIONS =
      List.of(
          "volume.beta.kubernetes.io/storage-class",
          "volume.beta.kubernetes.io/storage-provisioner",
          "volume.kubernetes.io/storage-provisioner");

  /** The prefix of the labels that the backup tool Velero uses when it restores a PVC. */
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
        old.withObject("/metadata")
            .retain("namespace", "name", "labels", "annotations", "ownerReferences");
    metadata
        .withObject("/annotations")
        .properties()
        .removeIf(annotation ->
            VOLUME_ANNOTATION_PREFIXES.stream().anyMatch(annotation.getKey()::startsWith));
    copy.set("metadata", metadata);
    copy.set("spec", old.withObject("/spec").without("volumeName"));
    return copy;
  }

  /** Returns the stored copy without what served only to create or restore the old volume. */
  static ClaimCopy toCreate(OldVolume volume, ClusterRequests api) {
    JsonNode claim = volume.recordedClaim();
    if (!(claim.path("spec") instanceof ObjectNode spec)) {
      // The record is damaged. The API server will reject the PVC, and say why.
      return new ClaimCopy(claim, /* remarks= */ "");
    }
    useClassOfTemplate(claim, api);
    String selectorRemark = dropObsoleteSelector(spec, volume);
    String sourceRemark = dropObsoleteDataSource(claim, spec, api);
    return new ClaimCopy(claim, selectorRemark + sourceRemark);
  }

  /** Removes a selector that served only the old volume, and returns a remark if it does. */
  private static String dropObsoleteSelector(ObjectNode spec, OldVolume volume) {
    if (!spec.hasNonNull("selector")) {
      return "";
    }
    // Provisioners reject a selector, so on a provisioned volume it comes from a restore.
    boolean isFromRestore =
        VolumeOrigin.wasProvisioned(volume) || spec.path("selector").toString().contains(VELERO);
    if (!isFromRestore) {
      return "";
    }
    spec.remove("selector");
    return ". Its selector is left out, because it was for the old volume";
  }

  /**
   * Removes a data source that is gone or served only a restore. If the PVC had a data source,
   * returns a remark on the data that the new PVC starts with.
   */
  private static String dropObsoleteDataSource(
      JsonNode claim, ObjectNode spec, ClusterRequests api) {
    JsonNode source = ClaimFields.dataSource(claim);
    if (!source.isObject()) {
      return "";
    }
    var reads = new OptionalReads();
    String name = ClaimFields.describeSource(source);
    boolean isFromRestore = ObjectFields.labels(claim).has(VELERO + "restore-name");
    if (isFromRestore || isDataSourceGone(source, api, reads)) {
      spec.remove(ClaimFields.DATA_SOURCES);
      return ". It starts empty, because its data source, %s, is gone or was for a restore"
          .formatted(name);
    }
    return ". It starts with the data of " + name + reads.skippedChecks();
  }

  /**
   * Gives the copy the StorageClass of its claim template, so that it does not matter whether the
   * replacer or the StatefulSet creates the PVC first.
   */
  private static void useClassOfTemplate(JsonNode claim, ClusterRequests api) {
    var reads = new OptionalReads();
    Optional<JsonNode> template =
        reads.ifAllowed(api::statefulSets).flatMap(sets -> templateOf(claim, sets));
    if (template.isEmpty()) {
      return;
    }
    String storageClass =
        ClaimFields.storageClass(template.get())
            .or(() -> reads.ifAllowed(api::defaultStorageClass))
            .orElse(NO_CLASS);
    boolean hasThatClass = ClaimFields.storageClass(claim).equals(Optional.of(storageClass));
    if (!storageClass.equals(NO_CLASS) && !hasThatClass) {
      claim.withObject("/metadata/annotations").remove(STORAGE_CLASS_ANNOTATIONS);
      claim.withObject("/spec").put("storageClassName", storageClass);
    }
  }

  /**
   * Finds the PVC's template by the PVC's name, {@code <template>-<StatefulSet>-<ordinal>}. The
   * pod, whose owner reference would name the StatefulSet, is gone by now.
   */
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
   * namespace can be checked, and only if RBAC allows reading it.
   */
  static boolean isDataSourceGone(JsonNode source, ClusterRequests api, OptionalReads reads) {
    if (!ClaimFields.sourceNamespace(source, api.namespace()).equals(api.namespace())) {
      return false;
    }
    String name = ClaimFields.sourceName(source);
    return switch (ClaimFields.sourceKind(source)) {
      case "PersistentVolumeClaim" ->
          reads.ifAllowed(() -> isDeleted(api.claim(name))).orElse(false);
      case "VolumeSnapshot" -> reads.ifAllowed(() -> isDeleted(api.snapshot(name))).orElse(false);
      default -> false;
    };
  }

  private static boolean isDeleted(JsonNode object) {
    return object.isMissingNode() || isTerminating(object);
  }
}

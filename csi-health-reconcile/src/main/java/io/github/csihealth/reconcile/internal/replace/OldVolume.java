package io.github.csihealth.reconcile.internal.replace;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.safety.Owner;
import java.time.Instant;
import java.util.List;

/**
 * A PV, whose annotations record the progress of its replacement. A method that changes them
 * returns a copy, which keeps the {@code resourceVersion} as a precondition.
 */
public record OldVolume(JsonNode json) {
  /** Until there is a new PVC: the JSON to create it from. */
  static final String CLAIM = "csihealth.github.io/claim";

  /** From then until a pod is Ready on the new PVC. */
  static final String AWAITING_READY = "csihealth.github.io/awaiting-ready";

  private static final String SINCE = "csihealth.github.io/replaced-since";

  /** Absent if the replacement takes turns with all others in its namespace. */
  private static final String WORKLOAD = "csihealth.github.io/workload";

  /** Absent in the records of older remediators, whose deletions count as requested. */
  private static final String DELETION = "csihealth.github.io/deletion";

  private static final String PENDING = "pending";

  private static final String LABEL = "csihealth.github.io/replaced";

  /** Prefixes of PVC annotations that describe the old volume. */
  private static final List<String> ABOUT_VOLUME =
      List.of(
          "pv.kubernetes.io/bind-completed",
          "pv.kubernetes.io/bound-by-controller",
          "volume.kubernetes.io/selected-node",
          HealthAnnotation.HEALTH,
          "volumehealth.storage.kubernetes.io/",
          "csiaddons.openshift.io/volumehealth.");

  /** How far the replacement is. */
  public enum Stage {
    /** It has not begun, or is over. */
    NONE,

    /** It asks for its turn. If the PVC is deleted now, that is someone else's doing. */
    PENDING,

    /** The deletion of the PVC was requested, or is about to be. */
    DELETING,

    /** There is a new PVC. */
    AWAITING_READY
  }

  public Stage stage() {
    if (annotations().has(CLAIM)) {
      return annotations().path(DELETION).asText().equals(PENDING) ? Stage.PENDING : Stage.DELETING;
    }
    return annotations().has(AWAITING_READY) ? Stage.AWAITING_READY : Stage.NONE;
  }

  boolean isInProgress() {
    return annotations().has(CLAIM);
  }

  String name() {
    return json.at("/metadata/name").asText();
  }

  public String namespace() {
    return json.at("/spec/claimRef/namespace").asText();
  }

  public String claimName() {
    return json.at("/spec/claimRef/name").asText();
  }

  String claimUid() {
    return json.at("/spec/claimRef/uid").asText();
  }

  /** Whether this is the PVC that it is or was bound to, and not a later one of that name. */
  boolean belongsTo(JsonNode claim) {
    return claim.at("/metadata/uid").asText("none").equals(claimUid());
  }

  boolean isBound() {
    return ObjectFields.hasPhase(json, "Bound");
  }

  boolean isTerminating() {
    return ObjectFields.isTerminating(json);
  }

  /** Whether it outlives its PVC. */
  boolean isKept() {
    return json.at("/spec/persistentVolumeReclaimPolicy").asText().equals("Retain")
        && !isTerminating();
  }

  Instant since() {
    return ObjectFields.time(annotations().path(SINCE));
  }

  String workload() {
    return annotations().path(WORKLOAD).asText();
  }

  String newClaim() {
    return annotations().path(CLAIM).asText();
  }

  /** Whether the PVC is that of a generic ephemeral volume, which comes and goes with its pod. */
  boolean isEphemeral() {
    return Owner.controllerOrFirst(Response.parse(newClaim())).kind().equals("Pod");
  }

  private JsonNode annotations() {
    return json.at("/metadata/annotations");
  }

  OldVolume retained() {
    ObjectNode copy = json.deepCopy();
    copy.withObject("/spec").put("persistentVolumeReclaimPolicy", "Retain");
    return new OldVolume(copy);
  }

  OldVolume begun(JsonNode claim, String workload, Instant now) {
    OldVolume begun =
        without(AWAITING_READY, WORKLOAD)
            .retained()
            .with(CLAIM, successorOf(claim).toString())
            .with(SINCE, now.toString())
            .with(DELETION, PENDING);
    return workload.isEmpty() ? begun : begun.with(WORKLOAD, workload);
  }

  /** Each attempt has another value, so that it invalidates the copies of other instances. */
  OldVolume deleting() {
    return with(DELETION, "requested-" + json.at("/metadata/resourceVersion").asText())
        .labeled(true);
  }

  OldVolume pendingAgain() {
    return with(DELETION, PENDING).labeled(false);
  }

  OldVolume awaitingReady() {
    return without(CLAIM, DELETION).with(AWAITING_READY, "true").labeled(true);
  }

  /** A volume that is Bound may be in use again, so it does not get the label now. */
  OldVolume finished() {
    OldVolume finished = without(CLAIM, DELETION, AWAITING_READY, WORKLOAD);
    return isBound() ? finished : finished.labeled(true);
  }

  /** The reclaim policy stays, because another instance may be about to delete the PVC. */
  OldVolume abandoned() {
    return without(CLAIM, DELETION, WORKLOAD, SINCE).labeled(false);
  }

  private OldVolume with(String annotation, String value) {
    ObjectNode copy = json.deepCopy();
    copy.withObject("/metadata/annotations").put(annotation, value);
    return new OldVolume(copy);
  }

  private OldVolume without(String... annotations) {
    ObjectNode copy = json.deepCopy();
    copy.withObject("/metadata/annotations").remove(List.of(annotations));
    return new OldVolume(copy);
  }

  private OldVolume labeled(boolean isReplaced) {
    ObjectNode copy = json.deepCopy();
    ObjectNode labels = copy.withObject("/metadata/labels").without(LABEL);
    if (isReplaced) {
      labels.put(LABEL, "true");
    }
    return new OldVolume(copy);
  }

  private static ObjectNode successorOf(JsonNode claim) {
    ObjectNode successor =
        JsonNodeFactory.instance
            .objectNode()
            .put("apiVersion", "v1")
            .put("kind", "PersistentVolumeClaim");
    ObjectNode old = claim.deepCopy();
    ObjectNode metadata =
        old.withObject("/metadata")
            .retain("namespace", "name", "labels", "annotations", "ownerReferences");
    metadata
        .withObjectProperty("annotations")
        .properties()
        .removeIf(annotation -> ABOUT_VOLUME.stream().anyMatch(annotation.getKey()::startsWith));
    successor.set("metadata", metadata);
    successor.set("spec", old.withObject("/spec").without("volumeName"));
    return successor;
  }
}

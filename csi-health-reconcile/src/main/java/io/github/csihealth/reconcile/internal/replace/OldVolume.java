package io.github.csihealth.reconcile.internal.replace;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.primitives.Ints;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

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

  /** When the replacement last made progress. Absent in the records of earlier releases. */
  private static final String WAITING_SINCE = "csihealth.github.io/waiting-since";

  /** How many more pods may be evicted. Absent until the first is. */
  private static final String EVICTIONS_LEFT = "csihealth.github.io/evictions-left";

  private static final String PENDING = "pending";

  private static final String LABEL = "csihealth.github.io/replaced";

  /** How far the replacement is. */
  enum Stage {
    /** It has not begun, or is over. */
    NONE,

    /** It asks for its turn. If the PVC is deleted now, that is someone else's doing. */
    PENDING,

    /** The deletion of the PVC was requested, or is about to be. */
    DELETING,

    /** There is a new PVC. */
    AWAITING_READY
  }

  Stage stage() {
    if (annotations().has(CLAIM)) {
      return annotations().path(DELETION).asText().equals(PENDING) ? Stage.PENDING : Stage.DELETING;
    }
    return annotations().has(AWAITING_READY) ? Stage.AWAITING_READY : Stage.NONE;
  }

  boolean isInProgress() {
    return annotations().has(CLAIM);
  }

  boolean exists() {
    return !json.isMissingNode();
  }

  String name() {
    return json.at("/metadata/name").asText();
  }

  String namespace() {
    return json.at("/spec/claimRef/namespace").asText();
  }

  String claimName() {
    return json.at("/spec/claimRef/name").asText();
  }

  String claimUid() {
    return json.at("/spec/claimRef/uid").asText("");
  }

  /** Whether it is or was bound to a PVC of this name, or is reserved for one. */
  boolean isAbout(String namespace, String claimName) {
    return namespace().equals(namespace) && claimName().equals(claimName);
  }

  /** Whether the next PVC of its name will be bound to it. */
  boolean isReserved() {
    return !claimName().isEmpty() && claimUid().isEmpty();
  }

  boolean wasProvisioned() {
    return annotations().has("pv.kubernetes.io/provisioned-by")
        || name().equals("pvc-" + claimUid());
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
    return reclaimPolicy().equals("Retain") && !isTerminating();
  }

  String reclaimPolicy() {
    return json.at("/spec/persistentVolumeReclaimPolicy").asText();
  }

  Optional<Decision> objectionUnlessKept() {
    String message =
        isTerminating()
            ? "PV %s is being deleted, so it cannot be kept. To keep its data, set it to Retain. Then replace the PVC by hand"
            : "The reclaim policy of PV %s was changed back. Stop whatever does that, and set it to Retain to proceed";
    return Decisions.unless(
        isKept(), Decisions.of(Reason.NOT_REVERSIBLE, message.formatted(name())));
  }

  Optional<Instant> waitingSince() {
    return ObjectFields.parseTime(annotations().path(WAITING_SINCE).asText());
  }

  Optional<Integer> evictionsLeft() {
    return Optional.ofNullable(Ints.tryParse(annotations().path(EVICTIONS_LEFT).asText()));
  }

  /** When the replacement began; {@link Instant#MAX} if that is not recorded. */
  Instant since() {
    return ObjectFields.time(annotations().path(SINCE));
  }

  String workload() {
    return annotations().path(WORKLOAD).asText();
  }

  /** The copy of the old PVC, newly parsed. */
  JsonNode recordedClaim() {
    return Response.parse(annotations().path(CLAIM).asText());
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
        without(AWAITING_READY, WORKLOAD, EVICTIONS_LEFT)
            .retained()
            .with(CLAIM, ClaimCopy.toRecord(claim).toString())
            .with(SINCE, now.toString())
            .with(DELETION, PENDING)
            .progressed(now);
    return workload.isEmpty() ? begun : begun.with(WORKLOAD, workload);
  }

  /**
   * Records that this version of the PVC is about to be deleted. Each attempt has another value, so
   * that it invalidates the copies of other instances. Only the first is progress.
   */
  OldVolume deleting(JsonNode claim, Instant now) {
    OldVolume deleting =
        with(CLAIM, ClaimCopy.toRecord(claim).toString())
            .with(DELETION, "requested-" + json.at("/metadata/resourceVersion").asText())
            .labeled(true);
    return stage() == Stage.PENDING ? deleting.progressed(now) : deleting;
  }

  /** Takes back an attempt to delete the PVC, and the progress that it was. */
  OldVolume pendingAgain() {
    return with(DELETION, PENDING).progressed(since()).labeled(false);
  }

  OldVolume evicted(int evictionsLeft, Instant now) {
    return with(EVICTIONS_LEFT, String.valueOf(evictionsLeft)).progressed(now);
  }

  OldVolume awaitingReady(Instant now) {
    return without(CLAIM, DELETION, EVICTIONS_LEFT)
        .with(AWAITING_READY, "true")
        .progressed(now)
        .labeledIfReleased();
  }

  OldVolume finished() {
    return without(CLAIM, DELETION, AWAITING_READY, WORKLOAD, WAITING_SINCE, EVICTIONS_LEFT)
        .labeledIfReleased();
  }

  /** The reclaim policy stays, because another instance may be about to delete the PVC. */
  OldVolume abandoned() {
    return without(CLAIM, DELETION, WORKLOAD, SINCE, WAITING_SINCE, EVICTIONS_LEFT).labeled(false);
  }

  private OldVolume progressed(Instant now) {
    return with(WAITING_SINCE, now.toString());
  }

  /**
   * Earlier releases did not label at the deletion. A volume that is in use again gets no label.
   */
  private OldVolume labeledIfReleased() {
    return ObjectFields.hasPhase(json, "Released") && !isReserved() ? labeled(true) : this;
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
}

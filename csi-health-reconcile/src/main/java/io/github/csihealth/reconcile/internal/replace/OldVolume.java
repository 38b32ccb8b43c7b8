package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.objects.JsonTrees.objectAt;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.primitives.Ints;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.VolumeFields;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The PV that a replacement replaces or would replace, and the record of that replacement. The
 * record is a set of annotations that say how far the replacement has come; until it begins, the
 * stage is {@link Stage#NONE}. A method that changes the record returns a copy with the same {@code
 * resourceVersion}, which is the precondition of the update.
 *
 * <p>The script {@code examples/remediator/go-back} repeats seven of these annotation names in its
 * variable {@code no_record}, so change both together.
 *
 * @param json the PV; a missing node if it was deleted, as {@link #exists} shows
 */
public record OldVolume(JsonNode json) {
  /**
   * The annotation with the JSON from which to create the new PVC. It is removed once the new PVC
   * exists.
   */
  static final String CLAIM = "csihealth.github.io/claim";

  /** The annotation that is set from when the new PVC exists until a pod that uses it is Ready. */
  static final String AWAITING_READY = "csihealth.github.io/awaiting-ready";

  /** The annotation with the time at which the replacement began. */
  private static final String SINCE = "csihealth.github.io/replaced-since";

  /**
   * The annotation with the kind and name of the workload whose replacements run one at a time.
   * Without it, the replacement takes turns with all others in its namespace.
   */
  private static final String WORKLOAD = "csihealth.github.io/workload";

  /**
   * The annotation that says whether the deletion of the PVC is pending or was requested. The
   * records of older remediators lack it, and their deletions count as requested.
   */
  private static final String DELETION = "csihealth.github.io/deletion";

  /**
   * The annotation with the time of the replacement's last progress. The records of earlier
   * releases lack it.
   */
  private static final String WAITING_SINCE = "csihealth.github.io/waiting-since";

  /**
   * The annotation with the number of pods that may still be evicted. It is absent until the first
   * eviction.
   */
  private static final String EVICTIONS_LEFT = "csihealth.github.io/evictions-left";

  /**
   * The annotation that is set while a deletion is pending again, after an attempt was reverted.
   */
  private static final String DELETION_REJECTED = "csihealth.github.io/deletion-rejected";

  /** The value of {@link #DELETION} until the deletion is requested. */
  private static final String PENDING = "pending";

  /** The start of the value of {@link #DELETION} afterwards. A resourceVersion follows it. */
  private static final String REQUESTED_PREFIX = "requested-";

  /** The label by which users find the PVs whose PVC a replacement has deleted. */
  private static final String REPLACED_LABEL = "csihealth.github.io/replaced";

  /**
   * Stands for the UID of a missing PVC. An empty one would match the claimRef of a reserved PV.
   */
  private static final String UNMATCHABLE_UID = "none";

  /** The stage of a replacement, according to the annotations of its old PV. */
  enum Stage {
    /** No replacement has begun, or the replacement is over. */
    NONE,

    /**
     * The replacement is recorded, but has not deleted the PVC. A deletion in this stage came from
     * another client.
     */
    PENDING,

    /** The deletion of the PVC was requested, or is about to be. */
    DELETING,

    /** The new PVC exists, and the replacement waits for a Ready pod. */
    AWAITING_READY
  }

  Stage stage() {
    if (annotations().has(CLAIM)) {
      return annotations().path(DELETION).asText().equals(PENDING) ? Stage.PENDING : Stage.DELETING;
    }
    return annotations().has(AWAITING_READY) ? Stage.AWAITING_READY : Stage.NONE;
  }

  /**
   * Whether the replacement has begun, and has not accepted a new PVC yet. That is so in the stages
   * {@link Stage#PENDING} and {@link Stage#DELETING}.
   */
  boolean awaitsNewClaim() {
    return annotations().has(CLAIM);
  }

  boolean exists() {
    return !json.isMissingNode();
  }

  String name() {
    return ObjectFields.name(json);
  }

  /** The namespace of the PVC in the PV's {@code claimRef}. */
  String namespace() {
    return VolumeFields.claimNamespace(json);
  }

  String claimName() {
    return VolumeFields.claimName(json);
  }

  String claimUid() {
    return VolumeFields.claimUid(json);
  }

  /** Whether this PV is or was bound to a PVC of this name, or is reserved for one. */
  boolean refersTo(String namespace, String claimName) {
    return VolumeFields.refersTo(json, namespace, claimName);
  }

  /** Whether this PV is reserved for the next PVC of a name: its {@code claimRef} has no UID. */
  boolean isReserved() {
    return VolumeFields.isReserved(json);
  }

  /** Whether an earlier step has tried to delete the PVC. */
  boolean hasTriedDeletion() {
    return annotations().has(DELETION_REJECTED)
        || annotations().path(DELETION).asText().startsWith(REQUESTED_PREFIX);
  }

  /** Whether this PV is or was bound to the given PVC, and not to another of the same name. */
  boolean belongsTo(JsonNode claim) {
    return ObjectFields.uidOr(claim, UNMATCHABLE_UID).equals(claimUid());
  }

  boolean isBound() {
    return ObjectFields.hasPhase(json, "Bound");
  }

  boolean isTerminating() {
    return ObjectFields.isTerminating(json);
  }

  /**
   * Whether this PV survives the deletion of its PVC: it has {@code Retain} and is not Terminating.
   */
  boolean isRetained() {
    return reclaimPolicy().equals("Retain") && !isTerminating();
  }

  String reclaimPolicy() {
    return VolumeFields.reclaimPolicy(json);
  }

  /** Objects if deleting the PVC would destroy this PV. */
  Optional<Decision> objectionUnlessRetained() {
    if (isRetained()) {
      return Optional.empty();
    }
    String message =
        isTerminating()
            ? "PV %s is being deleted, so it cannot be kept. To keep its data, set it to Retain. Then replace the PVC by hand"
            : "The reclaim policy of PV %s was changed back. Stop whatever does that, and set it to Retain to proceed";
    return Optional.of(Decisions.of(Reason.NOT_REVERSIBLE, message.formatted(name())));
  }

  /** When the replacement began; {@link Instant#MAX} if that is not recorded. */
  Instant startedAt() {
    return ObjectFields.time(annotations().path(SINCE));
  }

  /** When the replacement last made progress; empty if that is not recorded. */
  Optional<Instant> lastProgressAt() {
    return ObjectFields.parseTime(annotations().path(WAITING_SINCE).asText());
  }

  /** How many more pods may be evicted; empty before the first eviction. */
  Optional<Integer> evictionsLeft() {
    return Optional.ofNullable(Ints.tryParse(annotations().path(EVICTIONS_LEFT).asText()));
  }

  /** Whether both records name the same workload, or one of them names none. */
  boolean mayShareWorkloadWith(OldVolume other) {
    return workload().isEmpty()
        || other.workload().isEmpty()
        || workload().equals(other.workload());
  }

  private String workload() {
    return annotations().path(WORKLOAD).asText();
  }

  /** Parses the recorded copy of the old PVC. Each call returns a new tree. */
  JsonNode recordedClaim() {
    return Response.parse(annotations().path(CLAIM).asText());
  }

  private JsonNode annotations() {
    return ObjectFields.annotations(json);
  }

  /** Returns a copy with the reclaim policy {@code Retain}. */
  OldVolume retained() {
    ObjectNode copy = json.deepCopy();
    objectAt(copy, "/spec").put("persistentVolumeReclaimPolicy", "Retain");
    return new OldVolume(copy);
  }

  /**
   * Returns a copy with {@code Retain} and a new record in the stage {@link Stage#PENDING}.
   *
   * @param workload the workload whose replacements this one takes turns with; empty to take turns
   *     with all in the namespace
   */
  OldVolume begun(JsonNode claim, Optional<String> workload, Instant now) {
    OldVolume begun =
        without(AWAITING_READY, WORKLOAD, EVICTIONS_LEFT)
            .retained()
            .with(CLAIM, ClaimCopy.toRecord(claim).toString())
            .with(SINCE, now.toString())
            .with(DELETION, PENDING)
            .withProgressAt(now);
    return workload.isEmpty() ? begun : begun.with(WORKLOAD, workload.get());
  }

  /**
   * Records that this version of the PVC is about to be deleted. Each attempt writes a different
   * value, so that the resourceVersion changes and updates by other instances conflict. Only the
   * first attempt counts as progress.
   */
  OldVolume deleting(JsonNode claim, Instant now) {
    OldVolume deleting =
        without(DELETION_REJECTED)
            .with(CLAIM, ClaimCopy.toRecord(claim).toString())
            .with(DELETION, REQUESTED_PREFIX + ObjectFields.resourceVersion(json))
            .withReplacedLabel();
    return stage() == Stage.PENDING ? deleting.withProgressAt(now) : deleting;
  }

  /**
   * Reverts an attempt to delete the PVC, and resets the time of the last progress to the start of
   * the replacement.
   */
  OldVolume pendingAgain() {
    return with(DELETION, PENDING)
        .with(DELETION_REJECTED, "true")
        .withProgressAt(startedAt())
        .withoutReplacedLabel();
  }

  /** Records that a pod was evicted. */
  OldVolume evicted(int evictionsLeft, Instant now) {
    return with(EVICTIONS_LEFT, String.valueOf(evictionsLeft)).withProgressAt(now);
  }

  /** Records that the new PVC was accepted, which begins {@link Stage#AWAITING_READY}. */
  OldVolume awaitingReady(Instant now) {
    return without(CLAIM, DELETION, EVICTIONS_LEFT)
        .with(AWAITING_READY, "true")
        .withProgressAt(now)
        .labeledIfReleased();
  }

  /** Removes the record of a finished replacement. The time at which it began stays. */
  OldVolume finished() {
    return without(CLAIM, DELETION, AWAITING_READY, WORKLOAD, WAITING_SINCE, EVICTIONS_LEFT)
        .labeledIfReleased();
  }

  /**
   * Removes the record of a replacement that is given up. The reclaim policy stays, because another
   * instance may be about to delete the PVC.
   */
  OldVolume abandoned() {
    return without(
            CLAIM, DELETION, DELETION_REJECTED, WORKLOAD, SINCE, WAITING_SINCE, EVICTIONS_LEFT)
        .withoutReplacedLabel();
  }

  private OldVolume withProgressAt(Instant now) {
    return with(WAITING_SINCE, now.toString());
  }

  /**
   * Labels a Released PV as replaced, because earlier releases did not do that at the deletion. A
   * PV that is bound or reserved again gets no label.
   */
  private OldVolume labeledIfReleased() {
    return ObjectFields.hasPhase(json, "Released") && !isReserved() ? withReplacedLabel() : this;
  }

  private OldVolume with(String annotation, String value) {
    ObjectNode copy = json.deepCopy();
    objectAt(copy, "/metadata/annotations").put(annotation, value);
    return new OldVolume(copy);
  }

  private OldVolume without(String... annotations) {
    ObjectNode copy = json.deepCopy();
    objectAt(copy, "/metadata/annotations").remove(List.of(annotations));
    return new OldVolume(copy);
  }

  private OldVolume withReplacedLabel() {
    OldVolume copy = withoutReplacedLabel();
    objectAt(copy.json, "/metadata/labels").put(REPLACED_LABEL, "true");
    return copy;
  }

  private OldVolume withoutReplacedLabel() {
    ObjectNode copy = json.deepCopy();
    objectAt(copy, "/metadata/labels").remove(REPLACED_LABEL);
    return new OldVolume(copy);
  }
}

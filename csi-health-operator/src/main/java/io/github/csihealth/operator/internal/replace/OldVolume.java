package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.replace.RecordAnnotation.AWAITING_READY;
import static io.github.csihealth.operator.internal.replace.RecordAnnotation.CLAIM;
import static io.github.csihealth.operator.internal.replace.RecordAnnotation.DELETION;
import static io.github.csihealth.operator.internal.replace.RecordAnnotation.DELETION_REJECTED;
import static io.github.csihealth.operator.internal.replace.RecordAnnotation.EVICTIONS_LEFT;
import static io.github.csihealth.operator.internal.replace.RecordAnnotation.SINCE;
import static io.github.csihealth.operator.internal.replace.RecordAnnotation.WAITING_SINCE;
import static io.github.csihealth.operator.internal.replace.RecordAnnotation.WORKLOAD;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.primitives.Ints;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.internal.objects.LifecycleFields;
import io.github.csihealth.operator.internal.objects.VolumeFields;
import io.github.csihealth.operator.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Instant;
import java.util.Optional;

/**
 * The PV that a replacement replaces or would replace, and the record of that replacement. The
 * record is a set of {@linkplain RecordAnnotation annotations} that say how far the replacement has
 * come; until it begins, the stage is {@link Stage#NONE}. A method that changes the record returns
 * a copy with the same {@code resourceVersion}, which is the precondition of the update.
 *
 * <p>The record has two times: {@code SINCE} is the start of the replacement, and {@code
 * WAITING_SINCE} is its last progress.
 *
 * @param json the PV; a missing node if it was deleted, as {@link #exists} shows
 */
public record OldVolume(JsonNode json) {
  /** The value of {@link RecordAnnotation#DELETION} until the deletion is requested. */
  private static final String PENDING_VALUE = "pending";

  /**
   * Once the deletion is requested, {@link RecordAnnotation#DELETION} is this prefix plus the PV's
   * resourceVersion.
   */
  private static final String REQUESTED_PREFIX = "requested-";

  /** The label by which users find the PVs whose PVC a replacement has deleted. */
  private static final String REPLACED_LABEL = "csihealth.github.io/replaced";

  /**
   * Stands for the UID of a missing PVC. An empty UID would match each PV whose claimRef has none.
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
    // CLAIM holds a copy of the old PVC, from the first step until a new PVC is accepted.
    if (has(CLAIM)) {
      return text(DELETION).equals(PENDING_VALUE) ? Stage.PENDING : Stage.DELETING;
    }
    return has(AWAITING_READY) ? Stage.AWAITING_READY : Stage.NONE;
  }

  /**
   * Whether the replacement has begun, and has not accepted a new PVC yet. That is so in the stages
   * {@link Stage#PENDING} and {@link Stage#DELETING}.
   */
  boolean awaitsNewClaim() {
    return has(CLAIM);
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
    return has(DELETION_REJECTED) || text(DELETION).startsWith(REQUESTED_PREFIX);
  }

  /** Whether this PV is or was bound to the given PVC, and not to another of the same name. */
  boolean belongsTo(JsonNode claim) {
    return LifecycleFields.uidOr(claim, UNMATCHABLE_UID).equals(claimUid());
  }

  boolean isBound() {
    return LifecycleFields.hasPhase(json, "Bound");
  }

  boolean isTerminating() {
    return ObjectFields.isTerminating(json);
  }

  /** Whether the volume survives the deletion of its PVC. */
  boolean isRetained() {
    return reclaimPolicy().equals("Retain") && canBeRetained();
  }

  /** Whether {@code Retain} would keep the volume. */
  boolean canBeRetained() {
    return objectionUnlessRetainable().isEmpty();
  }

  String reclaimPolicy() {
    return VolumeFields.reclaimPolicy(json);
  }

  /** Objects if deleting the PVC would destroy this PV. */
  Optional<Decision> objectionUnlessRetained() {
    if (isRetained()) {
      return Optional.empty();
    }
    if (!canBeRetained()) {
      return objectionUnlessRetainable();
    }
    return notReversible(
        "The reclaim policy of PV %s was changed back. Stop whatever does that, and set it to Retain to proceed"
            .formatted(name()));
  }

  /** Objects if even {@code Retain} cannot keep the volume. */
  Optional<Decision> objectionUnlessRetainable() {
    if (VolumeFields.isPlaceholder(json)) {
      return notReversible(
          "PV %s only stands in for a volume of the host cluster, so Retain here does not keep the data. Let the virtual cluster sync PersistentVolumes. Or set the host's PV to Retain, and then replace the PVC by hand"
              .formatted(name()));
    }
    if (isTerminating()) {
      return notReversible(
          "PV %s is being deleted, so it cannot be kept. To keep its data, set it to Retain. Then replace the PVC by hand"
              .formatted(name()));
    }
    return Optional.empty();
  }

  private static Optional<Decision> notReversible(String message) {
    return Optional.of(Decisions.of(Reason.NOT_REVERSIBLE, message));
  }

  /**
   * When the replacement began. If that is not recorded, the result is {@link Instant#MAX}, so that
   * callers treat it like a start in the future, and never as one that is long past.
   */
  Instant startedAt() {
    return ObjectFields.time(annotations().path(SINCE.key()));
  }

  /** When the replacement last made progress; empty if that is not recorded. */
  Optional<Instant> lastProgressAt() {
    return ObjectFields.parseTime(text(WAITING_SINCE));
  }

  /** How many more pods may be evicted; empty before the first eviction. */
  Optional<Integer> evictionsLeft() {
    return Optional.ofNullable(Ints.tryParse(text(EVICTIONS_LEFT)));
  }

  /** Whether both records name the same workload, or one of them names none. */
  boolean mayShareWorkloadWith(OldVolume other) {
    return workload().isEmpty()
        || other.workload().isEmpty()
        || workload().equals(other.workload());
  }

  private String workload() {
    return text(WORKLOAD);
  }

  /** Parses the recorded copy of the old PVC. Each call returns a new tree. */
  JsonNode recordedClaim() {
    return Response.parse(text(CLAIM));
  }

  private boolean has(RecordAnnotation annotation) {
    return annotations().has(annotation.key());
  }

  /** The value of an annotation; empty if it is absent. */
  private String text(RecordAnnotation annotation) {
    return annotations().path(annotation.key()).asText();
  }

  private JsonNode annotations() {
    return ObjectFields.annotations(json);
  }

  /** Returns a copy with the reclaim policy {@code Retain}. */
  OldVolume retained() {
    ObjectNode copy = json.deepCopy();
    copy.withObject("/spec").put("persistentVolumeReclaimPolicy", "Retain");
    return new OldVolume(copy);
  }

  /**
   * Returns a copy with {@code Retain} and a new record in the stage {@link Stage#PENDING}. Of an
   * earlier record on this PV, only {@link RecordAnnotation#DELETION_REJECTED} stays.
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
            .with(DELETION, PENDING_VALUE)
            .withProgressAt(now);
    return workload.isEmpty() ? begun : begun.with(WORKLOAD, workload.get());
  }

  /**
   * Records that the PVC is about to be deleted, and adds the {@link #REPLACED_LABEL}. The record
   * includes the PV's current resourceVersion, so that each attempt changes the PV and concurrent
   * updates by other instances conflict. Only the first attempt counts as progress.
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
   * Reverts an attempt to delete the PVC, and the progress that the attempt recorded. Otherwise
   * repeated attempts would keep the replacement from ever counting as stalled.
   *
   * <p>The time of the last progress goes back to {@link #startedAt}. If the record has no start
   * time, that writes {@link Instant#MAX}, which {@link Deadline} ignores like any future time.
   */
  OldVolume pendingAgain() {
    return with(DELETION, PENDING_VALUE)
        .with(DELETION_REJECTED, "true")
        .withProgressAt(startedAt())
        .withoutReplacedLabel();
  }

  /** Records that a pod was evicted. */
  OldVolume evicted(int evictionsLeft, Instant now) {
    return with(EVICTIONS_LEFT, String.valueOf(evictionsLeft)).withProgressAt(now);
  }

  /**
   * Records that the new PVC was accepted, which begins {@link Stage#AWAITING_READY}. The start
   * time and the workload stay in the record.
   */
  OldVolume awaitingReady(Instant now) {
    return without(CLAIM, DELETION, EVICTIONS_LEFT)
        .with(AWAITING_READY, "true")
        .withProgressAt(now)
        .labeledIfReleased();
  }

  /**
   * Removes the record of a finished replacement, except for {@link RecordAnnotation#SINCE}. {@link
   * #deleting} has already removed {@link RecordAnnotation#DELETION_REJECTED}.
   */
  OldVolume finished() {
    return without(CLAIM, DELETION, EVICTIONS_LEFT, WORKLOAD, WAITING_SINCE, AWAITING_READY)
        .labeledIfReleased();
  }

  /**
   * Removes the whole record of a replacement that is given up, which can happen only before {@link
   * Stage#AWAITING_READY}. The reclaim policy stays, because another instance may be about to
   * delete the PVC.
   */
  OldVolume abandoned() {
    return without(
            CLAIM, DELETION, EVICTIONS_LEFT, WORKLOAD, WAITING_SINCE, SINCE, DELETION_REJECTED)
        .withoutReplacedLabel();
  }

  private OldVolume withProgressAt(Instant time) {
    return with(WAITING_SINCE, time.toString());
  }

  /**
   * Ensures that a Released PV has the {@link #REPLACED_LABEL}, even if the deletion of its PVC was
   * recorded without the label. A PV that is bound or reserved again stays as it is.
   */
  private OldVolume labeledIfReleased() {
    return LifecycleFields.hasPhase(json, "Released") && !isReserved() ? withReplacedLabel() : this;
  }

  private OldVolume with(RecordAnnotation annotation, String value) {
    ObjectNode copy = json.deepCopy();
    copy.withObject("/metadata/annotations").put(annotation.key(), value);
    return new OldVolume(copy);
  }

  private OldVolume without(RecordAnnotation... annotations) {
    ObjectNode copy = json.deepCopy();
    ObjectNode stored = copy.withObject("/metadata/annotations");
    for (RecordAnnotation annotation : annotations) {
      stored.remove(annotation.key());
    }
    return new OldVolume(copy);
  }

  private OldVolume withReplacedLabel() {
    ObjectNode copy = json.deepCopy();
    copy.withObject("/metadata/labels").put(REPLACED_LABEL, "true");
    return new OldVolume(copy);
  }

  private OldVolume withoutReplacedLabel() {
    ObjectNode copy = json.deepCopy();
    copy.withObject("/metadata/labels").remove(REPLACED_LABEL);
    return new OldVolume(copy);
  }
}

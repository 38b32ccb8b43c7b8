package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.objects.JsonTrees.objectAt;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.primitives.Ints;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.internal.objects.ClaimFields;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.objects.VolumeFields;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * A PV whose annotations record the progress of its replacement. A method that changes them returns
 * a copy with the same {@code resourceVersion}, which is the precondition of the update.
 *
 * <p>The script {@code examples/remediator/go-back} repeats seven of these annotation names in its
 * variable {@code no_record}, so change both together.
 */
public record OldVolume(JsonNode json) {
  /**
   * The annotation with the JSON from which to create the new PVC. It is removed once the new PVC
   * exists.
   */
  static final String CLAIM = "csihealth.github.io/claim";

  /** The annotation that is set from when the new PVC exists until a pod that uses it is Ready. */
  static final String AWAITING_READY = "csihealth.github.io/awaiting-ready";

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

  private static final String REQUESTED = "requested-";
  private static final String PENDING = "pending";

  private static final String LABEL = "csihealth.github.io/replaced";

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

  boolean isInProgress() {
    return annotations().has(CLAIM);
  }

  boolean exists() {
    return !json.isMissingNode();
  }

  String name() {
    return ObjectFields.name(json);
  }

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
  boolean isAbout(String namespace, String claimName) {
    return namespace().equals(namespace) && claimName().equals(claimName);
  }

  /** Whether this PV is reserved for the next PVC of a name: its {@code claimRef} has no UID. */
  boolean isReserved() {
    return !claimName().isEmpty() && claimUid().isEmpty();
  }

  boolean namesItsProvisioner() {
    return annotations().has("pv.kubernetes.io/provisioned-by");
  }

  boolean wasProvisioned() {
    return namesItsProvisioner()
        || name().equals("pvc-" + claimUid())
        || name().matches("pvc-[-0-9a-f]{36}"); // For an earlier PVC, as after going back.
  }

  /** Whether a user paired this PV with the PVC, and no provisioner or pool supplied it. */
  boolean wasHandPickedFor(JsonNode claim) {
    boolean showsItsBinding =
        ObjectFields.annotations(claim).has(ClaimCopy.BIND_COMPLETED)
            || ClaimFields.storageClass(claim).equals(Optional.of(""));
    return !wasProvisioned()
        && showsItsBinding
        && (ClaimFields.namedItsVolume(claim)
            || !annotations().has(ClaimFields.BOUND_BY_CONTROLLER));
  }

  /** Whether an earlier step has tried to delete the PVC. */
  boolean hasTriedDeletion() {
    return annotations().has(DELETION_REJECTED)
        || annotations().path(DELETION).asText().startsWith(REQUESTED);
  }

  /** Whether this PV is or was bound to the given PVC, and not to another of the same name. */
  boolean belongsTo(JsonNode claim) {
    return ObjectFields.uidOr(claim, "none").equals(claimUid());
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
  boolean isKept() {
    return reclaimPolicy().equals("Retain") && !isTerminating();
  }

  String reclaimPolicy() {
    return VolumeFields.reclaimPolicy(json);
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

  /** Parses the recorded copy of the old PVC. Each call returns a new tree. */
  JsonNode recordedClaim() {
    return Response.parse(annotations().path(CLAIM).asText());
  }

  private JsonNode annotations() {
    return ObjectFields.annotations(json);
  }

  OldVolume retained() {
    ObjectNode copy = json.deepCopy();
    objectAt(copy, "/spec").put("persistentVolumeReclaimPolicy", "Retain");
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
   * Records that this version of the PVC is about to be deleted. Each attempt writes a different
   * value, so that the resourceVersion changes and updates by other instances conflict. Only the
   * first attempt counts as progress.
   */
  OldVolume deleting(JsonNode claim, Instant now) {
    OldVolume deleting =
        without(DELETION_REJECTED)
            .with(CLAIM, ClaimCopy.toRecord(claim).toString())
            .with(DELETION, REQUESTED + ObjectFields.resourceVersion(json))
            .labeled(true);
    return stage() == Stage.PENDING ? deleting.progressed(now) : deleting;
  }

  /**
   * Reverts an attempt to delete the PVC, and resets the time of the last progress to the start of
   * the replacement.
   */
  OldVolume pendingAgain() {
    return with(DELETION, PENDING)
        .with(DELETION_REJECTED, "true")
        .progressed(since())
        .labeled(false);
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

  /**
   * Removes the record of the replacement. The reclaim policy stays, because another instance may
   * be about to delete the PVC.
   */
  OldVolume abandoned() {
    return without(
            CLAIM, DELETION, DELETION_REJECTED, WORKLOAD, SINCE, WAITING_SINCE, EVICTIONS_LEFT)
        .labeled(false);
  }

  private OldVolume progressed(Instant now) {
    return with(WAITING_SINCE, now.toString());
  }

  /**
   * Labels a Released PV as replaced, because earlier releases did not do that at the deletion. A
   * PV that is bound or reserved again gets no label.
   */
  private OldVolume labeledIfReleased() {
    return ObjectFields.hasPhase(json, "Released") && !isReserved() ? labeled(true) : this;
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

  private OldVolume labeled(boolean isReplaced) {
    ObjectNode copy = json.deepCopy();
    ObjectNode labels = objectAt(copy, "/metadata/labels").without(LABEL);
    if (isReplaced) {
      labels.put(LABEL, "true");
    }
    return new OldVolume(copy);
  }
}

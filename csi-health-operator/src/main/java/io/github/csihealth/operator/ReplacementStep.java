package io.github.csihealth.operator;

import static java.util.Objects.requireNonNull;

import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * What one reconciliation did to replace the volume of a PersistentVolumeClaim (PVC), or why it did
 * nothing.
 *
 * @param kind the step that was taken, or the state that the replacement is in
 * @param reason why the replacement is waiting, is blocked or was abandoned; {@link
 *     Decision.Reason#SAFE} if it is proceeding
 * @param message an explanation for an Event, a status or a log line
 * @param checkAgain the delay after which to reconcile again. If it is empty, do so when an object
 *     changes, or at your resync interval
 * @param claimUid the UID of the PVC; empty if it is not known
 * @param volumeName the name of the old PersistentVolume (PV); empty if it was not read
 * @param since when a waiting or blocked replacement last made progress. It is empty if no
 *     replacement has begun, or if this step made progress
 * @param needsAttention whether the replacement may stay stuck until a person acts
 */
public record ReplacementStep(
    Kind kind,
    Decision.Reason reason,
    @EmptyIfMissing String message,
    Optional<Duration> checkAgain,
    @EmptyIfMissing String claimUid,
    @EmptyIfMissing String volumeName,
    Optional<Instant> since,
    @EmptyIfMissing boolean needsAttention) {

  public ReplacementStep {
    requireNonNull(kind, "kind");
    requireNonNull(reason, "reason");
    requireNonNull(message, "message");
    requireNonNull(checkAgain, "checkAgain");
    requireNonNull(claimUid, "claimUid");
    requireNonNull(volumeName, "volumeName");
    requireNonNull(since, "since");
  }

  /**
   * Returns whether the replacement may stay stuck until a person does what the {@link #message}
   * says. Report such a step in an Event or an alert.
   *
   * <p>Before a replacement begins, this is true if something unusual holds up a failed volume,
   * such as {@code CANNOT_FINISH}, an outage, a stopped monitor or a failed request. Some of these
   * causes can still end by themselves, as when another replica becomes Ready.
   *
   * <p>Once a replacement has begun, this is true only while it is {@link Kind#BLOCKED}.
   *
   * <p>It is false for a PVC that is not known to have failed. It is also false for the ordinary
   * waits: for the minimum age, the settle time, the monitor's next poll, or another replacement
   * that is making progress.
   */
  @Override
  public boolean needsAttention() {
    return needsAttention;
  }

  /**
   * The kinds of step. Those up to {@link #FINISHED} are in the order in which a replacement takes
   * them. Later versions may add more.
   */
  public enum Kind {
    /**
     * Nothing is changed, because a replacement is not needed or not safe. For a healthy PVC, the
     * reason is {@code NOT_FAILED}. Some of these waits do not end by themselves; see {@link
     * ReplacementStep#needsAttention}.
     */
    WAITING,

    /**
     * The replacement begins: the old PV gets the reclaim policy {@code Retain}, and annotations
     * that record the progress. The next step follows 5 to 30 seconds later, normally 30, because
     * the replacer waits to see that no other controller sets the policy back.
     */
    RETAINING_VOLUME,

    /**
     * The PVC is deleted. From now on, the replacement is abandoned only if you reserve the old PV
     * for the PVC again.
     */
    DELETING_CLAIM,

    /** A pod that uses the PVC is evicted. */
    EVICTING_POD,

    /**
     * The new PVC is created. This step is taken only with {@link VolumeReplacer#recreatingClaims}.
     */
    CREATING_CLAIM,

    /**
     * The new PVC exists, and the replacement now waits for a Ready pod. For a generic ephemeral
     * volume, this is the last step: the old PVC is gone, and the next pod gets a new one.
     */
    REPLACED,

    /** A pod is Ready on the new volume, so the next replacement of the workload may begin. */
    FINISHED,

    /**
     * The replacement is between two steps: it waits to see that {@code Retain} lasts, for the pod
     * to terminate, for the new PVC, or for a Ready pod.
     */
    IN_PROGRESS,

    /**
     * The replacement is stuck, and may stay so until you do what the message says. Any wait
     * becomes {@code BLOCKED} after 10 minutes without progress, and some known causes are reported
     * sooner. The replacement continues by itself when the cause ends.
     */
    BLOCKED,

    /**
     * The replacement was given up before it deleted anything, or because the old PV was reserved
     * for the PVC again. The PV keeps the reclaim policy {@code Retain}.
     */
    ABANDONED,

    /** Your {@code beforeEachStep} callback declined the step that the message describes. */
    DECLINED,

    /**
     * One request to the API server was rejected or got no response. The replacement itself has not
     * failed: the next reconciliation finds out whether the request took effect, and continues.
     */
    FAILED
  }
}

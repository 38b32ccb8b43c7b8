package io.github.csihealth.reconcile;

import java.time.Duration;
import java.util.Optional;

/**
 * What one reconciliation has done to replace the volume of a PVC, or why it has done nothing.
 *
 * @param reason why the replacement waits, is blocked or was abandoned; {@link
 *     Decision.Reason#SAFE} if it goes well
 * @param message an explanation for an Event, a status or a log line
 * @param checkAgain when to reconcile again. If empty, do so when an object changes, or at your
 *     resync interval
 * @param claimUid of the PVC; empty if that is not known
 * @param volumeName of the old PersistentVolume; empty if that was not read
 */
public record ReplacementStep(
    Kind kind,
    Decision.Reason reason,
    String message,
    Optional<Duration> checkAgain,
    String claimUid,
    String volumeName) {

  /** The kinds of step, first in the order of a replacement. Later versions may add more. */
  public enum Kind {
    /** The PVC is left alone. For a healthy one, the reason is {@code NOT_FAILED}. */
    WAITING,

    /** The replacement begins: the PV is set to {@code Retain}, and records the progress. */
    RETAINING_VOLUME,

    /** The PVC is deleted. From now on, the replacement is not abandoned. */
    DELETING_CLAIM,

    /** A pod that uses the PVC is evicted. */
    EVICTING_POD,

    /** The PVC is created again. */
    CREATING_CLAIM,

    /** There is a new PVC, or for a generic ephemeral volume, the next pod gets one. */
    REPLACED,

    /** A pod is Ready on the new volume, so the next replacement of the workload may begin. */
    FINISHED,

    /** Between two steps: waiting for the pod to end, for the new PVC, or for a Ready pod. */
    IN_PROGRESS,

    /** The PVC is Terminating, and may stay so until you do what the message says. */
    BLOCKED,

    /** The replacement has ended before it deleted anything. The PV stays {@code Retain}. */
    ABANDONED,

    /** Your callback has declined the step that the message describes. */
    DECLINED,

    /** A request has failed. The next reconciliation finds out whether it had an effect. */
    FAILED
  }
}

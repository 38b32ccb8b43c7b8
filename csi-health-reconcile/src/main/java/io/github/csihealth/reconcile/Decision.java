package io.github.csihealth.reconcile;

import java.time.Duration;
import java.util.Optional;

/**
 * Whether it is safe to act on the health of a PVC now, and if not, why.
 *
 * @param message an explanation for an Event or a log line
 * @param checkAgain the earliest that waiting alone can change the decision. If empty, check again
 *     when an object changes, or at your resync interval
 */
public record Decision(Reason reason, String message, Optional<Duration> checkAgain) {

  /** Why it is safe to act or not. Later versions may add reasons not to act. */
  public enum Reason {
    /** It is safe to act. */
    SAFE,

    /** The PVC has none of the statuses to act on. */
    NOT_FAILED,

    /** The failure has not lasted long enough. */
    TOO_EARLY,

    /** The report is stale, came with a copy of the PVC, or is contradicted by another node. */
    UNPROVEN,

    /** Other volumes of the driver have failed too, so the cause may be the backend. */
    OUTAGE,

    /** An outage has just ended, or may have, so this volume may be about to recover. */
    SETTLING,

    /** A PodDisruptionBudget does not allow evicting the pods that use the PVC. */
    DISRUPTION_BUDGET,

    /** Another replica is not Ready, or none has a working volume. */
    REPLICA_UNAVAILABLE
  }

  /** Whether it is safe to act. */
  public boolean isSafe() {
    return reason == Reason.SAFE;
  }
}

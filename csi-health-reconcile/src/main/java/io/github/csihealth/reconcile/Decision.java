package io.github.csihealth.reconcile;

import io.github.csihealth.model.Claim;
import java.time.Duration;
import java.util.Optional;

/**
 * Whether it is safe to act on the health of a PVC now, and if not, why.
 *
 * @param message an explanation for an Event or a log line. It stays the same while the cause does
 * @param checkAgain the earliest that waiting alone can change the decision. If empty, check again
 *     when an object changes, or at your resync interval
 * @param claimUid of the PVC that was judged; empty if there is none, and from {@link ActionGuard}
 *     or {@link Disruption}
 * @param claimVersion its {@code resourceVersion}. Make it a precondition of your action, so that
 *     the API server rejects that if the PVC has changed since
 */
public record Decision(
    Reason reason,
    String message,
    Optional<Duration> checkAgain,
    String claimUid,
    String claimVersion) {

  /** A decision that names no PVC. */
  public Decision(Reason reason, String message, Optional<Duration> checkAgain) {
    this(reason, message, checkAgain, "", "");
  }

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

    /**
     * Other volumes of the driver have failed or turned stale too, so the cause may be the backend.
     */
    OUTAGE,

    /** An outage has just ended, or may have, so this volume may be about to recover. */
    SETTLING,

    /** The API server would not evict a pod that uses the PVC, usually because of a budget. */
    DISRUPTION_BUDGET,

    /**
     * Another replica is not Ready or none has a working volume, or the PVC's pod does not
     * terminate.
     */
    REPLICA_UNAVAILABLE,

    /** Something that the decision needs is missing, cannot be read, or is not up to date. */
    INCOMPLETE_VIEW,

    /** The monitor does not vouch for the health, or has not polled since the PVC came due. */
    STALE,

    /** No trusted heartbeat covers the PVC, so its health may be of any age. */
    NO_HEARTBEAT,

    /** The pods that use the PVC are not those of one workload of a known kind. */
    UNKNOWN_WORKLOAD,

    /** No pod uses the PVC, or its workload is stopping or scaling down. */
    WORKLOAD_STOPPED,

    /** No other replica is known to have the data, so the PVC may hold the only copy. */
    ONLY_COPY,

    /** The PVC does not exist, or is being deleted. */
    NO_CLAIM,

    /** Another replacement has its turn. Only a {@link ReplacementStep} has this reason. */
    OTHER_REPLACEMENT,

    /**
     * A volume could be destroyed, as when the PV does not stay {@code Retain}. Only a {@link
     * ReplacementStep} has this reason.
     */
    NOT_REVERSIBLE
  }

  Decision about(Claim claim) {
    return new Decision(reason, message, checkAgain, claim.uid(), claim.resourceVersion());
  }

  /** Whether it is safe to act. */
  public boolean isSafe() {
    return reason == Reason.SAFE;
  }
}

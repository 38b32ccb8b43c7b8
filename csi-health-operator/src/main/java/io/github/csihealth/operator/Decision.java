package io.github.csihealth.operator;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonIgnoreProperties;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import java.time.Duration;
import java.util.Optional;

/**
 * Whether it is safe to act on a storage failure now, and if not, why. Act only if {@link #isSafe}
 * is true.
 *
 * @param reason {@link Reason#SAFE}, or the first check that failed
 * @param message an explanation for an Event or a log line. It stays the same while the cause does
 * @param checkAgain the shortest delay after which waiting alone can change the decision. If it is
 *     empty, check again when an object changes, or at your resync interval
 * @param claimUid the UID of the PersistentVolumeClaim (PVC) that was checked; empty if none could
 *     be checked, or if the decision is about a fault on a pod or a CSINode
 * @param claimVersion the {@code resourceVersion} of that PVC; empty whenever {@code claimUid} is.
 *     Make it a precondition of your request, so that the API server rejects the request if the PVC
 *     has changed since
 * @param needsAttention whether the wait may last until a person acts. The reason alone does not
 *     always show that: {@code STALE} covers both the wait for the next poll and a dead monitor. It
 *     becomes the {@link ReplacementStep#needsAttention} of a replacement that has not begun
 * @param finding the fault that a decision of {@code HealthWatcher.mayActOnPod} or {@code
 *     mayActOnClaim} is about, with its source and its volume. Its {@code since} is when the volume
 *     became unusable, or null if that is not proven. It is empty if no such fault is reported, and
 *     in decisions about a replacement
 */
@JsonIgnoreProperties(value = "safe", allowGetters = true) // A mapper writes isSafe() too.
public record Decision(
    Reason reason,
    @EmptyIfMissing String message,
    Optional<Duration> checkAgain,
    @EmptyIfMissing String claimUid,
    @EmptyIfMissing String claimVersion,
    @EmptyIfMissing boolean needsAttention,
    Optional<Finding> finding) {

  public Decision {
    requireNonNull(reason, "reason");
    requireNonNull(message, "message");
    requireNonNull(checkAgain, "checkAgain");
    requireNonNull(claimUid, "claimUid");
    requireNonNull(claimVersion, "claimVersion");
    requireNonNull(finding, "finding");
  }

  /**
   * Creates a decision with an empty {@link #claimUid}, {@link #claimVersion} and {@link #finding}.
   * It {@linkplain #needsAttention needs attention} unless the reason is {@code SAFE}, {@code
   * NOT_FAILED}, {@code TOO_EARLY}, {@code SETTLING}, {@code NO_CLAIM}, {@code NO_POD} or {@code
   * OTHER_REPLACEMENT}.
   */
  public Decision(Reason reason, String message, Optional<Duration> checkAgain) {
    this(
        reason,
        message,
        checkAgain,
        /* claimUid= */ "",
        /* claimVersion= */ "",
        needsAttentionByDefault(reason),
        Optional.empty());
  }

  private static boolean needsAttentionByDefault(Reason reason) {
    return switch (requireNonNull(reason, "reason")) {
      case SAFE, NOT_FAILED, TOO_EARLY, SETTLING, NO_CLAIM, NO_POD, OTHER_REPLACEMENT -> false;
      default -> true;
    };
  }

  /** Why it is or is not safe to act. Later versions may add reasons not to act. */
  public enum Reason {
    /** It is safe to act. */
    SAFE,

    /** No fault to act on is reported. This does not mean that a pod is Ready. */
    NOT_FAILED,

    /** The failure has not lasted long enough. */
    TOO_EARLY,

    /**
     * The failure is not proven: the report is outdated, may have come with a copy of the PVC, or
     * is contradicted by another node.
     */
    UNPROVEN,

    /**
     * Other volumes of the driver have failed or turned stale too, so the cause may be the backend.
     */
    OUTAGE,

    /**
     * An outage has just ended, or may have, so this volume may be about to recover. The decision
     * waits for the settle time.
     */
    SETTLING,

    /**
     * The API server would reject the eviction of a pod that uses the PVC, usually because of a
     * PodDisruptionBudget.
     */
    DISRUPTION_BUDGET,

    /**
     * Another replica is not Ready or none has a working volume, or the PVC's pod does not
     * terminate.
     */
    REPLICA_UNAVAILABLE,

    /** Something that the decision needs is missing, cannot be read, or is not up to date. */
    INCOMPLETE_VIEW,

    /**
     * The health is not {@linkplain Freshness fresh}, or the monitor has not confirmed the failure
     * since it reached the minimum age, or has only inferred that the volume was deleted.
     */
    STALE,

    /** No trusted {@link Heartbeat} covers the PVC, so its health may be of any age. */
    NO_HEARTBEAT,

    /**
     * The pods that use the PVC do not belong to a single workload of a known kind. To declare your
     * own kind, use {@link ReplacementPolicy#withReplicaOwners}.
     */
    UNKNOWN_WORKLOAD,

    /** No pod uses the PVC, or its workload is stopping or scaling down. */
    WORKLOAD_STOPPED,

    /** No other replica is known to have the data, so the PVC may hold the only copy. */
    ONLY_COPY,

    /** The PVC does not exist, or is being deleted. */
    NO_CLAIM,

    /** The pod does not exist, has ended, has no volume, or is not among the watched pods. */
    NO_POD,

    /** Another replacement must finish first. Only a {@link ReplacementStep} has this reason. */
    OTHER_REPLACEMENT,

    /**
     * A volume could be destroyed, as when the PV does not stay {@code Retain}. Only a {@link
     * ReplacementStep} has this reason.
     */
    NOT_REVERSIBLE,

    /**
     * The PVC could not be deleted, or the next one would not fit or get no volume, so it is left
     * alone. Only a {@link ReplacementStep} has this reason.
     */
    CANNOT_FINISH,

    /**
     * A replacement has made no progress for 10 minutes, or has gone wrong. Only a {@link
     * ReplacementStep} that is {@code BLOCKED} has this reason.
     */
    STALLED
  }

  /** Returns a copy of this decision with the UID and the version of this PVC. */
  Decision about(Claim claim) {
    return new Decision(
        reason, message, checkAgain, claim.uid(), claim.resourceVersion(), needsAttention, finding);
  }

  /** Returns a copy of this decision that is about this fault. */
  Decision about(Finding fault) {
    return new Decision(
        reason, message, checkAgain, claimUid, claimVersion, needsAttention, Optional.of(fault));
  }

  /** Returns a copy of this decision with another time to check again. */
  Decision checkingAgainAfter(Duration delay) {
    return new Decision(
        reason, message, Optional.of(delay), claimUid, claimVersion, needsAttention, finding);
  }

  /** Returns a copy of this decision with another message. */
  @CheckReturnValue
  public Decision withMessage(String message) {
    return new Decision(
        reason, message, checkAgain, claimUid, claimVersion, needsAttention, finding);
  }

  /**
   * Returns a copy of this decision that does or does not {@linkplain #needsAttention need
   * attention}.
   */
  @CheckReturnValue
  public Decision withNeedsAttention(boolean needsAttention) {
    return new Decision(
        reason, message, checkAgain, claimUid, claimVersion, needsAttention, finding);
  }

  /** Returns whether it is safe to act, which is when the reason is {@link Reason#SAFE}. */
  public boolean isSafe() {
    return reason == Reason.SAFE;
  }
}

package io.github.csihealth.operator.internal.replace;

import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.internal.replace.OldVolume.Stage;
import io.github.csihealth.operator.internal.safety.Decisions;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * Serializes the replacements of a workload without a lock. Each replacement first stores its
 * record on its own PV, and then lists the others. So of two concurrent replacements, at least one
 * sees the other before it deletes anything.
 */
final class ReplacementOrder {
  /** How long a replacement can block those in other namespaces. */
  private static final Duration MAX_CROSS_NAMESPACE_WAIT = Duration.ofMinutes(10);

  private static final Comparator<OldVolume> OLDEST_FIRST =
      Comparator.comparing(OldVolume::startedAt).thenComparing(OldVolume::name);

  private final OldVolume own;
  private final Instant now;
  private final ClaimPods pods;
  private final boolean isOneAtATime;
  private final List<OldVolume> conflicting;

  /**
   * Finds the other replacements that must not overlap with that of {@code own}.
   *
   * @param unfinished the PVs of all unfinished replacements. Before a deletion, they must have
   *     been listed after the record on {@code own} was stored
   * @param isOneAtATime whether recent replacements in other namespaces count too
   */
  ReplacementOrder(
      OldVolume own,
      List<OldVolume> unfinished,
      ClaimPods pods,
      boolean isOneAtATime,
      Instant now) {
    this.own = own;
    this.now = now;
    this.pods = pods;
    this.isOneAtATime = isOneAtATime;
    conflicting = unfinished.stream().filter(this::conflictsWith).toList();
  }

  private boolean conflictsWith(OldVolume other) {
    if (other.name().equals(own.name())) {
      return false;
    }
    return other.namespace().equals(own.namespace())
        ? conflictsInNamespace(other)
        : conflictsAcrossNamespaces(other);
  }

  private boolean conflictsAcrossNamespaces(OldVolume other) {
    return isOneAtATime
        && other.awaitsNewClaim()
        && other.startedAt().isAfter(now.minus(MAX_CROSS_NAMESPACE_WAIT));
  }

  private boolean conflictsInNamespace(OldVolume other) {
    if (!own.mayShareWorkloadWith(other)) {
      return false;
    }
    // The failed volumes of a pod are replaced together, because the pod cannot become Ready before
    // all of them are.
    if (other.awaitsNewClaim()) {
      return !pods.hasSamePods(other.claimName());
    }
    // The other replacement only awaits a Ready pod. Wait for that too, if it is another replica's.
    return !pods.isOfSameReplica(other.claimName()) && !pods.hasReadyPod(other.claimName());
  }

  /** Why a new replacement must wait. */
  Optional<Decision> objectionToBegin() {
    return conflicting.stream().findFirst().map(this::waitFor);
  }

  /** Why a replacement that has begun must give way. */
  Optional<Decision> objectionToDelete() {
    return conflicting.stream().filter(other -> !outranks(other)).findFirst().map(this::waitFor);
  }

  /**
   * Returns the PVs of the competing replacements. Remove their records before deleting the PVC:
   * the update conflicts if one of them has advanced since it was listed.
   */
  List<OldVolume> conflicting() {
    return conflicting;
  }

  /**
   * Whether this replacement goes first. The other must not have requested its deletion yet, and
   * this one must have done so, or be older.
   */
  private boolean outranks(OldVolume other) {
    return other.stage() == Stage.PENDING
        && (own.stage() == Stage.DELETING || OLDEST_FIRST.compare(own, other) < 0);
  }

  private Decision waitFor(OldVolume other) {
    String message =
        other.awaitsNewClaim()
            ? "PV %s is being replaced. If that cannot finish, remove its annotation %s"
                .formatted(other.name(), RecordAnnotation.CLAIM.key())
            : "PVC %s was replaced and has no Ready pod yet. To proceed anyway, remove the annotation %s from PV %s"
                .formatted(other.claimName(), RecordAnnotation.AWAITING_READY.key(), other.name());
    if (hasRecentProgress(other)) {
      return Decisions.of(Reason.OTHER_REPLACEMENT, message);
    }
    return Decisions.of(
            Reason.OTHER_REPLACEMENT, message + ". That replacement shows no recent progress")
        .withNeedsAttention(true);
  }

  /** Whether a replacement is within its deadline. A record without a time of progress never is. */
  private boolean hasRecentProgress(OldVolume other) {
    Instant earliest = now.minus(Deadline.PROGRESS_DEADLINE);
    return other.lastProgressAt().filter(time -> time.isAfter(earliest)).isPresent();
  }
}

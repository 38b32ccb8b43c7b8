package io.github.csihealth.reconcile.internal.replace;

import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.internal.replace.OldVolume.Stage;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.WaitPhrases;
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
      Comparator.comparing(OldVolume::since).thenComparing(OldVolume::name);

  private final OldVolume own;
  private final Instant now;
  private final List<OldVolume> conflicting;

  /**
   * Finds the other replacements that one must not overlap with.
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
    conflicting =
        unfinished.stream()
            .filter(other -> !other.name().equals(own.name()))
            .filter(
                other ->
                    other.namespace().equals(own.namespace())
                        ? conflictsInNamespace(own, other, pods)
                        : isOneAtATime
                            && other.isInProgress()
                            && other.since().isAfter(now.minus(MAX_CROSS_NAMESPACE_WAIT)))
            .toList();
  }

  private static boolean conflictsInNamespace(OldVolume own, OldVolume other, ClaimPods pods) {
    boolean mayBeSameWorkload =
        own.workload().isEmpty()
            || other.workload().isEmpty()
            || own.workload().equals(other.workload());
    if (!mayBeSameWorkload) {
      return false;
    }
    // The failed volumes of a pod are replaced together, because the pod cannot become Ready before
    // all of them are.
    if (other.isInProgress()) {
      return !pods.hasSamePods(other.claimName());
    }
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

  private boolean outranks(OldVolume other) {
    return other.stage() == Stage.PENDING
        && (own.stage() == Stage.DELETING || OLDEST_FIRST.compare(own, other) < 0);
  }

  private Decision waitFor(OldVolume other) {
    String message =
        other.isInProgress()
            ? "PV %1$s is being replaced. If that cannot finish, remove its annotation "
                + OldVolume.CLAIM
            : "PVC %2$s was replaced and has no Ready pod yet. To proceed anyway, remove the annotation "
                + OldVolume.AWAITING_READY
                + " from PV %1$s";
    Instant lastProgress = other.waitingSince().orElse(Instant.MIN); // Old records lack the time.
    if (!lastProgress.isAfter(now.minus(Deadline.PROGRESS_DEADLINE))) {
      message += ". " + WaitPhrases.OTHER_IS_STALLED;
    }
    return Decisions.of(
        Reason.OTHER_REPLACEMENT, message.formatted(other.name(), other.claimName()));
  }
}

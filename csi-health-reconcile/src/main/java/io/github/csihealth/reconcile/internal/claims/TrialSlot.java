package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * Lets one PVC at a time send a trial write, which tests the {@link FeatureGate}. The slot is in
 * one of three states:
 *
 * <ul>
 *   <li><b>Free:</b> no PVC holds it. It may be reserved for the PVC that is first in line.
 *   <li><b>Running:</b> a PVC has sent its trial, and awaits the response.
 *   <li><b>Hung:</b> the response is overdue, so another PVC may take over.
 * </ul>
 */
final class TrialSlot {
  /** How long other PVCs wait for the response to a trial, and for the PVC whose turn it is. */
  private static final Duration TIMEOUT = Duration.ofSeconds(5);

  /**
   * A PVC's position in line: when a write was last dropped in its namespace, and for the PVC
   * itself. The earliest goes first, so that trials rotate through namespaces and their PVCs.
   */
  record Turn(Instant ofNamespace, Instant ofClaim) {
    boolean isBefore(Turn other) {
      if (ofNamespace.equals(other.ofNamespace)) {
        return ofClaim.isBefore(other.ofClaim);
      }
      return ofNamespace.isBefore(other.ofNamespace);
    }
  }

  private final Timeline time;

  /** The UID of the PVC that is on trial; null while the slot is free. */
  private @Nullable String holder;

  private Instant responseDeadline = Instant.MIN;

  /** The earliest turn among the PVCs that wait; null if none does. */
  private @Nullable Turn firstInLine;

  /**
   * When the reservation for the first in line ends; null if there was none since the last trial.
   * It is not renewed, because that PVC may no longer need a write.
   */
  private @Nullable Instant reservedUntil;

  TrialSlot(Timeline time) {
    this.time = time;
  }

  private boolean isRunning() {
    return holder != null && !time.hasReached(responseDeadline);
  }

  boolean hasHung() {
    return holder != null && time.hasReached(responseDeadline);
  }

  void joinLine(Turn turn) {
    if (firstInLine == null || turn.isBefore(firstInLine)) {
      firstInLine = turn;
    }
  }

  void clearLine() {
    firstInLine = null;
  }

  /** Starts the trial of this PVC unless another is running, and returns whether it has started. */
  boolean tryStart(String uid) {
    if (isRunning()) {
      return false;
    }
    start(uid);
    return true;
  }

  /**
   * Starts the trial of this PVC unless another is running, or the slot is reserved for a PVC with
   * an earlier turn. Returns whether the trial has started.
   */
  boolean tryStartInTurn(String uid, Turn turn) {
    if (isRunning()) {
      return false;
    }
    boolean isAnotherAhead = firstInLine != null && firstInLine.isBefore(turn);
    if (isAnotherAhead) {
      if (reservedUntil == null) {
        reservedUntil = time.after(TIMEOUT);
      }
      if (!time.hasReached(reservedUntil)) {
        return false;
      }
    }
    start(uid);
    return true;
  }

  private void start(String uid) {
    holder = uid;
    responseDeadline = time.after(TIMEOUT);
    firstInLine = null;
    reservedUntil = null;
  }

  void release() {
    holder = null;
  }

  void releaseIfHeldBy(String uid) {
    if (uid.equals(holder)) {
      release();
    }
  }
}

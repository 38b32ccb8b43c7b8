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
   */
  private @Nullable Instant reservedUntil;

  TrialSlot(Timeline time) {
    this.time = time;
  }

  boolean isRunning() {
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

  boolean isAnotherAheadOf(Turn turn) {
    return firstInLine != null && firstInLine.isBefore(turn);
  }

  void clearLine() {
    firstInLine = null;
  }

  /**
   * Keeps the slot for the PVC that is first in line. The reservation expires and is not renewed,
   * because that PVC may no longer need a write.
   */
  void reserveForFirstInLine() {
    if (reservedUntil == null) {
      reservedUntil = time.after(TIMEOUT);
    }
  }

  boolean isReserved() {
    return reservedUntil != null && !time.hasReached(reservedUntil);
  }

  void start(String uid) {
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

package io.github.csihealth.reconcile;

import io.github.csihealth.reconcile.Plan.Reason;
import java.time.Duration;
import java.time.Instant;

/**
 * Finds out whether the API server stores health. While its feature gate is closed, it answers 200
 * to a claim's first health and drops it. So one first write goes alone, and the others wait for
 * its answer.
 */
final class FeatureGate {

  /** While the gate is closed, one write in this time finds out whether it is open now. */
  static final Duration BETWEEN_TRIALS = Duration.ofMinutes(5);

  private static final Duration DURING_TRIAL = Duration.ofSeconds(1);

  private final Duration betweenTrials;
  private boolean isOpen;
  private boolean isClosed;
  private boolean isOnTrial;
  private Instant nextTrial = Instant.MIN;

  FeatureGate() {
    this(BETWEEN_TRIALS);
  }

  FeatureGate(Duration betweenTrials) {
    this.betweenTrials = betweenTrials;
  }

  /** Whether it is closed, and no trial is due. */
  boolean isClosedAt(Instant now) {
    return isClosed && !isOnTrial && now.isBefore(nextTrial);
  }

  /** How long a first write has to wait. If the time is zero, the caller must send it. */
  Duration delay(Instant now) {
    if (isOpen) {
      return Duration.ZERO;
    }
    if (now.isBefore(nextTrial)) {
      return isOnTrial ? DURING_TRIAL : Duration.between(now, nextTrial);
    }
    isOnTrial = true;
    nextTrial = now.plus(ClaimWrite.ANSWER_LIMIT);
    return Duration.ZERO;
  }

  /** Why a first write has to wait. */
  Reason reason() {
    return isClosed ? Reason.GATE_CLOSED : Reason.BUSY;
  }

  /** A first write was stored. */
  void open() {
    isOpen = true;
    isClosed = false;
  }

  /** A first write that was planned at this time was dropped. */
  void close(Instant planned) {
    isOpen = false;
    isClosed = true;
    isOnTrial = false;
    nextTrial = planned.plus(betweenTrials);
  }

  /** A first write failed, which tells nothing about the gate: the next one is the trial. */
  void failed() {
    if (isOnTrial) {
      isOnTrial = false;
      nextTrial = Instant.MIN;
    }
  }

  /** Whether the last answer said that it is closed. It may be on trial again. */
  boolean isClosed() {
    return isClosed;
  }
}

package io.github.csihealth.reconcile;

import static java.util.stream.Collectors.toSet;

import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.internal.claims.LastPoll;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks that a running monitor has found a failure again since it reached the minimum age. The
 * failure may have ended before then: stored health is as old as the last poll, and the heartbeat
 * of a killed monitor stays valid for up to a minute.
 *
 * @param earlierRenewals the renewal times of the heartbeats when an earlier decision waited; empty
 *     if none has
 */
record FailureConfirmation(ReplacementInputs inputs, Optional<Set<Instant>> earlierRenewals) {
  /** The ordinary wait for the next poll of a monitor that works. */
  private static final Decision AWAITS_POLL =
      Decisions.soon(
              Reason.STALE,
              "Waiting for the next poll of the health monitor to confirm the failure")
          .withNeedsAttention(false);

  /** The ordinary wait for the next heartbeat of a monitor that works. */
  private static final Decision AWAITS_HEARTBEAT =
      Decisions.soon(
              Reason.STALE,
              "Waiting for the next heartbeat, which shows that the monitor still runs")
          .withNeedsAttention(false);

  private static final Decision WITHOUT_POLL_TIME =
      Decisions.soon(
          Reason.NO_HEARTBEAT,
          "The heartbeat does not say when the volume was polled. Upgrade the health monitor, or set ReplacementPolicy.allowingMissingHeartbeat");

  /** Objects unless the heartbeats show a poll since the minimum age, and a renewal. */
  Optional<Decision> objection() {
    Instant due = inputs.minAgeReachedAt();
    List<Heartbeat> vouching = inputs.heartbeats().vouchingFor(inputs.claim());
    if (!holdsInEachNamespace(vouching, each -> !isPollStillToCome(due, each))) {
      return Optional.of(AWAITS_POLL);
    }
    // From here on, a poll can be missing only because a Lease shows no poll at all. Waiting would
    // not help, so such a Lease is treated like a missing heartbeat.
    boolean needsHeartbeat = !inputs.heartbeats().mayLackHeartbeat(inputs.claim());
    if (needsHeartbeat && !holdsInEachNamespace(vouching, each -> hasPolledSince(due, each))) {
      return Optional.of(WITHOUT_POLL_TIME);
    }
    if (!holdsInEachNamespace(vouching, this::wasRenewedSinceLastWait)) {
      return Optional.of(AWAITS_HEARTBEAT);
    }
    return Optional.empty();
  }

  /** Whether the heartbeat shows a poll, and that poll began before this time. */
  private static boolean isPollStillToCome(Instant time, Heartbeat heartbeat) {
    return heartbeat.lease().lastPoll().isPresent() && !hasPolledSince(time, heartbeat);
  }

  private static boolean hasPolledSince(Instant time, Heartbeat heartbeat) {
    Optional<LastPoll> lastPoll = heartbeat.lease().lastPoll();
    return lastPoll.isPresent() && !lastPoll.get().start().isBefore(time);
  }

  /**
   * Whether the heartbeat was renewed after an earlier decision waited, which proves that its
   * monitor is running. False if no decision has waited yet, so the first one always waits.
   */
  private boolean wasRenewedSinceLastWait(Heartbeat heartbeat) {
    return earlierRenewals.isPresent() && !earlierRenewals.get().contains(heartbeat.renewTime());
  }

  /**
   * Whether each namespace of these heartbeats has one that passes the test. A forged heartbeat in
   * another namespace therefore cannot stand in for the real one.
   */
  private static boolean holdsInEachNamespace(
      List<Heartbeat> heartbeats, Predicate<Heartbeat> test) {
    Set<String> namespaces =
        heartbeats.stream().filter(test).map(Heartbeat::namespace).collect(toSet());
    return heartbeats.stream().map(Heartbeat::namespace).allMatch(namespaces::contains);
  }
}

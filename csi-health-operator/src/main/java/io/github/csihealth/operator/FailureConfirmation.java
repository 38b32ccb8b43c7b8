package io.github.csihealth.operator;

import static io.github.csihealth.reconcile.internal.objects.ObjectKeys.key;
import static java.util.stream.Collectors.toSet;

import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatLease;
import io.github.csihealth.reconcile.internal.heartbeat.LastPoll;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * Checks that a running monitor has found a failure again since it reached the minimum age. The
 * failure may have ended before then: stored health is as old as the last poll, and the heartbeat
 * of a killed monitor stays valid for up to a minute.
 *
 * <p>An instance remembers what earlier decisions saw of the heartbeats, so each kind of decision
 * needs its own. Call it only while holding the view's lock.
 */
final class FailureConfirmation {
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

  /**
   * By PVC key, the renewal times of the heartbeats when a decision last waited for the monitor. A
   * decision is safe only after a further renewal, which shows that the monitor was running after
   * that wait.
   */
  private final Map<String, Set<Instant>> earlierRenewals = new HashMap<>();

  /**
   * Records a decision about a PVC. Every decision that lacks evidence from the monitor restarts
   * the wait for a renewal, whatever is lacking: fresh health of this PVC or its peers, a poll, or
   * a heartbeat.
   */
  void recordDecision(Claim claim, Decision decision, HeartbeatEvidence heartbeats) {
    if (decision.reason() == Reason.STALE || decision.reason() == Reason.NO_HEARTBEAT) {
      earlierRenewals.put(key(claim), heartbeats.renewals());
    }
  }

  /**
   * Makes the next decision about the PVC wait for a new renewal of the heartbeat. Call this when
   * the PVC's health changes, or the PVC is deleted.
   */
  void forget(String claimKey) {
    earlierRenewals.remove(claimKey);
  }

  /**
   * Objects unless the heartbeats show a poll since the minimum age, and a renewal.
   *
   * @param due when the failure reached the minimum age
   */
  Optional<Decision> objection(Claim claim, Instant due, HeartbeatEvidence heartbeats) {
    List<HeartbeatLease> vouching = heartbeats.vouchingFor(claim);
    if (!holdsInEachNamespace(vouching, each -> !isPollStillToCome(due, each))) {
      return Optional.of(AWAITS_POLL);
    }
    // From here on, a poll can be missing only because a Lease shows no poll at all. Waiting would
    // not help, so such a Lease is treated like a missing heartbeat.
    boolean needsHeartbeat = !heartbeats.mayLackHeartbeat(claim);
    if (needsHeartbeat && !holdsInEachNamespace(vouching, each -> hasPolledSince(due, each))) {
      return Optional.of(
          Decisions.soon(
              Reason.NO_HEARTBEAT,
              "The heartbeat does not say when the volume was polled. Upgrade the health monitor, or set "
                  + heartbeats.waivers()));
    }
    if (!holdsInEachNamespace(vouching, each -> wasRenewedSinceLastWait(claim, each))) {
      return Optional.of(AWAITS_HEARTBEAT);
    }
    return Optional.empty();
  }

  /** Whether the heartbeat shows a poll, and that poll began before this time. */
  private static boolean isPollStillToCome(Instant time, HeartbeatLease heartbeat) {
    return heartbeat.lastPoll().isPresent() && !hasPolledSince(time, heartbeat);
  }

  private static boolean hasPolledSince(Instant time, HeartbeatLease heartbeat) {
    Optional<LastPoll> lastPoll = heartbeat.lastPoll();
    return lastPoll.isPresent() && !lastPoll.get().start().isBefore(time);
  }

  /**
   * Whether the heartbeat was renewed after an earlier decision waited, which proves that its
   * monitor is running. False if no decision has waited yet, so the first one always waits.
   */
  private boolean wasRenewedSinceLastWait(Claim claim, HeartbeatLease heartbeat) {
    Set<Instant> earlier = earlierRenewals.get(key(claim));
    return earlier != null && !earlier.contains(heartbeat.renewTime());
  }

  /**
   * Whether each namespace of these heartbeats has one that passes the test. A forged heartbeat in
   * another namespace therefore cannot stand in for the real one.
   */
  private static boolean holdsInEachNamespace(
      List<HeartbeatLease> heartbeats, Predicate<HeartbeatLease> test) {
    Set<String> namespaces =
        heartbeats.stream().filter(test).map(HeartbeatLease::namespace).collect(toSet());
    return heartbeats.stream().map(HeartbeatLease::namespace).allMatch(namespaces::contains);
  }
}

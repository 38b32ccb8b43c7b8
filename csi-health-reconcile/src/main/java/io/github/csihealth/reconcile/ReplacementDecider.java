package io.github.csihealth.reconcile;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementRule.Objection;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.ObservedFailures;
import io.github.csihealth.reconcile.internal.safety.Waits;
import io.github.csihealth.reconcile.internal.view.ListProgress;
import io.github.csihealth.reconcile.internal.view.ObservedClaims;
import io.github.csihealth.reconcile.internal.view.PollStarts;
import io.github.csihealth.reconcile.internal.view.ViewOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link ReplacementRule} on the state of a {@link ClusterView}, and remembers what
 * earlier decisions saw of the heartbeats. Call it only while holding the view's lock.
 */
final class ReplacementDecider {
  private static final String LISTING = "The PVCs and PersistentVolumes are being listed";

  /** The decision during a list that may hold up a replacement. Its step needs attention. */
  private static final Decision LISTING_WHILE_DUE = Decisions.soon(Reason.INCOMPLETE_VIEW, LISTING);

  /** The decision during a list if no replacement is known to be due. That wait is ordinary. */
  private static final Decision LISTING_NOTHING_DUE = Waits.forListWithNothingDue(LISTING);

  private final ViewOptions options;
  private final ListProgress lists;
  private final ObservedClaims claims;
  private final ObservedFailures failures;
  private final Duration settleTime;
  private final PollStarts pollStarts = new PollStarts();

  /**
   * By PVC key, the renewal times of the heartbeats when a decision last {@linkplain
   * #waitsForMonitor waited for the monitor}. A decision is safe only after a further renewal,
   * which shows that the monitor was running after that wait.
   */
  private final Map<String, Set<Instant>> earlierRenewals = new HashMap<>();

  ReplacementDecider(
      ViewOptions options,
      ListProgress lists,
      ObservedClaims claims,
      ObservedFailures failures,
      Duration settleTime) {
    this.options = options;
    this.lists = lists;
    this.claims = claims;
    this.failures = failures;
    this.settleTime = settleTime;
  }

  /**
   * Makes the next decision about the PVC wait for a new renewal of the heartbeat. Call this when
   * the PVC's health changes, or the PVC is deleted.
   */
  void forgetRenewals(String claimKey) {
    earlierRenewals.remove(claimKey);
  }

  /**
   * Implements {@link ClusterView#neededList}. Like a decision, it records the polls that the
   * snapshot's heartbeats show.
   */
  Optional<Resource> neededList(
      String claimKey, ReplacementPolicy policy, ClusterSnapshot snapshot, Instant now) {
    Claim claim = claims.get(claimKey).orElse(null);
    if (!lists.isSynced() || claim == null || claims.isTerminating(claim)) {
      return Optional.empty();
    }
    HeartbeatEvidence heartbeats = observeHeartbeats(snapshot, policy, now);
    var rule =
        new ReplacementRule(
            new ReplacementInputs(
                claim, policy, claims, failures, snapshot, heartbeats, settleTime, now));
    return firstObjection(rule, claimKey).flatMap(Objection::neededList);
  }

  /**
   * Runs all checks of {@link ClusterView#checkReplacement} that read the view.
   *
   * @return a supplier of the decision. It may call the user's code, so call it after releasing the
   *     view's lock
   */
  Supplier<Decision> prepareDecision(
      String claimKey, ReplacementPolicy policy, ClusterSnapshot snapshot, Instant now) {
    Claim claim = claims.get(claimKey).orElse(null);
    if (!lists.areClaimsSynced()) {
      return decided(decideWithoutSync(claim, policy, now));
    }
    if (claim == null) {
      return decided(
          Decisions.of(
              Reason.NO_CLAIM, "There is no PVC " + claimKey + ". Check its namespace and name"));
    }
    if (claims.isTerminating(claim)) {
      return decided(
          Decisions.of(
              Reason.NO_CLAIM,
              "The PVC is being deleted. Waiting until it is gone and has been created again"));
    }
    if (!lists.isSynced()) { // The PVs are still missing.
      return decided(decideWithoutSync(claim, policy, now));
    }

    HeartbeatEvidence heartbeats = observeHeartbeats(snapshot, policy, now);
    var rule =
        new ReplacementRule(
            new ReplacementInputs(
                claim, policy, claims, failures, snapshot, heartbeats, settleTime, now));
    Optional<Objection> objection = firstObjection(rule, claimKey);
    if (objection.isEmpty()) {
      Supplier<Decision> lastCheck = rule.lastCheck();
      return () -> lastCheck.get().about(claim);
    }
    Decision decision = objection.get().decision();
    if (waitsForMonitor(decision)) {
      earlierRenewals.put(claimKey, heartbeats.renewals());
    }
    return decided(decision.about(claim));
  }

  /**
   * Whether the decision lacks evidence from the monitor. Every such decision restarts the wait for
   * a renewal, whatever is lacking: fresh health of this PVC or its peers, a poll, or a heartbeat.
   */
  private static boolean waitsForMonitor(Decision decision) {
    return decision.reason() == Reason.STALE || decision.reason() == Reason.NO_HEARTBEAT;
  }

  private static Supplier<Decision> decided(Decision decision) {
    return () -> decision;
  }

  /** Reads the snapshot's heartbeats, and records their polls if the snapshot has that list. */
  private HeartbeatEvidence observeHeartbeats(
      ClusterSnapshot snapshot, ReplacementPolicy policy, Instant now) {
    var heartbeats = new HeartbeatEvidence(snapshot, options, claims, policy, now);
    if (snapshot.list(Resource.HEARTBEATS).isPresent()) {
      pollStarts.observe(heartbeats.leases());
    }
    return heartbeats;
  }

  private Optional<Objection> firstObjection(ReplacementRule rule, String claimKey) {
    return rule.firstObjection(pollStarts, Optional.ofNullable(earlierRenewals.get(claimKey)));
  }

  /**
   * Decides while the view is not synced. The decision is never safe, but the last known version of
   * a PVC can still show that it has not failed.
   *
   * @param claim that version; null if the view has none
   */
  private Decision decideWithoutSync(@Nullable Claim claim, ReplacementPolicy policy, Instant now) {
    boolean mayBeDue = false;
    if (claim != null && !claims.isTerminating(claim)) {
      Decision age = failures.checkAge(claim, policy.statuses(), policy.minAge(), now);
      if (age.reason() == Reason.NOT_FAILED) {
        return age.about(claim);
      }
      mayBeDue = age.isSafe() || age.reason() == Reason.UNPROVEN;
    }
    if (options.areVolumesForbidden()) {
      return Decisions.of(
          Reason.INCOMPLETE_VIEW,
          "RBAC does not allow watching the PersistentVolumes. Allow it, and restart");
    }
    return mayBeDue ? LISTING_WHILE_DUE : LISTING_NOTHING_DUE;
  }
}

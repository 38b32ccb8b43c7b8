package io.github.csihealth.operator;

import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementRule.Objection;
import io.github.csihealth.operator.internal.safety.Decisions;
import io.github.csihealth.operator.internal.safety.ObservedFailures;
import io.github.csihealth.operator.internal.view.ObservedClaims;
import io.github.csihealth.operator.internal.view.ViewOptions;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link ReplacementRule} on the state of a {@link ClusterView}, and remembers what
 * earlier decisions saw of the heartbeats. Call it only while holding the view's lock.
 */
final class ReplacementDecider {
  private static final String LISTING = "The PVCs and PersistentVolumes are being listed";

  /**
   * The decision until the view is synced, if the volume may be due for replacement. Listing may
   * delay that replacement, so {@link ReplacementStep#needsAttention} is true for this wait.
   */
  private static final Decision LISTING_WHILE_DUE = Decisions.soon(Reason.INCOMPLETE_VIEW, LISTING);

  /** The decision until the view is synced if no replacement is due. It needs no attention. */
  private static final Decision LISTING_NOTHING_DUE =
      Decisions.soon(
              Reason.INCOMPLETE_VIEW, LISTING + ". No replacement is known to be due for this PVC")
          .withNeedsAttention(false);

  private final ViewOptions options;
  private final ListProgress lists;
  private final ObservedClaims claims;
  private final ObservedFailures failures;
  private final Duration settleTime;
  private final FailureConfirmation confirmation = new FailureConfirmation();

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
    confirmation.forget(claimKey);
  }

  /** Implements {@link ClusterView#neededList}. */
  Optional<Resource> neededList(
      String claimKey, ReplacementPolicy policy, ClusterSnapshot snapshot, Instant now) {
    Claim claim = claims.get(claimKey).orElse(null);
    if (!lists.isSynced() || claim == null || claims.isTerminating(claim)) {
      return Optional.empty();
    }
    ReplacementInputs inputs = collectInputs(claim, policy, snapshot, now);
    return new ReplacementRule(inputs, confirmation)
        .firstObjection()
        .flatMap(Objection::neededList);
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
    if (!lists.isSynced()) { // The PVCs have been listed, but the PVs have not.
      return decided(decideWithoutSync(claim, policy, now));
    }

    ReplacementInputs inputs = collectInputs(claim, policy, snapshot, now);
    var rule = new ReplacementRule(inputs, confirmation);
    Optional<Objection> objection = rule.firstObjection();
    if (objection.isEmpty()) {
      Supplier<Decision> lastCheck = rule.lastCheck();
      return () -> lastCheck.get().about(claim);
    }
    Decision decision = objection.get().decision();
    confirmation.recordDecision(claim, decision, inputs.heartbeats());
    return decided(decision.about(claim));
  }

  private static Supplier<Decision> decided(Decision decision) {
    return () -> decision;
  }

  private ReplacementInputs collectInputs(
      Claim claim, ReplacementPolicy policy, ClusterSnapshot snapshot, Instant now) {
    var heartbeats = HeartbeatEvidence.forReplacement(snapshot, policy, options, claims, now);
    return new ReplacementInputs(
        claim, policy, claims, failures, snapshot, heartbeats, settleTime, now);
  }

  /**
   * Decides while the view is not synced. The decision is never safe, but the last known version of
   * a PVC can still show that the PVC has not failed.
   *
   * @param claim the last known version; null if the view has none
   */
  private Decision decideWithoutSync(@Nullable Claim claim, ReplacementPolicy policy, Instant now) {
    boolean mayBeDue = false;
    if (claim != null && !claims.isTerminating(claim)) {
      Optional<Decision> objection =
          failures.objectionToAge(claim, policy.statuses(), policy.minAge(), now);
      if (objection.isPresent() && objection.get().reason() == Reason.NOT_FAILED) {
        return objection.get().about(claim);
      }
      // The replacement may be due if the failure is old enough, or its age cannot be proven.
      mayBeDue = objection.isEmpty() || objection.get().reason() == Reason.UNPROVEN;
    }
    if (options.areVolumesForbidden()) {
      return Decisions.of(
          Reason.INCOMPLETE_VIEW,
          "RBAC does not allow watching the PersistentVolumes. Allow it, and restart");
    }
    return mayBeDue ? LISTING_WHILE_DUE : LISTING_NOTHING_DUE;
  }
}

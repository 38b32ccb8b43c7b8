package io.github.csihealth.examples.remediator;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.runtime.HealthWatcher;
import java.time.Duration;
import java.util.Optional;

/** Decides whether to replace the volume of a PVC, using the policy in the PVC's annotations. */
record Preflight(HealthWatcher health, Events events, boolean requiresHeartbeat) {

  /** Returns the decision for this resourceVersion of the PVC. */
  Decision check(Claim claim) {
    Optional<Consent> consent = consent(claim);
    if (consent.isEmpty()) {
      return new Decision(Reason.NOT_FAILED, "The PVC has not opted in", Optional.empty());
    }
    Decision decision = mayReplace(claim, consent.get());
    if (decision.isSafe() && !decision.claimVersion().equals(claim.resourceVersion())) {
      return new Decision(
          Reason.INCOMPLETE_VIEW, "The PVC has changed", Optional.of(Duration.ofSeconds(1)));
    }
    return decision;
  }

  private Optional<Consent> consent(Claim claim) {
    try {
      return Consent.of(claim.annotations());
    } catch (IllegalArgumentException e) {
      events.publish(
          claim.namespace(),
          claim.name(),
          claim.uid(),
          "InvalidAnnotation",
          String.valueOf(e.getMessage()));
      return Optional.empty();
    }
  }

  private Decision mayReplace(Claim claim, Consent consent) {
    var policy =
        ReplacementPolicy.after(consent.minAge(), consent.statuses()).allowingForbiddenCsiNodes();
    policy = requiresHeartbeat ? policy : policy.allowingMissingHeartbeat();
    Decision decision =
        health.mayReplace(claim.namespace(), claim.name(), policy.withReplicaOwners(kind -> true));
    // An unknown owner may have other replicas that are merely stopped, so its last pod does not
    // count as a single-replica workload.
    return decision.reason() == Reason.ONLY_COPY || decision.reason() == Reason.UNKNOWN_WORKLOAD
        ? health.mayReplace(claim.namespace(), claim.name(), policy.allowingOnlyCopy())
        : decision;
  }
}

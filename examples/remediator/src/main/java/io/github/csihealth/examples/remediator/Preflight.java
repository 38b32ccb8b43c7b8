package io.github.csihealth.examples.remediator;

import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.HealthWatcher;
import io.github.csihealth.operator.ReplacementPolicy;
import java.time.Duration;
import java.util.Optional;

/** Decides whether to replace the volume of a PVC, using the policy in the PVC's annotations. */
record Preflight(HealthWatcher health, Events events, boolean requiresHeartbeat) {

  /** How long to wait for another check, if the PVC has changed during this check. */
  private static final Duration RECHECK_DELAY = Duration.ofSeconds(1);

  /**
   * Returns the decision for this resourceVersion of the PVC. Emits an Event if the PVC has an
   * invalid annotation.
   */
  Decision check(Claim claim) {
    Optional<Consent> consent = readConsentOrWarn(claim);
    if (consent.isEmpty()) {
      // The volume may have failed, but NOT_FAILED causes neither a replacement nor an Event.
      return new Decision(Reason.NOT_FAILED, "The PVC has not opted in", Optional.empty());
    }
    Decision decision = mayReplace(claim, consent.get());
    // The watcher decides on its latest copy of the PVC, whose annotations may differ from these.
    boolean isForAnotherVersion = !decision.claimVersion().equals(claim.resourceVersion());
    if (decision.isSafe() && isForAnotherVersion) {
      return new Decision(Reason.INCOMPLETE_VIEW, "The PVC has changed", Optional.of(RECHECK_DELAY))
          .withNeedsAttention(false);
    }
    return decision;
  }

  private Optional<Consent> readConsentOrWarn(Claim claim) {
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

  /**
   * Decides in two attempts. The first treats the pods of any owner as replicas of each other. If
   * it finds no other replica or no single workload, the second knows only the library's kinds of
   * workloads, and accepts the loss of the only copy if the PVC allows that.
   *
   * <p>The two options are never combined. An unknown owner may have other replicas that are merely
   * stopped, so its last pod must not count as a workload with a single replica.
   */
  private Decision mayReplace(Claim claim, Consent consent) {
    var policy = ReplacementPolicy.after(consent.minAge(), consent.statuses());
    if (!requiresHeartbeat) {
      policy = policy.allowingMissingHeartbeat();
    }
    Decision decision = decide(claim, policy.withReplicaOwners(kind -> true));
    if (decision.reason() != Reason.ONLY_COPY && decision.reason() != Reason.UNKNOWN_WORKLOAD) {
      return decision;
    }
    if (consent.allowsOnlyCopy()) {
      return decide(claim, policy.allowingOnlyCopy());
    }
    return withHintOnOnlyCopy(decide(claim, policy));
  }

  private Decision decide(Claim claim, ReplacementPolicy policy) {
    return health.mayReplace(claim.namespace(), claim.name(), policy);
  }

  private static Decision withHintOnOnlyCopy(Decision decision) {
    if (decision.reason() != Reason.ONLY_COPY) {
      return decision;
    }
    return decision.withMessage(
        "%s; to let a single replica restart without its data, give the PVC the annotation %s: \"true\""
            .formatted(decision.message(), Remediator.REPLACE_ONLY_COPY));
  }
}

package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static java.util.stream.Collectors.toSet;

import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.ConditionAges;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.runtime.HealthWatcher;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a PVC's failure justifies stopping its StatefulSet.
 *
 * <p>The watcher confirms that the volume has been unusable, which includes {@code DataLoss}. Data
 * loss never ends, so beside it a moment of inaccessibility would be enough. This class therefore
 * also tracks for how long the PVC has been {@code Inaccessible}.
 */
final class FailureCheck {

  /** How long a PVC must have been inaccessible before its StatefulSet is stopped. */
  private static final Duration MIN_AGE = Duration.ofMinutes(10);

  private final HealthWatcher watcher;
  private final boolean requiresHeartbeat;
  private final ConditionAges ages = new ConditionAges();

  /** The PVCs of the last poll. */
  private List<Claim> lastClaims = List.of();

  FailureCheck(HealthWatcher watcher, boolean requiresHeartbeat) {
    this.watcher = watcher;
    this.requiresHeartbeat = requiresHeartbeat;
  }

  /** Records the health of all PVCs of a poll. */
  void observe(List<Claim> listed, Instant now) {
    Set<String> uids = listed.stream().map(Claim::uid).collect(toSet());
    lastClaims.stream().filter(claim -> !uids.contains(claim.uid())).forEach(ages::forget);
    lastClaims = listed;
    listed.forEach(claim -> ages.observeListed(claim, now));
  }

  Decision decide(Claim claim, Instant now) {
    Optional<Instant> since = ages.since(claim, INACCESSIBLE);
    if (since.isEmpty() || now.isBefore(since.get().plus(MIN_AGE))) {
      return new Decision(Reason.NOT_FAILED, "The PVC has no lasting failure", Optional.empty());
    }
    Decision decision = watcher.mayActOnClaim(claim.namespace(), claim.name(), MIN_AGE);
    if (decision.reason() != Reason.NO_HEARTBEAT) {
      return decision;
    }
    if (!requiresHeartbeat) {
      return new Decision(Reason.SAFE, "A health monitor is assumed", Optional.empty());
    }
    return decision.withMessage(
        decision.message()
            + ". The scaler's flags are --heartbeat-namespace and --trust-without-heartbeat");
  }
}

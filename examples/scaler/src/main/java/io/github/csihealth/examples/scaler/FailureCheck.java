package io.github.csihealth.examples.scaler;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.HealthWatcher;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/**
 * Decides whether a PVC's failure justifies stopping its StatefulSet.
 *
 * <p>The watcher confirms that the volume has been unusable, which includes {@code DataLoss}. Data
 * loss never ends, so beside it a moment of inaccessibility would be enough. The conditions of such
 * a PVC must therefore also have stayed the same for the minimum age.
 */
final class FailureCheck {

  /** How long a PVC must have been inaccessible before its StatefulSet is stopped. */
  private static final Duration MIN_AGE = Duration.ofMinutes(10);

  private final HealthWatcher watcher;
  private final boolean requiresHeartbeat;

  FailureCheck(HealthWatcher watcher, boolean requiresHeartbeat) {
    this.watcher = watcher;
    this.requiresHeartbeat = requiresHeartbeat;
  }

  Decision decide(Claim claim, Instant now) {
    if (!claim.health().has(INACCESSIBLE) || isNewBesideDataLoss(claim.health(), now)) {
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

  private static boolean isNewBesideDataLoss(VolumeHealthStatus health, Instant now) {
    Instant changed = health.lastTransitionTime();
    return health.has(DATA_LOSS) && (changed == null || now.isBefore(changed.plus(MIN_AGE)));
  }
}

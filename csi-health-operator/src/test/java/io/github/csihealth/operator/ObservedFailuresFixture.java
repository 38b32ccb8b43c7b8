package io.github.csihealth.operator;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.internal.safety.Delivery;
import io.github.csihealth.operator.internal.safety.FailureDomains;
import io.github.csihealth.operator.internal.safety.ObservedFailures;
import io.github.csihealth.operator.internal.safety.OutageRule;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Runs the first two rules of a replacement without pods or heartbeats: the age of the failure, and
 * then the check for an outage.
 */
final class ObservedFailuresFixture {
  /** Each volume is a failure domain of its own, and none is known to be stale. */
  private static final OutageRule.Context SEPARATE_VOLUMES =
      new OutageRule.Context(
          new FailureDomains(claim -> Optional.empty(), List.of()), claim -> List.of());

  private final ObservedFailures failures;

  /** Uses a settle time of 10 minutes. */
  ObservedFailuresFixture() {
    this(Duration.ofMinutes(10));
  }

  ObservedFailuresFixture(Duration settleTime) {
    failures = new ObservedFailures(settleTime);
  }

  void observe(PersistentVolume volume) {
    failures.observe(volume);
  }

  void observe(Claim claim, Instant now) {
    failures.observe(claim, now, Delivery.WATCH);
  }

  void observeListed(Claim claim, Instant now) {
    failures.observe(claim, now, Delivery.LIST);
  }

  void forget(Claim claim, Instant now) {
    failures.forget(claim, now);
  }

  boolean hasObserved(Claim claim) {
    return failures.hasObserved(claim);
  }

  Decision checkAge(
      Claim claim, Set<VolumeHealthStatusType> statuses, Duration minAge, Instant now) {
    return failures
        .objectionToAge(claim, statuses, minAge, now)
        .orElse(new Decision(Decision.Reason.SAFE, "", Optional.empty()));
  }

  Decision checkAgeAndOutage(
      Claim claim, Set<VolumeHealthStatusType> statuses, Duration minAge, Instant now) {
    Decision age = checkAge(claim, statuses, minAge, now);
    if (!age.isSafe()) {
      return age;
    }
    return failures.objectionToOutage(claim, statuses, SEPARATE_VOLUMES, now).orElse(age);
  }
}

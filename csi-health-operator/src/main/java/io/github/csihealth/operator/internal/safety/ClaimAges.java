package io.github.csihealth.operator.internal.safety;

import static io.github.csihealth.operator.internal.safety.TransitionTimes.later;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.internal.safety.AgeStore.Observation;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;

/**
 * Tracks since when PVCs have had each health status, by the rules that {@code ConditionAges}
 * states. This class is thread-safe.
 */
public final class ClaimAges {
  /** The parts of a PVC. There is only one, because a PVC has only one transition time. */
  private enum Part {
    WHOLE_CLAIM
  }

  private final AgeRule rule;
  private final AgeStore<Part> ages;

  public ClaimAges(AgeRule rule) {
    this.rule = rule;
    ages = new AgeStore<>(rule);
  }

  public void observe(Claim claim, Instant now, Delivery delivery) {
    // vSphere's health is in annotations, which a restore can apply even to an existing PVC.
    boolean mayBeCopied = claim.place() == HealthPlace.VSPHERE || claim.mayHaveCopiedHealth();
    Map<Part, VolumeHealthStatus> unhealthyParts =
        claim.health().isHealthy() ? Map.of() : Map.of(Part.WHOLE_CLAIM, claim.health());
    ages.observe(claim.uid(), unhealthyParts, mayBeCopied, now, delivery);
  }

  public void forget(Claim claim) {
    ages.forget(claim.uid());
  }

  /** Whether the PVC has this status in a condition that counts. */
  boolean has(Claim claim, VolumeHealthStatusType status) {
    return claim.health().conditions().stream()
        .anyMatch(condition -> rule.statusOf(condition).equals(Optional.of(status)));
  }

  /**
   * Returns since when the PVC has had the status; empty if it lacks the status, or that has not
   * been observed. The given version of the PVC need not be the last observed one.
   */
  public Optional<Instant> since(Claim claim, VolumeHealthStatusType status) {
    Observation last = ages.lastObservation(claim.uid(), Part.WHOLE_CLAIM);
    if (!has(claim, status) || last == null) {
      return Optional.empty();
    }
    Instant start = last.starts().get(status);
    if (start == null) {
      return Optional.empty();
    }
    Instant lastObservedTime = last.health().lastTransitionTime();
    Instant claimTime = claim.health().lastTransitionTime();
    if (claimTime == null && lastObservedTime != null) {
      // This version differs from the observed one, and has no time that could limit its age.
      return Optional.empty();
    }
    boolean hasUnobservedTransition =
        claimTime != null && (lastObservedTime == null || claimTime.isAfter(lastObservedTime));
    if (hasUnobservedTransition) {
      start = later(start, claimTime);
    }
    return Optional.of(later(start, claim.healthNotBefore()));
  }
}

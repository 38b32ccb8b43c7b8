package io.github.csihealth.operator.internal.safety;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks since when PVCs have provably been unusable. Unlike {@link ObservedFailures}, it includes
 * Terminating PVCs, because a pod can go on using one for any time.
 */
public final class UnusableClaims {
  /** The status whose age all unusable statuses share. */
  private static final VolumeHealthStatusType UNUSABLE = VolumeHealthStatusType.INACCESSIBLE;

  private final ClaimAges ages = new ClaimAges(AgeRule.UNUSABLE_TOGETHER);
  private final Map<String, AgeEvidence> evidenceByUid = new HashMap<>();

  public void observe(Claim claim, Instant now, Delivery delivery) {
    ages.observe(claim, now, delivery);
    getOrCreateEvidence(claim).observeVsphereTime(claim, now);
  }

  public void forget(Claim claim) {
    ages.forget(claim);
    evidenceByUid.remove(claim.uid());
  }

  /** Objects unless the PVC has provably been unusable for {@code minAge}. */
  public Optional<Decision> objectionToAge(Claim claim, Duration minAge, Instant now) {
    return getOrCreateEvidence(claim).objectionToAge(claim, Set.of(UNUSABLE), minAge, now);
  }

  /** Since when the PVC has provably been unusable; empty if that is not proven. */
  public Optional<Instant> since(Claim claim) {
    return getOrCreateEvidence(claim).provenSince(claim, UNUSABLE);
  }

  private AgeEvidence getOrCreateEvidence(Claim claim) {
    return evidenceByUid.computeIfAbsent(claim.uid(), _ -> new AgeEvidence(ages, claim));
  }
}

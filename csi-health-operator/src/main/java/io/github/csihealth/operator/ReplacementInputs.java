package io.github.csihealth.operator;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.operator.internal.safety.ObservedFailures;
import io.github.csihealth.operator.internal.safety.OutageRule;
import io.github.csihealth.operator.internal.view.ObservedClaims;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * What one decision about the replacement of a volume is based on.
 *
 * @param claim the PVC whose volume may be replaced
 * @param claims all PVCs and PVs that the {@link ClusterView} has observed
 * @param snapshot the lists that were fetched for this decision
 * @param settleTime how long the driver's other volumes must be stable after an outage
 */
record ReplacementInputs(
    Claim claim,
    ReplacementPolicy policy,
    ObservedClaims claims,
    ObservedFailures failures,
    ClusterSnapshot snapshot,
    HeartbeatEvidence heartbeats,
    Duration settleTime,
    Instant now) {

  /** Objects unless the failure has lasted for the policy's minimum age. */
  Optional<Decision> objectionToAge() {
    return failures.objectionToAge(claim, policy.statuses(), policy.minAge(), now);
  }

  /** When the failure began. Call this only if there is no {@link #objectionToAge}. */
  Instant failedSince() {
    return failures.failedSince(claim, policy.statuses(), now).orElseThrow();
  }

  /**
   * When the failure reached the minimum age. Call this only if there is no {@link
   * #objectionToAge}.
   */
  Instant minAgeReachedAt() {
    return failedSince().plus(policy.minAge());
  }

  /** The statuses that count as a failure of another volume. */
  Set<VolumeHealthStatusType> symptoms() {
    return OutageRule.symptoms(policy.statuses());
  }

  /** The other PVCs of the driver that are bound and not Terminating. */
  List<Claim> peers() {
    return claims.peersOf(claim);
  }

  /** The objects of one resource in the snapshot; none if their list was not fetched. */
  List<JsonNode> list(Resource resource) {
    return snapshot.list(resource).orElse(List.of());
  }
}

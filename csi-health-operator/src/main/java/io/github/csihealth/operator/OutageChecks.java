package io.github.csihealth.operator;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.internal.safety.Decisions;
import io.github.csihealth.operator.internal.safety.FailureDomains;
import io.github.csihealth.operator.internal.safety.FailureDomains.Domain;
import io.github.csihealth.operator.internal.safety.OutageRule;
import io.github.csihealth.operator.internal.safety.WorkloadPod;
import io.github.csihealth.operator.internal.view.ObservedClaims;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The checks of the {@code ReplacementRule} that a failure is not part of a backend outage. The
 * <em>peers</em> of the failed PVC are the driver's other bound PVCs.
 */
record OutageChecks(ReplacementInputs inputs) {
  /**
   * The most volumes that one pod is assumed to have. If more PVCs of a namespace have failed, pods
   * need not be listed to recognize an outage.
   */
  private static final int MAX_VOLUMES_OF_A_POD = 64;

  /** Objects to an outage that the watched PVCs alone prove, so that no list is requested. */
  Optional<Decision> objectionToObviousOutage() {
    var domains = new FailureDomains(inputs.claims()::nodeOf, /* pods= */ List.of());
    var context = new OutageRule.Context(domains, /* stalePeriods= */ peer -> List.of());
    Optional<Decision> outage = outageIn(context);
    if (outage.isPresent() && areFailuresFewEnoughForOnePod()) {
      return Optional.empty(); // A later stage decides, with the list of pods.
    }
    return outage;
  }

  /**
   * Whether several PVCs of this namespace have failed, but no more than one pod can have. Only the
   * list of pods can distinguish the failure of one pod's volumes from an outage.
   */
  private boolean areFailuresFewEnoughForOnePod() {
    ObservedClaims claims = inputs.claims();
    String namespace = inputs.claim().namespace();
    long failed =
        claims.all().stream()
            .filter(each -> each.namespace().equals(namespace) && !claims.isTerminating(each))
            .filter(this::hasSymptom)
            .limit(MAX_VOLUMES_OF_A_POD + 1)
            .count();
    return failed > 1 && failed <= MAX_VOLUMES_OF_A_POD;
  }

  /**
   * Objects if the monitor found no working volume for a while, and that period ended less than the
   * settle time ago. A driver's only volume is exempt.
   */
  Optional<Decision> objectionToRecentOutage() {
    Instant contactRestored = inputs.heartbeats().contactRestored(inputs.claim());
    Optional<Decision> settling =
        Decisions.settling(
            "An outage may have ended while the monitor found no working volume",
            contactRestored.plus(inputs.settleTime()),
            inputs.now());
    if (settling.isPresent() && isOnlyVolumeOfDriver()) {
      return Optional.empty();
    }
    return settling;
  }

  private boolean isOnlyVolumeOfDriver() {
    return inputs.peers().isEmpty() && !inputs.claims().hasUnwatchedPeers(inputs.claim());
  }

  /** Objects to an outage, given which volumes share a pod or a node, and which are stale. */
  Optional<Decision> objectionAcrossPodsAndNodes(List<WorkloadPod> pods) {
    var domains = new FailureDomains(inputs.claims()::nodeOf, pods);
    Instant assumedStart = inputs.failedSince(); // If no heartbeat says when a peer became stale.
    var context =
        new OutageRule.Context(
            domains, peer -> inputs.heartbeats().stalePeriods(peer, assumedStart));
    return objectionWithoutWorkingPeer(domains).or(() -> outageIn(context));
  }

  private Optional<Decision> outageIn(OutageRule.Context context) {
    Set<VolumeHealthStatusType> statuses = inputs.policy().statuses();
    return inputs.failures().objectionToOutage(inputs.claim(), statuses, context, inputs.now());
  }

  /** Whether the PVC has a status that counts toward an outage. */
  private boolean hasSymptom(Claim other) {
    return inputs.failures().hasAnyStatus(other, inputs.symptoms(), inputs.now());
  }

  /**
   * Objects if the driver has volumes in other failure domains, and no other volume is known to
   * work. Only a working volume shows that the backend works.
   */
  private Optional<Decision> objectionWithoutWorkingPeer(FailureDomains domains) {
    List<Claim> peers = inputs.peers();
    boolean hasWorkingPeer = peers.stream().anyMatch(this::isKnownToWork);
    if (hasWorkingPeer) {
      return Optional.empty();
    }
    Domain ownDomain = domains.domainOf(inputs.claim());
    boolean allPeersShareDomain = peers.stream().map(domains::domainOf).allMatch(ownDomain::equals);
    if (allPeersShareDomain) {
      return objectionWithoutWorkingUnwatchedPeer();
    }
    // No peer is known to work, so any peer whose health is fully checked has failed.
    boolean hasFailedPeer = peers.stream().anyMatch(inputs.heartbeats()::isFullyChecked);
    if (hasFailedPeer) {
      return Optional.of(OutageRule.OUTAGE);
    }
    return Optional.of(
        Decisions.soon(
            Reason.STALE,
            "The health of all other volumes of the driver is stale, so this may be a backend outage. Waiting for the monitor to find one that works"));
  }

  private boolean isKnownToWork(Claim peer) {
    return !hasSymptom(peer) && inputs.heartbeats().isFullyChecked(peer);
  }

  /**
   * Objects if the driver has volumes outside of the watched namespaces, and no heartbeat shows a
   * working volume. Only the monitor knows whether those volumes work.
   */
  private Optional<Decision> objectionWithoutWorkingUnwatchedPeer() {
    Claim claim = inputs.claim();
    if (!inputs.claims().hasUnwatchedPeers(claim)
        || inputs.heartbeats().hasFoundWorkingVolumeSince(claim, inputs.minAgeReachedAt())) {
      return Optional.empty();
    }
    return Optional.of(
        Decisions.soon(
            Reason.OUTAGE,
            """
            The other volumes of the driver are in namespaces that are not watched, and no \
            heartbeat shows that one works, so this may be a backend outage. Waiting until one \
            does, in a namespace that trustHeartbeatsIn names. If the monitor has no heartbeat, \
            watch those namespaces too\
            """));
  }
}

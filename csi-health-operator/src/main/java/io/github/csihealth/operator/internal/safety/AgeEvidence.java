package io.github.csihealth.operator.internal.safety;

import static io.github.csihealth.operator.internal.safety.TransitionTimes.later;
import static io.github.csihealth.operator.internal.safety.TransitionTimes.plausibleTime;
import static java.util.Objects.requireNonNullElse;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Proves for how long one PVC has had a status. The proof is the PVC's health or the reports of its
 * nodes, unless they may have come with a copy or a restore of the PVC. <em>Node reports</em> are
 * the annotations in which csi-addons stores what each node finds.
 */
final class AgeEvidence {
  /** As a lower bound, this excludes nothing. */
  private static final Instant EARLIEST_TIME = Instant.MIN;

  private final ClaimAges ages;

  /**
   * The earliest time from which node reports count. It excludes reports that may have come with a
   * copy of the PVC, and the time before a gap in the nodes' checks.
   */
  private Instant nodesNotBefore;

  /**
   * The latest transition time that vSphere's annotations have had. Health with an earlier time
   * comes from a backup that was restored over the live PVC.
   */
  private Instant vsphereNotBefore = EARLIEST_TIME;

  AgeEvidence(ClaimAges ages, Claim firstVersion) {
    this.ages = ages;
    // Only the first version counts here: node reports that arrive later did not come with a copy.
    nodesNotBefore = requireNonNullElse(firstVersion.healthNotBefore(), EARLIEST_TIME);
  }

  /** Restarts the age of the node reports if they had expired before they were renewed. */
  void observeNodeReports(NodeReports previous, NodeReports current) {
    Instant renewalDue = previous.lastCheck().plus(NodeReports.MAX_AGE);
    if (!previous.isEmpty() && current.lastCheck().isAfter(renewalDue)) {
      nodesNotBefore = later(nodesNotBefore, current.lastCheck());
    }
  }

  /** Records the transition time of vSphere's health annotations, if they have a plausible one. */
  void observeVsphereTime(Claim claim, Instant now) {
    vsphereNotBefore =
        later(vsphereNotBefore, plausibleTime(claim.healthIn(HealthPlace.VSPHERE), now));
  }

  /** The longest time for which the PVC has provably had one of the statuses. */
  Optional<Duration> age(Claim claim, Set<VolumeHealthStatusType> statuses, Instant now) {
    return statuses.stream()
        .flatMap(status -> provenAges(claim, status, now))
        .max(Comparator.naturalOrder());
  }

  /** Objects unless the {@link #age} is at least {@code minAge}. */
  Optional<Decision> objectionToAge(
      Claim claim, Set<VolumeHealthStatusType> statuses, Duration minAge, Instant now) {
    Optional<Duration> age = age(claim, statuses, now);
    if (age.isEmpty()) {
      return Optional.of(explainMissingAge(claim, statuses));
    }
    return Decisions.objectionToAge(age.get(), minAge);
  }

  private Decision explainMissingAge(Claim claim, Set<VolumeHealthStatusType> statuses) {
    boolean hasStatus = statuses.stream().anyMatch(status -> ages.has(claim, status));
    if (hasStatus && mayBeCopied(claim)) {
      return Decisions.of(
          Reason.UNPROVEN,
          "The health may have come with a copy or a restore of the PVC. It counts once the health monitor confirms it, or if you remove it and it is reported again");
    }
    if (hasStatus) {
      return Decisions.of(Reason.TOO_EARLY, "The failure has not been observed yet");
    }
    boolean isOnlyInferred = statuses.stream().anyMatch(claim.health()::has);
    if (isOnlyInferred) {
      return Decisions.soon(
          Reason.STALE,
          "The driver no longer finds the volume, but has not reported a fault. Check on the storage backend whether the volume was deleted");
    }
    boolean isReportedByNode =
        claim.nodeHealth().values().stream()
            .anyMatch(node -> statuses.stream().anyMatch(node::has));
    if (isReportedByNode) {
      return Decisions.of(
          Reason.UNPROVEN,
          "The node reports are stale, predate the PVC, or disagree. Waiting for all nodes to report the failure");
    }
    return Decisions.of(Reason.NOT_FAILED, "The PVC has no status to act on");
  }

  /** Up to two ages of a status: the one that the PVC's health proves, and that of the nodes. */
  private Stream<Duration> provenAges(Claim claim, VolumeHealthStatusType status, Instant now) {
    return Stream.concat(
        provenSince(claim, status).map(since -> Duration.between(since, now)).stream(),
        NodeReports.of(claim).age(status, nodesNotBefore, now).stream());
  }

  /** Since when the PVC's health has had the status; empty if that health may be a copy. */
  Optional<Instant> provenSince(Claim claim, VolumeHealthStatusType status) {
    return mayBeCopied(claim) ? Optional.empty() : ages.since(claim, status);
  }

  private boolean mayBeCopied(Claim claim) {
    if (claim.mayHaveCopiedHealth()) {
      return true;
    }
    Instant transition = requireNonNullElse(claim.health().lastTransitionTime(), EARLIEST_TIME);
    return claim.place() == HealthPlace.VSPHERE && transition.isBefore(vsphereNotBefore);
  }
}

package io.github.csihealth.reconcile.internal.safety;

import static io.github.csihealth.reconcile.internal.safety.TransitionTimes.later;
import static io.github.csihealth.reconcile.internal.safety.TransitionTimes.plausibleTime;
import static java.util.Objects.requireNonNullElse;

import com.google.common.collect.Comparators;
import com.google.common.collect.Maps;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The failures of one PVC, as far as its observed versions prove them. */
final class FailureHistory {

  /** The shortest time between two observations in which a list may have missed an outage. */
  static final Duration GAP = Duration.ofMinutes(1);

  /**
   * A recovery that is shorter than this does not reset {@link #unhealthySince()}, because a new
   * replica may not have copied the volume's data in that time.
   */
  private static final Duration BRIEF_RECOVERY = Duration.ofMinutes(10);

  /** The time of something that has not happened. It is before every other time. */
  private static final Instant NEVER = Instant.MIN;

  /** The start of the failure of a PVC that has none. It is after every other time. */
  private static final Instant NO_FAILURE = Instant.MAX;

  private final ClaimAges ages;

  /** The latest period of each status. */
  private final Map<VolumeHealthStatusType, Period> periods =
      new EnumMap<>(VolumeHealthStatusType.class);

  private Claim lastVersion;
  private Instant lastObserved = NEVER;

  /**
   * The earliest time from which node reports count. It excludes reports that may have come with a
   * copy of the PVC, and the time before a gap in the nodes' checks.
   */
  private Instant nodesNotBefore;

  /**
   * The latest transition time that vSphere's annotations have had. Health with an earlier time is
   * that of a backup, applied over the live PVC.
   */
  private Instant vsphereNotBefore = NEVER;

  private Instant unwatchedUntil = NEVER;
  private Instant unhealthySince = NO_FAILURE;

  FailureHistory(ClaimAges ages, Claim firstVersion) {
    this.ages = ages;
    lastVersion = firstVersion;
    // Only the first version counts here: node reports that arrive later did not come with a copy.
    nodesNotBefore = requireNonNullElse(firstVersion.healthNotBefore(), NEVER);
  }

  /** Records a version of the PVC. Call this after {@link ClaimAges} has observed that version. */
  void observe(Claim claim, Instant now, Delivery delivery) {
    boolean isFirstObservation = lastObserved.equals(NEVER);
    boolean isAfterGap =
        delivery == Delivery.LIST && (isFirstObservation || !now.isBefore(lastObserved.plus(GAP)));
    // A status that is gone after a gap is known to have lasted only until the gap began.
    Instant recoveredAt = isAfterGap ? lastObserved : now;
    var nodes = NodeReports.of(claim);

    resetAfterLongRecovery(now); // Reads the periods before they are updated.
    noteNodeReportGap(nodes);
    noteVsphereTime(claim, now); // Decides whether updatePeriod trusts the health.
    for (VolumeHealthStatusType status : VolumeHealthStatusType.values()) {
      updatePeriod(status, claim, nodes, recoveredAt, now);
    }
    // The time before the first list counts as unwatched only if that list shows a failure.
    if (isAfterGap && (!isFirstObservation || hasOngoingPeriod(now))) {
      unwatchedUntil = now;
    }

    lastObserved = now;
    lastVersion = claim;
  }

  private void resetAfterLongRecovery(Instant now) {
    if (!wasUnhealthyAfter(now.minus(BRIEF_RECOVERY))) {
      unhealthySince = NO_FAILURE;
    }
  }

  /** Restarts the age of the node reports if they had expired before they were renewed. */
  private void noteNodeReportGap(NodeReports nodes) {
    Instant renewalDue = NodeReports.of(lastVersion).lastCheck().plus(NodeReports.MAX_AGE);
    if (!lastVersion.nodeHealth().isEmpty() && nodes.lastCheck().isAfter(renewalDue)) {
      nodesNotBefore = later(nodesNotBefore, nodes.lastCheck());
    }
  }

  private void noteVsphereTime(Claim claim, Instant now) {
    vsphereNotBefore =
        later(vsphereNotBefore, plausibleTime(claim.healthIn(HealthPlace.VSPHERE), now));
  }

  /**
   * Starts or extends the period of a status that the PVC's health or a node reports. Otherwise
   * ends its ongoing period at {@code recoveredAt}.
   */
  private void updatePeriod(
      VolumeHealthStatusType status,
      Claim claim,
      NodeReports nodes,
      Instant recoveredAt,
      Instant now) {
    Optional<Instant> since = provenSince(claim, status);
    Period ongoing = ongoingPeriod(status, now);
    if (since.isPresent()) {
      putFailure(status, Period.openEnded(since.get()));
    } else if (nodes.has(status)) {
      Instant firstSeen = ongoing == null ? now : ongoing.start();
      putFailure(status, Period.expiring(firstSeen, nodes.expiry(status)));
    } else if (ongoing != null) {
      periods.put(status, Period.recovered(ongoing.start(), recoveredAt));
    }
  }

  private @Nullable Period ongoingPeriod(VolumeHealthStatusType status, Instant now) {
    Period period = periods.get(status);
    return period != null && period.isOngoing(now) ? period : null;
  }

  private void putFailure(VolumeHealthStatusType status, Period period) {
    periods.put(status, period);
    unhealthySince = Comparators.min(unhealthySince, period.start());
  }

  private boolean hasOngoingPeriod(Instant now) {
    return periods.values().stream().anyMatch(period -> period.isOngoing(now));
  }

  Claim lastVersion() {
    return lastVersion;
  }

  boolean isUnhealthy(Instant now) {
    return wasUnhealthyAfter(now);
  }

  boolean wasUnhealthyAfter(Instant time) {
    return periods.values().stream().anyMatch(period -> period.end().isAfter(time));
  }

  /**
   * When the PVC's latest failure began, whatever its status was then; {@link #NO_FAILURE} if it
   * never failed. The time stays after a recovery. It returns to {@code NO_FAILURE} only when the
   * PVC is observed again after it has been healthy for {@link #BRIEF_RECOVERY}.
   */
  Instant unhealthySince() {
    return unhealthySince;
  }

  /**
   * When a list last ended a gap in the observations, or began them with a failure; or {@link
   * #NEVER}.
   */
  Instant unwatchedUntil() {
    return unwatchedUntil;
  }

  /** Of the periods with one of these statuses, the one that ends last. */
  Optional<Period> latest(Set<VolumeHealthStatusType> statuses) {
    return Maps.filterKeys(periods, statuses::contains).values().stream()
        .max(Comparator.comparing(Period::end));
  }

  /** The longest time for which the PVC has provably had one of the statuses. */
  Optional<Duration> age(Claim claim, Set<VolumeHealthStatusType> statuses, Instant now) {
    return statuses.stream()
        .flatMap(status -> provenAges(claim, status, now))
        .max(Comparator.naturalOrder());
  }

  /** Returns a decision that is safe if the {@link #age} is at least {@code minAge}. */
  Decision checkAge(
      Claim claim, Set<VolumeHealthStatusType> statuses, Duration minAge, Instant now) {
    Optional<Duration> age = age(claim, statuses, now);
    if (age.isEmpty()) {
      return explainMissingAge(claim, statuses);
    }
    if (age.get().compareTo(minAge) < 0) {
      return Decisions.waitFor(
          minAge.minus(age.get()),
          Reason.TOO_EARLY,
          "The failure has not lasted " + minAge.toSeconds() + "s yet");
    }
    return Decisions.of(Reason.SAFE, "The failure has lasted at least " + minAge.toSeconds() + "s");
  }

  private Decision explainMissingAge(Claim claim, Set<VolumeHealthStatusType> statuses) {
    boolean hasStatus = statuses.stream().anyMatch(claim.health()::has);
    if (hasStatus && mayBeCopied(claim)) {
      return Decisions.of(
          Reason.UNPROVEN,
          "The health may have come with a copy or a restore of the PVC. It counts once the health monitor confirms it, or if you remove it and it is reported again");
    }
    if (hasStatus) {
      return Decisions.of(Reason.TOO_EARLY, "The failure has not been observed yet");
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
  private Optional<Instant> provenSince(Claim claim, VolumeHealthStatusType status) {
    return mayBeCopied(claim) ? Optional.empty() : ages.since(claim, status);
  }

  private boolean mayBeCopied(Claim claim) {
    if (claim.mayHaveCopiedHealth()) {
      return true;
    }
    Instant transition = requireNonNullElse(claim.health().lastTransitionTime(), NEVER);
    return claim.place() == HealthPlace.VSPHERE && transition.isBefore(vsphereNotBefore);
  }
}

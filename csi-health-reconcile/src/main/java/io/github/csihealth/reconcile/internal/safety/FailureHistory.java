package io.github.csihealth.reconcile.internal.safety;

import static io.github.csihealth.reconcile.internal.safety.AgeStore.later;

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

/** The failures of one PVC, as far as its observed versions prove them. */
final class FailureHistory {

  /** The shortest time between two observations in which a list may have missed an outage. */
  static final Duration GAP = Duration.ofMinutes(1);

  /**
   * A recovery that is shorter than this does not reset {@link #unhealthySince()}, because a new
   * replica may not have copied the volume's data in that time.
   */
  private static final Duration BRIEF_RECOVERY = Duration.ofMinutes(10);

  private final AgeStore ages;

  /** The latest period of each status. */
  private final Map<VolumeHealthStatusType, Period> periods =
      new EnumMap<>(VolumeHealthStatusType.class);

  private Claim last;
  private Instant lastObserved = Instant.MIN;
  private Instant nodesNotBefore;
  private Instant vsphereNotBefore = Instant.MIN;
  private Instant unwatchedUntil = Instant.MIN;
  private Instant unhealthySince = Instant.MAX;

  FailureHistory(AgeStore ages, Claim first) {
    this.ages = ages;
    last = first;
    // Node reports that arrive later did not come with the object.
    nodesNotBefore = later(Instant.MIN, first.healthNotBefore());
  }

  /**
   * Records a version of the PVC. Call this after the {@link AgeStore} has observed that version.
   */
  void observe(Claim claim, Instant now, boolean isListed) {
    boolean isAfterGap = isListed && !now.isBefore(lastObserved.plus(GAP));
    if (!wasUnhealthyAfter(now.minus(BRIEF_RECOVERY))) {
      unhealthySince = Instant.MAX;
    }
    var nodes = NodeReports.of(claim);
    Instant renewalDue = NodeReports.of(last).lastCheck().plus(NodeReports.MAX_AGE);
    if (!last.nodeHealth().isEmpty() && nodes.lastCheck().isAfter(renewalDue)) {
      nodesNotBefore = later(nodesNotBefore, nodes.lastCheck());
    }
    // A time that goes back is that of a backup, applied over the live object.
    vsphereNotBefore =
        later(vsphereNotBefore, AgeStore.plausibleTime(claim.healthIn(HealthPlace.VSPHERE), now));
    for (VolumeHealthStatusType status : VolumeHealthStatusType.values()) {
      Optional<Instant> since = since(claim, status);
      Instant end = since.isPresent() ? Instant.MAX : nodes.expiry(status);
      Period before = periods.get(status);
      if (!end.equals(Instant.MIN)) {
        Instant firstSeen = before != null && before.isOngoing(now) ? before.start() : now;
        Instant start = since.orElse(firstSeen);
        periods.put(status, new Period(start, end, false));
        unhealthySince = Comparators.min(unhealthySince, start);
      } else if (before != null && before.isOngoing(now)) {
        periods.put(status, new Period(before.start(), isAfterGap ? lastObserved : now, true));
      }
    }
    boolean isRelisted = !lastObserved.equals(Instant.MIN);
    if (isAfterGap
        && (isRelisted || periods.values().stream().anyMatch(period -> period.isOngoing(now)))) {
      unwatchedUntil = now;
    }
    lastObserved = now;
    last = claim;
  }

  Claim last() {
    return last;
  }

  boolean wasUnhealthyAfter(Instant time) {
    return periods.values().stream().anyMatch(period -> period.end().isAfter(time));
  }

  /** When the PVC's current failure began, whatever its status was then. */
  Instant unhealthySince() {
    return unhealthySince;
  }

  /** When a list last ended a gap in the observations, or began them with a failure. */
  Instant unwatchedUntil() {
    return unwatchedUntil;
  }

  /** Of the periods with one of these statuses, the one that ends last. */
  Optional<Period> latest(Set<VolumeHealthStatusType> statuses) {
    return Maps.filterKeys(periods, statuses::contains).values().stream()
        .max(Comparator.comparing(Period::end));
  }

  Optional<Duration> age(Claim claim, Set<VolumeHealthStatusType> statuses, Instant now) {
    return statuses.stream()
        .flatMap(status -> ages(claim, status, now))
        .max(Comparator.naturalOrder());
  }

  Decision checkAge(
      Claim claim, Set<VolumeHealthStatusType> statuses, Duration minAge, Instant now) {
    Optional<Duration> age = age(claim, statuses, now);
    if (age.isEmpty()) {
      return withoutAge(claim, statuses);
    }
    return age.get().compareTo(minAge) < 0
        ? Decisions.waitFor(
            minAge.minus(age.get()),
            Reason.TOO_EARLY,
            "The failure has not lasted " + minAge.toSeconds() + "s yet")
        : Decisions.of(Reason.SAFE, "The failure has lasted at least " + minAge.toSeconds() + "s");
  }

  private Decision withoutAge(Claim claim, Set<VolumeHealthStatusType> statuses) {
    if (statuses.stream().anyMatch(claim.health()::has)) {
      return mayBeCopied(claim)
          ? Decisions.of(
              Reason.UNPROVEN,
              "The health may have come with a copy or a restore of the PVC. It counts once the health monitor confirms it, or if you remove it and it is reported again")
          : Decisions.of(Reason.TOO_EARLY, "The failure has not been observed yet");
    }
    return claim.nodeHealth().values().stream()
            .anyMatch(node -> statuses.stream().anyMatch(node::has))
        ? Decisions.of(
            Reason.UNPROVEN,
            "The node reports are stale, predate the PVC, or disagree. Waiting for all nodes to report the failure")
        : Decisions.of(Reason.NOT_FAILED, "The PVC has no status to act on");
  }

  private Stream<Duration> ages(Claim claim, VolumeHealthStatusType status, Instant now) {
    return Stream.concat(
        since(claim, status).map(since -> Duration.between(since, now)).stream(),
        NodeReports.of(claim).age(status, nodesNotBefore, now).stream());
  }

  private Optional<Instant> since(Claim claim, VolumeHealthStatusType status) {
    return mayBeCopied(claim) ? Optional.empty() : ages.since(claim, status);
  }

  private boolean mayBeCopied(Claim claim) {
    return claim.mayHaveCopiedHealth()
        || (claim.place() == HealthPlace.VSPHERE
            && later(Instant.MIN, claim.health().lastTransitionTime()).isBefore(vsphereNotBefore));
  }
}

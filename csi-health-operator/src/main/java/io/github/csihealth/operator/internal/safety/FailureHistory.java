package io.github.csihealth.operator.internal.safety;

import com.google.common.collect.Maps;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** The periods in which one PVC has failed, as far as its observed versions prove them. */
final class FailureHistory {

  /**
   * A list that comes at least this long after the PVC's last observation ends a gap: the PVC may
   * have failed or recovered unseen at any time since that observation.
   */
  private static final Duration SHORTEST_GAP = Duration.ofMinutes(1);

  /**
   * A recovery that is shorter than this does not reset {@link #unhealthySince()}, because a new
   * replica may not have copied the volume's data in that time.
   */
  private static final Duration BRIEF_RECOVERY = Duration.ofMinutes(10);

  private final AgeEvidence evidence;

  /** The latest period of each status. */
  private final Map<VolumeHealthStatusType, Period> periods =
      new EnumMap<>(VolumeHealthStatusType.class);

  private Claim lastVersion;

  /** When {@link #observe} was last called; null before the first call. */
  private @Nullable Instant lastObserved;

  private Instant unwatchedUntil = Instant.MIN;
  private @Nullable Instant unhealthySince;

  FailureHistory(ClaimAges ages, Claim firstVersion) {
    evidence = new AgeEvidence(ages, firstVersion);
    lastVersion = firstVersion;
  }

  /** Records a version of the PVC. Call this after {@link ClaimAges} has observed that version. */
  void observe(Claim claim, Instant now, Delivery delivery) {
    boolean isListed = delivery == Delivery.LIST;
    if (lastObserved == null) {
      observeFirst(claim, now, delivery);
    } else if (isListed && !now.isBefore(lastObserved.plus(SHORTEST_GAP))) {
      observeAfterGap(claim, lastObserved, now);
    } else {
      update(claim, /* recoveredAt= */ now, now);
    }
    lastObserved = now;
    lastVersion = claim;
  }

  /** Records the first version. If a list shows it as failed, the failure began unwatched. */
  private void observeFirst(Claim claim, Instant now, Delivery delivery) {
    update(claim, /* recoveredAt= */ now, now);
    if (delivery == Delivery.LIST
        && periods.values().stream().anyMatch(period -> period.isOngoing(now))) {
      unwatchedUntil = now;
    }
  }

  /**
   * Records a version that ends a gap. A status that is gone is proven only until the gap began.
   */
  private void observeAfterGap(Claim claim, Instant gapStart, Instant now) {
    update(claim, /* recoveredAt= */ gapStart, now);
    unwatchedUntil = now;
  }

  /** Updates the evidence, and then the period of each status according to that evidence. */
  private void update(Claim claim, Instant recoveredAt, Instant now) {
    if (!hasFailureEndingAfter(now.minus(BRIEF_RECOVERY))) {
      unhealthySince = null;
    }
    var nodes = NodeReports.of(claim);
    evidence.observeNodeReports(NodeReports.of(lastVersion), nodes);
    evidence.observeVsphereTime(claim, now);
    for (VolumeHealthStatusType status : VolumeHealthStatusType.values()) {
      updatePeriod(status, claim, nodes, recoveredAt, now);
    }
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
    Optional<Instant> since = evidence.provenSince(claim, status);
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
    if (unhealthySince == null || period.start().isBefore(unhealthySince)) {
      unhealthySince = period.start();
    }
  }

  AgeEvidence evidence() {
    return evidence;
  }

  Claim lastVersion() {
    return lastVersion;
  }

  /** Whether a period ends after this time, or has no end yet. */
  boolean hasFailureEndingAfter(Instant time) {
    return periods.values().stream().anyMatch(period -> period.end().isAfter(time));
  }

  /**
   * When the PVC's latest failure began, whatever its status was then. The result is empty if the
   * PVC never failed, or was observed again after it had been healthy for {@link #BRIEF_RECOVERY}.
   */
  Optional<Instant> unhealthySince() {
    return Optional.ofNullable(unhealthySince);
  }

  /**
   * When a list last ended a gap in the observations, or began them with a failure; {@link
   * Instant#MIN} if none has.
   */
  Instant unwatchedUntil() {
    return unwatchedUntil;
  }

  /** Of the periods with one of these statuses, the one that ends last. */
  Optional<Period> latest(Set<VolumeHealthStatusType> statuses) {
    return Maps.filterKeys(periods, statuses::contains).values().stream()
        .max(Comparator.comparing(Period::end));
  }
}

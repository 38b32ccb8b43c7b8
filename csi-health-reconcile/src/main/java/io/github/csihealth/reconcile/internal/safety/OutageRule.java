package io.github.csihealth.reconcile.internal.safety;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.internal.safety.FailureHistory.Period;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;

/** Distinguishes a failed volume from an outage of its backend. */
record OutageRule(Duration settleTime) {

  /** More failed volumes are always an outage. This also bounds the work per check during one. */
  private static final int MAX_FAILED = 10;

  /** Failures that begin further apart have separate causes. */
  private static final Duration UNRELATED = Duration.ofDays(1);

  /** Names no PVC, because Events must not show those of other tenants. */
  private static final Decision OUTAGE =
      Decisions.of(
          Reason.OUTAGE,
          "Other volumes of the driver are unhealthy too, so this may be a backend outage");

  /**
   * The reason to wait, if there is one.
   *
   * @param peers the other volumes of the driver
   * @param lastDeletion when a PVC of the driver was last deleted in an outage
   */
  Optional<Decision> objection(
      FailureHistory volume,
      Iterable<FailureHistory> peers,
      Set<VolumeHealthStatusType> statuses,
      Instant lastDeletion,
      Instant lastRelist,
      Instant now) {
    var symptoms = EnumSet.complementOf(EnumSet.of(VolumeHealthStatusType.DEGRADED));
    symptoms.addAll(statuses);
    Instant start = volume.latest(statuses).map(Period::start).orElse(now);
    int failed = 1;
    int total = 1;
    int recovered = 0;
    boolean hasRelatedFailure = false;
    Instant lastChange = lastDeletion;
    Instant lastGap = Comparators.max(lastRelist, volume.unwatchedUntil());
    for (FailureHistory peer : peers) {
      total++;
      // After a relist, an informer may deliver only the PVCs that changed.
      lastGap = Comparators.max(lastGap, peer.unwatchedUntil());
      Period period = peer.latest(symptoms).orElse(null);
      if (period == null) {
        continue;
      }
      Duration apart = Duration.between(start, period.start()).abs();
      if (period.isOngoing(now)) {
        if (++failed > MAX_FAILED) {
          return Optional.of(OUTAGE);
        }
        hasRelatedFailure |= apart.compareTo(UNRELATED) < 0;
      } else if (period.hasRecovered()
          && period.end().isAfter(start)
          && apart.compareTo(settleTime) <= 0) {
        recovered++;
      }
      lastChange =
          Comparators.max(lastChange, period.isOngoing(now) ? period.start() : period.end());
    }
    boolean areStragglers = recovered > failed;
    if (failed > 1 && (2 * failed > total || (hasRelatedFailure && !areStragglers))) {
      return Optional.of(OUTAGE);
    }
    // A recovery leaves no trace on a PVC, so any peer may have recovered just before a list.
    return total > 1 && lastGap.isAfter(lastChange)
        ? settling("An outage may have ended while the PVCs were not watched", lastGap, now)
        : settling("Other volumes of the driver failed or recovered recently", lastChange, now);
  }

  private Optional<Decision> settling(String cause, Instant from, Instant now) {
    return Decisions.settling(cause, from.plus(settleTime), now);
  }
}

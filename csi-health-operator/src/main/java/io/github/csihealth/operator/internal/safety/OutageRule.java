package io.github.csihealth.operator.internal.safety;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.internal.safety.FailureDomains.Domain;
import io.github.csihealth.reconcile.internal.objects.Usability;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;

/**
 * Distinguishes one failed volume from an outage of its backend. It counts {@link FailureDomains},
 * not volumes. Add each other volume of the driver, and then call {@link #objection}.
 */
public final class OutageRule {

  /**
   * More failed domains than this are always an outage. Fewer can be one too; see {@link
   * #isOutage}. This limit also bounds the work per check during an outage.
   */
  private static final int MAX_FAILED_DOMAINS = 10;

  /** Failures that begin at least this far apart are assumed to have separate causes. */
  private static final Duration UNRELATED_AFTER = Duration.ofDays(1);

  /**
   * A stale volume is ignored if it turned stale more than this long before or after the failure.
   */
  private static final Duration STALE_UNRELATED_AFTER = Duration.ofHours(1);

  /**
   * The decision during an outage. Its message names no PVC, because Events must not reveal the
   * PVCs of other tenants.
   */
  public static final Decision OUTAGE =
      Decisions.of(
          Reason.OUTAGE,
          "Other volumes of the driver are unhealthy too, so this may be a backend outage. Waiting until they recover or their PVCs are deleted");

  /** The decision if the other volumes are only stale, and none has reported a failure. */
  private static final Decision HIDDEN_OUTAGE =
      Decisions.of(
          Reason.OUTAGE,
          """
          Other volumes of the driver may have turned stale with this failure, so this may be a \
          backend outage. Waiting until they are checked again or their PVCs are deleted\
          """);

  /**
   * What is known about the other volumes, besides their stored health.
   *
   * @param stalePeriods the latest periods in which a monitor could not check a volume
   */
  public record Context(FailureDomains domains, Function<Claim, List<Period>> stalePeriods) {}

  private final Duration settleTime;
  private final Context context;
  private final Set<VolumeHealthStatusType> symptoms;
  private final Instant failureStart;
  private final Instant now;
  private final Domain ownDomain;

  /** The failure domains other than that of the failed volume. */
  private final Set<Domain> otherDomains = new HashSet<>();

  /** The other domains with a volume that has failed, or turned stale with this failure. */
  private final Set<Domain> otherFailedDomains = new HashSet<>();

  /** The other domains with a volume that failed together with this one, and has recovered. */
  private final Set<Domain> recoveredDomains = new HashSet<>();

  private boolean hasPeers;

  /** Whether a volume of another domain reports a failure, instead of only being stale. */
  private boolean hasReportedFailure;

  /** Whether another failed domain may have the same cause; see {@link #UNRELATED_AFTER}. */
  private boolean hasRelatedFailure;

  /**
   * When a volume of another domain last failed, or any other volume last recovered; {@link
   * Instant#MIN} if neither has happened.
   */
  private Instant lastChange = Instant.MIN;

  /** The latest {@link FailureHistory#unwatchedUntil} of this volume and the others. */
  private Instant unwatchedUntil;

  OutageRule(
      FailureHistory volume,
      Set<VolumeHealthStatusType> statuses,
      Context context,
      Duration settleTime,
      Instant now) {
    this.settleTime = settleTime;
    this.context = context;
    this.now = now;
    symptoms = symptoms(statuses);
    failureStart = volume.latest(statuses).map(Period::start).orElse(now);
    ownDomain = context.domains.domainOf(volume.lastVersion());
    unwatchedUntil = volume.unwatchedUntil();
  }

  /**
   * Returns the statuses that count as a failure of another volume: the unusable ones, plus those
   * that the caller acts on.
   */
  public static Set<VolumeHealthStatusType> symptoms(Set<VolumeHealthStatusType> statuses) {
    var symptoms = EnumSet.allOf(VolumeHealthStatusType.class);
    symptoms.removeIf(Usability::isUsable);
    symptoms.addAll(statuses);
    return symptoms;
  }

  /** Adds another volume of the driver. */
  void add(FailureHistory peer) {
    Domain domain = context.domains.domainOf(peer.lastVersion());
    hasPeers = true;
    if (!domain.equals(ownDomain)) {
      otherDomains.add(domain);
    }
    // A gap of any volume counts, because after a relist an informer may deliver only the PVCs
    // that changed.
    unwatchedUntil = Comparators.max(unwatchedUntil, peer.unwatchedUntil());

    Optional<Period> failure = peer.latest(symptoms);
    if (failure.isPresent()) {
      addReportedFailure(domain, failure.get());
    }
    for (Period stale : context.stalePeriods.apply(peer.lastVersion())) {
      if (timeBetweenStarts(stale).compareTo(STALE_UNRELATED_AFTER) <= 0) {
        addPeriod(domain, stale);
      }
    }
  }

  private void addReportedFailure(Domain domain, Period period) {
    addPeriod(domain, period);
    if (domain.equals(ownDomain)) {
      return;
    }
    if (period.isOngoing(now)) {
      hasReportedFailure = true;
    }
    if (period.hasRecovered() && failedTogether(period)) {
      recoveredDomains.add(domain);
    }
  }

  /** Whether the period overlaps this failure, and began within the settle time of it. */
  private boolean failedTogether(Period period) {
    return period.end().isAfter(failureStart)
        && timeBetweenStarts(period).compareTo(settleTime) <= 0;
  }

  /** Adds a period in which another volume was unhealthy or stale. */
  private void addPeriod(Domain domain, Period period) {
    if (!period.isOngoing(now)) {
      // A recovery restarts the settle time even in this volume's own domain. Volumes that failed
      // together recover one by one, so this volume may be next.
      lastChange = Comparators.max(lastChange, period.end());
      return;
    }
    if (domain.equals(ownDomain)) {
      return; // The failed volumes of one domain count as a single failure.
    }
    otherFailedDomains.add(domain);
    if (timeBetweenStarts(period).compareTo(UNRELATED_AFTER) < 0) {
      hasRelatedFailure = true;
    }
    lastChange = Comparators.max(lastChange, period.start());
  }

  private Duration timeBetweenStarts(Period period) {
    return Duration.between(failureStart, period.start()).abs();
  }

  /** Whether so many domains have failed that it is an outage, whatever the other volumes show. */
  boolean hasTooManyFailures() {
    return failedDomains() > MAX_FAILED_DOMAINS;
  }

  /** The number of failed domains, including that of this volume. */
  private int failedDomains() {
    return otherFailedDomains.size() + 1;
  }

  /** The number of all domains, including that of this volume. */
  private int totalDomains() {
    return otherDomains.size() + 1;
  }

  /**
   * Returns the reason to wait, if there is one: an outage, or the settle time after one.
   *
   * @param lastDeletion when a PVC of the driver was last deleted in an outage
   * @param lastRelist when the last relist of the PVCs ended
   */
  Optional<Decision> objection(Instant lastDeletion, Instant lastRelist) {
    if (isOutage()) {
      return Optional.of(hasReportedFailure ? OUTAGE : HIDDEN_OUTAGE);
    }
    Instant changedAt = Comparators.max(lastChange, lastDeletion);
    Instant gapEnd = Comparators.max(unwatchedUntil, lastRelist);
    // A recovery leaves no trace on a PVC, so any peer may have recovered just before a list.
    if (hasPeers && gapEnd.isAfter(changedAt)) {
      return settling("An outage may have ended while the PVCs were not watched", gapEnd);
    }
    return settling("Other volumes of the driver failed or recovered recently", changedAt);
  }

  private boolean isOutage() {
    if (hasTooManyFailures()) {
      return true;
    }
    if (otherFailedDomains.isEmpty()) {
      return false; // One domain alone is no outage, even if it is the driver's only one.
    }
    boolean isMajority = 2 * failedDomains() > totalDomains();
    if (isMajority) {
      return true;
    }
    // A few related failures are an outage too, unless most of the domains that failed together
    // have recovered. Then the outage is over, and the remaining failures are the volumes' own.
    boolean haveMostRecovered = recoveredDomains.size() > failedDomains();
    return hasRelatedFailure && !haveMostRecovered;
  }

  private Optional<Decision> settling(String cause, Instant from) {
    return Decisions.settling(cause, from.plus(settleTime), now);
  }
}

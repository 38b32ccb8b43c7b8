package io.github.csihealth.reconcile;

import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy.Waiver;
import io.github.csihealth.reconcile.internal.claims.BackendContact;
import io.github.csihealth.reconcile.internal.claims.HeartbeatLease;
import io.github.csihealth.reconcile.internal.claims.LastPoll;
import io.github.csihealth.reconcile.internal.claims.UncheckedVolumes;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.Period;
import io.github.csihealth.reconcile.internal.safety.WaitPhrases;
import io.github.csihealth.reconcile.internal.view.ObservedClaims;
import io.github.csihealth.reconcile.internal.view.PollStarts;
import io.github.csihealth.reconcile.internal.view.ViewOptions;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * What the heartbeats of a snapshot prove about the PVCs of a view. If no namespace is trusted, any
 * heartbeat can block a decision, and none can support it.
 */
final class HeartbeatEvidence {
  private static final Decision AWAITS_POLL = Decisions.soon(Reason.STALE, WaitPhrases.AWAITS_POLL);

  private static final Decision AWAITS_RENEWAL =
      Decisions.soon(Reason.STALE, WaitPhrases.AWAITS_HEARTBEAT);

  private static final Decision WITHOUT_POLL_TIME =
      Decisions.soon(
          Reason.NO_HEARTBEAT,
          "The heartbeat does not say when the volume was polled. Upgrade the health monitor, or set ReplacementPolicy.allowingMissingHeartbeat");

  /** The heartbeats in the trusted namespaces, or all if none is trusted. */
  private final List<Heartbeat> heartbeats;

  private final Set<String> trustedNamespaces;
  private final ObservedClaims claims;
  private final boolean isListForbidden;
  private final Predicate<Claim> mayLackHeartbeat;
  private final Instant now;

  HeartbeatEvidence(
      ClusterSnapshot snapshot,
      ViewOptions options,
      ObservedClaims claims,
      ReplacementPolicy policy,
      Instant now) {
    trustedNamespaces = options.trustedNamespaces();
    this.claims = claims;
    this.now = now;
    isListForbidden = snapshot.isForbidden(Resource.HEARTBEATS);
    mayLackHeartbeat =
        claim ->
            policy.waives(Waiver.HEARTBEAT) || options.mayLackHeartbeat(claims.driverOf(claim));
    heartbeats =
        snapshot.list(Resource.HEARTBEATS).orElse(List.of()).stream()
            .flatMap(lease -> Heartbeat.fromTree(lease).stream())
            .filter(each -> !each.isIgnored(trustedNamespaces))
            .toList();
  }

  List<HeartbeatLease> leases() {
    return heartbeats.stream().map(Heartbeat::lease).toList();
  }

  /** When each heartbeat was last renewed. */
  Set<Instant> renewals() {
    return heartbeats.stream().map(Heartbeat::renewTime).collect(toSet());
  }

  private Freshness freshness(Claim claim) {
    return claims
        .volumeOf(claim)
        .map(volume -> Freshness.of(claim, volume, heartbeats, trustedNamespaces, now))
        .orElse(Freshness.STALE);
  }

  boolean isStale(Claim claim) {
    return freshness(claim) == Freshness.STALE;
  }

  private List<Heartbeat> ofDriver(Claim claim) {
    String driver = claims.driverOf(claim);
    return heartbeats.stream().filter(each -> each.driver().equals(driver)).toList();
  }

  /** The heartbeats that say that the stored health of this PVC is current. */
  private List<Heartbeat> vouchingFor(Claim claim) {
    return ofDriver(claim).stream().filter(each -> each.vouchesFor(claim, now)).toList();
  }

  /**
   * Whether the PVC stores the result of all checks of its volume, as far as the policy requires.
   */
  boolean isFullyChecked(Claim claim) {
    return switch (freshness(claim)) {
      case FRESH ->
          vouchingFor(claim).stream().anyMatch(each -> each.lease().coversAllChecks(claim));
      case NO_HEARTBEAT -> mayLackHeartbeat.test(claim);
      case STALE -> false;
    };
  }

  /** Why the stored health of the PVC cannot be acted on. */
  Optional<Decision> objectionToHealth(Claim claim) {
    Freshness freshness = freshness(claim);
    if (freshness == Freshness.STALE) {
      return Optional.of(
          Decisions.soon(
              Reason.STALE,
              "The health is stale. If this lasts, check the health monitor of %s and the Leases with the label %s"
                  .formatted(claims.driverOf(claim), Heartbeat.LABEL)));
    }
    if (freshness == Freshness.FRESH || mayLackHeartbeat.test(claim)) {
      return Optional.empty();
    }
    return Optional.of(
        Decisions.soon(
            Reason.NO_HEARTBEAT,
            """
            No trusted heartbeat covers the health: %s. If the driver's monitor has none, as \
            upstream's sidecar, set trustWithoutHeartbeat on the watcher, or \
            ReplacementPolicy.allowingMissingHeartbeat\
            """
                .formatted(whyNoHeartbeatIsTrusted())));
  }

  private String whyNoHeartbeatIsTrusted() {
    if (isListForbidden) {
      return "RBAC does not allow listing the Leases";
    }
    if (trustedNamespaces.isEmpty()) {
      return "trustHeartbeatsIn names no namespace";
    }
    return "there is none for it in " + String.join(", ", new TreeSet<>(trustedNamespaces));
  }

  /**
   * Whether a monitor whose heartbeat covers the PVC has found a working volume since this time.
   */
  boolean hasFoundWorkingVolumeSince(Claim claim, Instant time) {
    return vouchingFor(claim).stream()
        .anyMatch(each -> each.lease().contact().last().isAfter(time));
  }

  /**
   * When the monitor of the PVC's driver last found a working volume after it had found none. If no
   * such gap is known, the result is before any real time. A gap cannot have ended after the Lease
   * that records it was written, so a later time is capped at the Lease's renewal time.
   */
  Instant contactRestored(Claim claim) {
    return ofDriver(claim).stream()
        .map(each -> Comparators.min(each.lease().contact().gapEnd(), each.renewTime()))
        .max(Comparator.naturalOrder())
        .orElse(BackendContact.UNKNOWN_TIME);
  }

  /**
   * The latest period in which a monitor could not check the volume of this PVC. A PVC that is
   * stale because it is new, has just changed or is not selected has none.
   *
   * @param assumedStart the start to use if the PVC is stale and a heartbeat does not say since
   *     when
   */
  Optional<Period> stalePeriod(Claim claim, Instant assumedStart) {
    boolean isStale = isStale(claim);
    return ofDriver(claim).stream()
        .flatMap(each -> gapAccordingTo(each, claim, isStale, assumedStart).stream())
        .max(Comparator.comparing(Period::end).thenComparing(Period::start));
  }

  /** The latest period in which the monitor of one heartbeat could not check the volume. */
  private Optional<Period> gapAccordingTo(
      Heartbeat heartbeat, Claim claim, boolean isStale, Instant assumedStart) {
    Optional<UncheckedVolumes> unchecked = heartbeat.lease().lastPoll().map(LastPoll::unchecked);
    Optional<Period> listedGap =
        unchecked
            .flatMap(volumes -> volumes.gapOf(claim.uid()))
            .map(gap -> new Period(gap.start(), gap.end(), /* hasRecovered= */ !gap.isOpen()));
    boolean isListedAsOpen = listedGap.isPresent() && !listedGap.get().hasRecovered();
    if (isListedAsOpen) {
      // If the PVC is not stale, another monitor checks it now, and the open gap is outdated.
      return isStale ? listedGap : Optional.empty();
    }
    if (!isStale) {
      return listedGap;
    }
    boolean isMonitorDown = heartbeat.isExpired(now) || heartbeat.lease().coversNothing();
    if (isMonitorDown) {
      return Optional.of(Period.openEnded(heartbeat.renewTime()));
    }
    // An incomplete list may lack the open gap of this volume, so one is assumed.
    boolean listsAllOpenGaps = unchecked.isPresent() && unchecked.get().listsAllOpenGaps();
    return listsAllOpenGaps ? listedGap : Optional.of(Period.openEnded(assumedStart));
  }

  /**
   * Objects unless a running monitor has confirmed the failure since {@code due}. The failure may
   * have ended before then: stored health is as old as the last poll, and the heartbeat of a killed
   * monitor stays valid for up to a minute.
   *
   * @param earlierRenewals the renewal times of the heartbeats when an earlier decision waited;
   *     empty if none has
   */
  Optional<Decision> objectionUnlessConfirmed(
      Claim claim, Instant due, PollStarts pollStarts, Optional<Set<Instant>> earlierRenewals) {
    List<Heartbeat> vouching = vouchingFor(claim);
    Predicate<Heartbeat> hasPolledSinceDue =
        each -> !pollStarts.lastPollStart(each.lease()).isBefore(due);
    Predicate<Heartbeat> hasPolledOrCannotShowIt =
        each -> hasPolledSinceDue.test(each) || !showsPolls(each.lease(), claim);
    // If a Lease can show polls, wait for one that began after the due time.
    if (!holdsInEachNamespace(vouching, hasPolledOrCannotShowIt)) {
      return Optional.of(AWAITS_POLL);
    }
    // From here on, a poll can be missing only because a Lease cannot show polls. Waiting would not
    // help, so such a Lease is treated like a missing heartbeat.
    if (!mayLackHeartbeat.test(claim) && !holdsInEachNamespace(vouching, hasPolledSinceDue)) {
      return Optional.of(WITHOUT_POLL_TIME);
    }
    if (!holdsInEachNamespace(vouching, each -> wasRenewedSinceLastWait(each, earlierRenewals))) {
      return Optional.of(AWAITS_RENEWAL);
    }
    return Optional.empty();
  }

  /**
   * Whether the heartbeat was renewed after an earlier decision waited, which proves that its
   * monitor is running. False if no decision has waited yet, so the first one always waits.
   */
  private static boolean wasRenewedSinceLastWait(
      Heartbeat heartbeat, Optional<Set<Instant>> earlierRenewals) {
    return earlierRenewals.isPresent() && !earlierRenewals.get().contains(heartbeat.renewTime());
  }

  /**
   * Whether the Lease can show when the PVC's volume was polled. A current monitor publishes each
   * poll. An older one publishes only the polls that find a working volume, so it needs such a
   * volume besides the failed one. The oldest monitors publish no polls.
   */
  private boolean showsPolls(HeartbeatLease lease, Claim claim) {
    if (lease.lastPoll().isPresent()) {
      return true;
    }
    return lease.contact().isKnown() && coversHealthyPeer(lease, claim);
  }

  /** Whether the monitor of this Lease polls another volume of the driver that is healthy. */
  private boolean coversHealthyPeer(HeartbeatLease lease, Claim claim) {
    return claims.peersOf(claim).stream()
        .anyMatch(other -> other.health().isHealthy() && lease.covers(other));
  }

  /**
   * Whether each namespace of these heartbeats has one that passes the test. A forged heartbeat in
   * another namespace therefore cannot stand in for the real one.
   */
  private static boolean holdsInEachNamespace(
      List<Heartbeat> heartbeats, Predicate<Heartbeat> test) {
    Set<String> namespaces =
        heartbeats.stream().filter(test).map(Heartbeat::namespace).collect(toSet());
    return heartbeats.stream().map(Heartbeat::namespace).allMatch(namespaces::contains);
  }
}

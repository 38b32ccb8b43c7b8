package io.github.csihealth.operator;

import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementPolicy.Waiver;
import io.github.csihealth.operator.internal.safety.Decisions;
import io.github.csihealth.operator.internal.safety.Period;
import io.github.csihealth.operator.internal.view.ObservedClaims;
import io.github.csihealth.operator.internal.view.ViewOptions;
import io.github.csihealth.reconcile.internal.heartbeat.BackendContact;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatLease;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatVerdict;
import io.github.csihealth.reconcile.internal.heartbeat.LastPoll;
import io.github.csihealth.reconcile.internal.objects.Usability;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/** What a set of heartbeats proves about the PVCs of a view. */
final class HeartbeatEvidence {
  private static final String VSPHERE_DRIVER = "csi.vsphere.vmware.com";

  /**
   * What a kind of decision demands of the heartbeats.
   *
   * @param statuses the statuses that count as a failure
   * @param isWaived whether the health of any driver may lack a heartbeat
   * @param waivers the options that let health lack a heartbeat, for messages
   */
  private record Demand(Set<VolumeHealthStatusType> statuses, boolean isWaived, String waivers) {}

  /**
   * The heartbeats in the trusted namespaces. If no namespace is trusted, these are all heartbeats,
   * and {@link HeartbeatVerdict#of} lets them make a PVC stale, but never fresh.
   */
  private final List<HeartbeatLease> heartbeats;

  private final Set<String> trustedNamespaces;
  private final ObservedClaims claims;
  private final boolean isListForbidden;
  private final ViewOptions options;
  private final Demand demand;
  private final Instant now;

  private HeartbeatEvidence(
      Collection<HeartbeatLease> heartbeats,
      boolean isListForbidden,
      Demand demand,
      ViewOptions options,
      ObservedClaims claims,
      Instant now) {
    trustedNamespaces = options.trustedNamespaces();
    this.heartbeats =
        heartbeats.stream().filter(each -> !each.isIgnored(trustedNamespaces)).toList();
    this.isListForbidden = isListForbidden;
    this.demand = demand;
    this.options = options;
    this.claims = claims;
    this.now = now;
  }

  /** Returns the evidence of the heartbeats in a snapshot, for a replacement. */
  static HeartbeatEvidence forReplacement(
      ClusterSnapshot snapshot,
      ReplacementPolicy policy,
      ViewOptions options,
      ObservedClaims claims,
      Instant now) {
    List<HeartbeatLease> listed =
        snapshot.list(Resource.HEARTBEATS).orElse(List.of()).stream()
            .flatMap(lease -> HeartbeatLease.fromTree(lease).stream())
            .toList();
    var demand =
        new Demand(
            policy.statuses(),
            policy.waives(Waiver.HEARTBEAT),
            "trustWithoutHeartbeat on the watcher, or ReplacementPolicy.allowingMissingHeartbeat");
    return new HeartbeatEvidence(
        listed, snapshot.isForbidden(Resource.HEARTBEATS), demand, options, claims, now);
  }

  /** Returns the evidence of watched heartbeats, for an action on an unusable volume. */
  static HeartbeatEvidence forAction(
      Collection<HeartbeatLease> watched, ViewOptions options, ObservedClaims claims, Instant now) {
    var demand =
        new Demand(
            Usability.UNUSABLE, /* isWaived= */ false, "trustWithoutHeartbeat on the watcher");
    return new HeartbeatEvidence(
        watched, /* isListForbidden= */ false, demand, options, claims, now);
  }

  /** The options that let health lack a heartbeat, for a message. */
  String waivers() {
    return demand.waivers();
  }

  /** When each heartbeat was last renewed. */
  Set<Instant> renewals() {
    return heartbeats.stream().map(HeartbeatLease::renewTime).collect(toSet());
  }

  private HeartbeatVerdict freshness(Claim claim) {
    return claims
        .volumeOrSubstitute(claim)
        .map(volume -> HeartbeatVerdict.of(claim, volume, heartbeats, trustedNamespaces, now))
        .orElse(HeartbeatVerdict.STALE);
  }

  boolean isStale(Claim claim) {
    return freshness(claim) == HeartbeatVerdict.STALE;
  }

  /** Whether the policy or the view accepts the health of this PVC without a trusted heartbeat. */
  boolean mayLackHeartbeat(Claim claim) {
    return demand.isWaived() || options.mayLackHeartbeat(claims.driverOf(claim));
  }

  private List<HeartbeatLease> ofDriver(Claim claim) {
    String driver = claims.driverOf(claim);
    return heartbeats.stream().filter(each -> each.driver().equals(driver)).toList();
  }

  /** The heartbeats that say that the stored health of this PVC is current. */
  List<HeartbeatLease> vouchingFor(Claim claim) {
    return ofDriver(claim).stream().filter(each -> each.vouchesFor(claim, now)).toList();
  }

  /**
   * Objects if the PVC was seen without its failure less than {@code minAge} ago, because a slow
   * clock of the writer makes a new failure look old. A monitor whose heartbeat shows its polls is
   * exempt: {@link FailureConfirmation} compares the times of that monitor only with each other.
   */
  Optional<Decision> objectionToWatchedAge(Claim claim, Duration minAge) {
    if (vouchingFor(claim).stream().anyMatch(each -> each.lastPoll().isPresent())) {
      return Optional.empty();
    }
    return claims
        .lastSeenWithout(claim, demand.statuses())
        .flatMap(time -> Decisions.objectionToAge(Duration.between(time, now), minAge));
  }

  /**
   * Whether the PVC stores the result of all checks of its volume, as far as the policy requires.
   */
  boolean isFullyChecked(Claim claim) {
    return switch (freshness(claim)) {
      case FRESH -> vouchingFor(claim).stream().anyMatch(each -> each.coversAllChecks(claim));
      case NO_HEARTBEAT -> mayLackHeartbeat(claim);
      case STALE -> false;
    };
  }

  /** Why the stored health of the PVC cannot be acted on. */
  Optional<Decision> objectionToHealth(Claim claim) {
    HeartbeatVerdict freshness = freshness(claim);
    if (freshness == HeartbeatVerdict.STALE) {
      return Optional.of(
          Decisions.soon(
              Reason.STALE,
              "The health is stale. If this lasts, check the health monitor of %s and the Leases with the label %s"
                  .formatted(claims.driverOf(claim), HeartbeatLease.LABEL)));
    }
    if (freshness == HeartbeatVerdict.FRESH) {
      return objectionToNodeReports(claim);
    }
    if (claim.place() == HealthPlace.ANNOTATION) {
      return Optional.of(
          Decisions.soon(
              Reason.NO_HEARTBEAT,
              "The health is in an annotation, which anyone who may edit the PVC can forge, so it counts only with a trusted heartbeat: "
                  + whyNoHeartbeatIsTrusted()));
    }
    if (mayLackHeartbeat(claim)) {
      return objectionToVsphereAnnotation(claim);
    }
    return Optional.of(
        Decisions.soon(
            Reason.NO_HEARTBEAT,
            """
            No trusted heartbeat covers the health: %s. If the driver's monitor has none, as \
            upstream's sidecar, set %s\
            """
                .formatted(whyNoHeartbeatIsTrusted(), demand.waivers())));
  }

  /**
   * Objects if the failure of a fresh PVC is only in the annotations of csi-addons. The heartbeat
   * covers what its own monitor has found, and says nothing about those.
   */
  private Optional<Decision> objectionToNodeReports(Claim claim) {
    boolean hasMonitorFoundFailure = demand.statuses().stream().anyMatch(claim.health()::has);
    if (hasMonitorFoundFailure || mayLackHeartbeat(claim)) {
      return Optional.empty();
    }
    return Optional.of(
        Decisions.soon(
            Reason.NO_HEARTBEAT,
            """
            Only the annotations of csi-addons report the failure, and no heartbeat covers them. \
            If you trust everyone who may edit the PVC, set %s\
            """
                .formatted(demand.waivers())));
  }

  /** Objects if the health is in vSphere's annotation, but vSphere cannot have written it. */
  private Optional<Decision> objectionToVsphereAnnotation(Claim claim) {
    if (claim.place() == HealthPlace.VSPHERE && !claims.driverOf(claim).equals(VSPHERE_DRIVER)) {
      return Optional.of(
          Decisions.of(
              Reason.UNPROVEN,
              "The health is in vSphere's annotation, but the volume's driver is not %s. Remove the annotation"
                  .formatted(VSPHERE_DRIVER)));
    }
    return Optional.empty();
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
   * Whether a monitor whose trusted heartbeat covers the PVC has found a working volume since this
   * time.
   */
  boolean hasFoundWorkingVolumeSince(Claim claim, Instant time) {
    return !trustedNamespaces.isEmpty()
        && vouchingFor(claim).stream().anyMatch(each -> each.contact().last().isAfter(time));
  }

  /**
   * When the monitor of the PVC's driver last found a working volume after it had found none. If no
   * such gap is known, the result is before any real time. A gap cannot have ended after the Lease
   * that records it was written, so a later time is capped at the Lease's renewal time.
   */
  Instant contactRestored(Claim claim) {
    return ofDriver(claim).stream()
        .map(each -> Comparators.min(each.contact().gapEnd(), each.renewTime()))
        .max(Comparator.naturalOrder())
        .orElse(BackendContact.UNKNOWN_TIME);
  }

  /**
   * The latest period in which a monitor could not check the volume of this PVC. A PVC that is
   * stale because it is new, has just changed or is not selected has none. If no namespace is
   * trusted, each heartbeat has its own period, so that a forged one cannot hide that of the real
   * monitor.
   *
   * @param assumedStart the start to use if the PVC is stale and a heartbeat does not say since
   *     when
   */
  List<Period> stalePeriods(Claim claim, Instant assumedStart) {
    boolean isStale = isStale(claim);
    Stream<Period> gaps =
        ofDriver(claim).stream()
            .map(each -> isStale ? gapWhileStale(each, claim, assumedStart) : endedGap(each, claim))
            .flatMap(Optional::stream);
    if (trustedNamespaces.isEmpty()) {
      return gaps.toList();
    }
    return gaps.max(Comparator.comparing(Period::end).thenComparing(Period::start)).stream()
        .toList();
  }

  /**
   * The gap that the heartbeat lists for a PVC that is not stale, if that gap has ended. An open
   * gap is outdated, because another monitor checks the volume now.
   */
  private static Optional<Period> endedGap(HeartbeatLease heartbeat, Claim claim) {
    return listedGap(heartbeat, claim).filter(Period::hasRecovered);
  }

  /** The latest gap in the checks of a stale PVC, according to one heartbeat. */
  private Optional<Period> gapWhileStale(
      HeartbeatLease heartbeat, Claim claim, Instant assumedStart) {
    Optional<Period> listed = listedGap(heartbeat, claim);
    boolean isListedAsOpen = listed.isPresent() && !listed.get().hasRecovered();
    if (isListedAsOpen) {
      return listed;
    }
    boolean isMonitorDown = heartbeat.isExpired(now) || heartbeat.coversNothing();
    if (isMonitorDown) {
      return Optional.of(Period.openEnded(heartbeat.renewTime()));
    }
    if (mayOmitOpenGaps(heartbeat)) {
      return Optional.of(Period.openEnded(assumedStart));
    }
    return listed; // The gap has ended, or there is none.
  }

  /** The period in which the heartbeat says that polls failed to check the PVC's volume. */
  private static Optional<Period> listedGap(HeartbeatLease heartbeat, Claim claim) {
    return heartbeat
        .lastPoll()
        .flatMap(poll -> poll.unchecked().gapOf(claim.uid()))
        .map(gap -> new Period(gap.start(), gap.end(), /* hasRecovered= */ !gap.isOpen()));
  }

  /** Whether the heartbeat has no list of unchecked volumes, or one that is full. */
  private static boolean mayOmitOpenGaps(HeartbeatLease heartbeat) {
    Optional<LastPoll> poll = heartbeat.lastPoll();
    return poll.isEmpty() || !poll.get().unchecked().listsAllOpenGaps();
  }
}

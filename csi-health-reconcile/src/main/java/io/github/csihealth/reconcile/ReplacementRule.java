package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CSI_NODES;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.DISRUPTION_BUDGETS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.STATEFUL_SETS;
import static io.github.csihealth.reconcile.internal.safety.Decisions.unless;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Suppliers;
import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy.Waiver;
import io.github.csihealth.reconcile.internal.safety.Copies;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.DisruptionBudgets;
import io.github.csihealth.reconcile.internal.safety.FailureDomains;
import io.github.csihealth.reconcile.internal.safety.ObservedFailures;
import io.github.csihealth.reconcile.internal.safety.OutageRule;
import io.github.csihealth.reconcile.internal.safety.Workload;
import io.github.csihealth.reconcile.internal.safety.WorkloadPod;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Whether the volume of one PVC may be given up. Each piece of evidence must be there; the first
 * that is not is the reason.
 */
final class ReplacementRule {
  /** More unhealthy PVCs in a namespace are not those of one pod, so pods need not be listed. */
  private static final int MAX_VOLUMES_OF_A_POD = 64;

  private final Claim claim;
  private final ReplacementPolicy policy;
  private final ObservedClaims claims;
  private final ObservedFailures failures;
  private final ClusterSnapshot snapshot;
  private final HeartbeatEvidence heartbeats;
  private final Duration settleTime;
  private final Instant now;
  private final Decision age;
  private final Set<VolumeHealthStatusType> symptoms;
  private final List<WorkloadPod> pods;
  private final Supplier<Workload> workload = Suppliers.memoize(this::findWorkload);
  private final Supplier<Copies> copies = Suppliers.memoize(this::findCopies);

  ReplacementRule(
      Claim claim,
      ReplacementPolicy policy,
      ObservedClaims claims,
      ObservedFailures failures,
      ClusterSnapshot snapshot,
      HeartbeatEvidence heartbeats,
      Duration settleTime,
      Instant now) {
    this.claim = claim;
    this.policy = policy;
    this.claims = claims;
    this.failures = failures;
    this.snapshot = snapshot;
    this.heartbeats = heartbeats;
    this.settleTime = settleTime;
    this.now = now;
    age = failures.checkAge(claim, policy.statuses, policy.minAge, now);
    symptoms = OutageRule.symptoms(policy.statuses);
    pods = WorkloadPod.allOf(snapshot.list(PODS).orElse(List.of()));
  }

  /** The first objection. If there is none, the {@link #lastCheck} decides. */
  Optional<Decision> objection(PollStarts pollStarts, Optional<Set<Instant>> earlierRenewals) {
    return unless(age.isSafe(), age)
        .or(this::obviousOutage)
        .or(this::unbound)
        .or(() -> unread(HEARTBEATS))
        .or(() -> heartbeats.objectionToHealth(claim))
        .or(this::recentlyRestoredContact)
        .or(() -> unread(PODS))
        .or(this::outage)
        .or(() -> unread(STATEFUL_SETS, DISRUPTION_BUDGETS))
        .or(() -> workload.get().objection())
        .or(() -> workload.get().otherReplicas().isEmpty() ? Optional.empty() : unread(CSI_NODES))
        .or(() -> DisruptionBudgets.objection(users(), list(DISRUPTION_BUDGETS)))
        .or(this::unreadyReplica)
        .or(() -> policy.copies.isPresent() ? Optional.empty() : copies.get().objectionByAge())
        .or(
            () ->
                heartbeats.objectionToAge(
                    claim, failedSince().plus(policy.minAge), pollStarts, earlierRenewals))
        .or(() -> unread(CLAIMS))
        .or(this::outdatedView);
  }

  /** Asks the policy which replicas have the data. It no longer reads the view when it runs. */
  Supplier<Decision> lastCheck() {
    Copies found = copies.get();
    Decision safe = Decisions.of(Reason.SAFE, age.message() + ", and all other checks passed");
    return () -> policy.copies.flatMap(found::objectionGiven).orElse(safe);
  }

  private Instant failedSince() {
    return failures.failedSince(claim, policy.statuses, now).orElseThrow();
  }

  private Optional<Decision> unbound() {
    return unless(
        claims.volumeOf(claim).isPresent(),
        Decisions.soon(
            Reason.INCOMPLETE_VIEW, "Waiting for the PVC to be bound to a known PersistentVolume"));
  }

  private Optional<Decision> unread(Resource... resources) {
    return Stream.of(resources)
        .filter(resource -> snapshot.list(resource).isEmpty())
        .filter(resource -> !(snapshot.isForbidden(resource) && mayBeForbidden(resource)))
        .findFirst()
        .map(resource -> Decisions.soon(Reason.INCOMPLETE_VIEW, whyUnread(resource)));
  }

  private boolean mayBeForbidden(Resource resource) {
    return resource == HEARTBEATS || (resource == CSI_NODES && policy.waives(Waiver.CSI_NODES));
  }

  private String whyUnread(Resource resource) {
    if (!snapshot.isForbidden(resource)) {
      return "The list of %s is missing".formatted(resource);
    }
    String option =
        resource == CSI_NODES ? ", or set ReplacementPolicy.allowingForbiddenCsiNodes" : "";
    return "RBAC does not allow listing the %s. Allow it%s".formatted(resource, option);
  }

  private List<JsonNode> list(Resource resource) {
    return snapshot.list(resource).orElse(List.of());
  }

  /** An outage that no list can explain away, and that therefore costs no request. */
  private Optional<Decision> obviousOutage() {
    var context =
        new OutageRule.Context(
            new FailureDomains(claims::nodeOf, List.of()), any -> Optional.empty());
    return failures.outage(claim, policy.statuses, context, now).filter(any -> !mayShareItsPod());
  }

  private boolean mayShareItsPod() {
    long failed =
        claims.all().stream()
            .filter(any -> any.namespace().equals(claim.namespace()) && !claims.isTerminating(any))
            .filter(any -> failures.has(any, symptoms, now))
            .limit(MAX_VOLUMES_OF_A_POD + 1)
            .count();
    return failed > 1 && failed <= MAX_VOLUMES_OF_A_POD;
  }

  private Optional<Decision> recentlyRestoredContact() {
    return Decisions.settling(
            "An outage may have ended while the monitor found no working volume",
            heartbeats.contactRestored(claim).plus(settleTime),
            now)
        .filter(any -> !claims.peersOf(claim).isEmpty() || claims.hasHiddenPeers(claim));
  }

  private Optional<Decision> outage() {
    var domains = new FailureDomains(claims::nodeOf, pods);
    Instant start = failedSince();
    var context = new OutageRule.Context(domains, peer -> heartbeats.stalePeriod(peer, start));
    return missingWitness(domains).or(() -> failures.outage(claim, policy.statuses, context, now));
  }

  /** Only a volume that works shows that the backend does. */
  private Optional<Decision> missingWitness(FailureDomains domains) {
    List<Claim> peers = claims.peersOf(claim);
    String ownDomain = domains.of(claim);
    if (peers.stream()
        .anyMatch(peer -> !failures.has(peer, symptoms, now) && heartbeats.isFullyChecked(peer))) {
      return Optional.empty();
    }
    if (peers.stream().map(domains::of).allMatch(ownDomain::equals)) {
      return missingHiddenWitness();
    }
    if (peers.stream().anyMatch(heartbeats::isFullyChecked)) {
      return Optional.of(OutageRule.OUTAGE);
    }
    return Optional.of(
        Decisions.soon(
            Reason.STALE,
            "The health of all other volumes of the driver is stale, so this may be a backend outage. Waiting for the monitor to find one that works"));
  }

  /** Only the monitor knows whether a volume outside of the watched namespaces works. */
  private Optional<Decision> missingHiddenWitness() {
    return unless(
        !claims.hasHiddenPeers(claim)
            || heartbeats.hasFoundWorkingVolumeSince(claim, failedSince().plus(policy.minAge)),
        Decisions.soon(
            Reason.OUTAGE,
            "The other volumes of the driver are in namespaces that are not watched, and no heartbeat shows that one works, so this may be a backend outage. Waiting until one does. If the monitor has no heartbeat, watch those namespaces too"));
  }

  private Workload findWorkload() {
    Instant unhealthySince = failures.unhealthySince(claim);
    // A time from before the PVC existed does not show whether a pod came before the failure.
    boolean isBackdated = unhealthySince.isBefore(claims.created(claim));
    return Workload.of(
        new Workload.FailedClaim(
            claim.name(), claims.owner(claim), isBackdated ? Instant.MAX : unhealthySince),
        pods,
        list(STATEFUL_SETS),
        policy.replicaOwners);
  }

  private List<WorkloadPod> users() {
    return WorkloadPod.usersOf(claim.name(), pods);
  }

  private Optional<Decision> unreadyReplica() {
    return workload.get().otherReplicas().stream()
        .filter(Predicate.not(WorkloadPod::isReady))
        .findFirst()
        .map(
            pod ->
                Decisions.of(
                    Reason.REPLICA_UNAVAILABLE,
                    "Replica %s is not Ready. Waiting until it is, or a new pod has taken its place"
                        .formatted(pod.name())));
  }

  private Copies findCopies() {
    Instant trouble =
        users().stream()
            .map(pod -> pod.troubleSince(claim.name()))
            .reduce(failures.unhealthySince(claim), Comparators::min);
    return new Copies(
        workload.get().otherReplicas().stream().map(each -> replica(each.pod(), trouble)).toList(),
        policy.waives(Waiver.OTHER_COPY));
  }

  private Copies.Replica replica(Pod pod, Instant trouble) {
    List<Claim> copies = claims.of(pod, workload.get().volumes());
    boolean isOlder = copies.stream().noneMatch(copy -> claims.created(copy).isAfter(trouble));
    return new Copies.Replica(pod, fault(pod, copies), isOlder);
  }

  /** Why the storage of a replica is not known to work. Only its copies need a monitor. */
  private Optional<String> fault(Pod pod, List<Claim> copies) {
    for (Claim each : claims.of(pod)) {
      if (claims.isTerminating(each)) {
        return Optional.of("PVC " + each.name() + " is Terminating");
      }
      if (copies.contains(each) ? !heartbeats.isFullyChecked(each) : heartbeats.isStale(each)) {
        return Optional.of("no heartbeat vouches for PVC " + each.name());
      }
    }
    return claims.storageOf(pod, csiNode(pod)).findings().stream()
        .filter(finding -> symptoms.contains(finding.severity()))
        .findFirst()
        .map(finding -> "volume %s is %s".formatted(finding.volume(), finding.severity().value()));
  }

  private @Nullable CsiNode csiNode(Pod pod) {
    return list(CSI_NODES).stream()
        .filter(node -> node.at("/metadata/name").asText().equals(pod.nodeName()))
        .findFirst()
        .map(node -> CsiNode.parse(node.toString()))
        .orElse(null);
  }

  /** A watch that has stalled can hide an outage, or a recovery. */
  private Optional<Decision> outdatedView() {
    return unless(
        claims.areAsNewAs(list(CLAIMS)),
        Decisions.soon(
            Reason.INCOMPLETE_VIEW,
            "Waiting for the watch of PVCs to catch up with the API server"));
  }
}

package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.CSI_NODES;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.DISRUPTION_BUDGETS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.reconcile.ClusterSnapshot.Resource.STATEFUL_SETS;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementPolicy.Waiver;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.DisruptionBudgets;
import io.github.csihealth.reconcile.internal.safety.Workload;
import io.github.csihealth.reconcile.internal.safety.WorkloadPod;
import java.time.Duration;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Whether the volume of one PVC may be given up. Each piece of evidence must be there; the first
 * that is not is the reason.
 *
 * @param loneFailure what the history of all PVCs says
 * @param earlierRenewals those of the heartbeats when an earlier decision waited for one; empty if
 *     none has
 */
record ReplacementRule(
    Claim claim,
    ReplacementPolicy policy,
    Decision loneFailure,
    Instant failedSince,
    ObservedClaims claims,
    ClusterSnapshot snapshot,
    Set<String> trustedNamespaces,
    Duration settleTime,
    Optional<Set<Instant>> earlierRenewals,
    Instant now) {

  static final Decision AWAITS_RENEWAL =
      Decisions.soon(
          Reason.STALE, "Waiting for the next heartbeat, which shows that the monitor still runs");

  Decision decide() {
    return Stream.<Supplier<Optional<Decision>>>of(
            () -> objection(loneFailure),
            this::unbound,
            () -> unread(HEARTBEATS),
            this::staleHealth,
            this::uncheckedDriver,
            () -> unread(PODS, STATEFUL_SETS, DISRUPTION_BUDGETS),
            this::workload,
            this::unrenewedHeartbeat,
            () -> unread(CLAIMS),
            this::outdatedView)
        .flatMap(check -> check.get().stream())
        .findFirst()
        .orElse(Decisions.of(Reason.SAFE, loneFailure.message() + ", and all other checks passed"));
  }

  private static Optional<Decision> objection(Decision decision) {
    return Optional.of(decision).filter(made -> !made.isSafe());
  }

  private static Optional<Decision> unless(boolean isProven, Decision otherwise) {
    return isProven ? Optional.empty() : Optional.of(otherwise);
  }

  private Optional<Decision> unbound() {
    return unless(
        claims.volumeOf(claim).isPresent(),
        Decisions.soon(Reason.INCOMPLETE_VIEW, "The PVC is not bound to a known PersistentVolume"));
  }

  private Optional<Decision> unread(Resource... resources) {
    return Stream.of(resources)
        .filter(resource -> snapshot.list(resource).isEmpty())
        .filter(resource -> !(snapshot.isForbidden(resource) && mayBeForbidden(resource)))
        .findFirst()
        .map(
            resource ->
                Decisions.soon(
                    Reason.INCOMPLETE_VIEW,
                    (snapshot.isForbidden(resource)
                            ? "RBAC does not allow listing the %s"
                            : "The list of %s is missing")
                        .formatted(resource)));
  }

  private boolean mayBeForbidden(Resource resource) {
    return resource == HEARTBEATS || (resource == CSI_NODES && policy.waives(Waiver.CSI_NODES));
  }

  private List<JsonNode> list(Resource resource) {
    return snapshot.list(resource).orElse(List.of());
  }

  List<Heartbeat> heartbeats() {
    return list(HEARTBEATS).stream().flatMap(lease -> Heartbeat.fromTree(lease).stream()).toList();
  }

  private Freshness freshness(Claim any, List<Heartbeat> heartbeats, Set<String> trusted) {
    return claims
        .volumeOf(any)
        .map(volume -> Freshness.of(any, volume, heartbeats, trusted, now))
        .orElse(Freshness.STALE);
  }

  private Predicate<Claim> isVouchedFor() {
    List<Heartbeat> heartbeats = heartbeats();
    return any -> {
      Freshness freshness = freshness(any, heartbeats, trustedNamespaces);
      return freshness == Freshness.FRESH
          || (freshness == Freshness.NO_HEARTBEAT && policy.waives(Waiver.HEARTBEAT));
    };
  }

  private String driver(Claim any) {
    return claims.volumeOf(any).map(PersistentVolume::driver).orElse("");
  }

  private Optional<Decision> staleHealth() {
    if (freshness(claim, heartbeats(), trustedNamespaces) == Freshness.STALE) {
      return Optional.of(
          Decisions.soon(
              Reason.STALE,
              "The health is stale. If this lasts, check the health monitor of %s and the Leases with the label %s"
                  .formatted(driver(claim), Heartbeat.LABEL)));
    }
    String cause =
        snapshot.isForbidden(HEARTBEATS)
            ? "RBAC does not allow listing the Leases"
            : trustedNamespaces.isEmpty()
                ? "no namespace is trusted for them"
                : "there is none for it in " + String.join(", ", new TreeSet<>(trustedNamespaces));
    return unless(
        isVouchedFor().test(claim),
        Decisions.soon(Reason.NO_HEARTBEAT, "No trusted heartbeat covers the health: " + cause));
  }

  /** In an outage, the calls for the other volumes may fail, and then their PVCs show nothing. */
  private Optional<Decision> uncheckedDriver() {
    String driver = driver(claim);
    List<Claim> others =
        claims.all().stream()
            .filter(other -> !other.uid().equals(claim.uid()) && driver(other).equals(driver))
            .filter(other -> other.isBound() && !claims.isTerminating(other))
            .toList();
    if (others.isEmpty()) {
      return Optional.empty();
    }
    return unless(
            others.stream().anyMatch(isVouchedFor()),
            Decisions.soon(
                Reason.STALE,
                "The health of all other volumes of the driver is stale, so this may be a backend outage"))
        .or(
            () ->
                Decisions.settling(
                    "An outage may have ended while the monitor found no working volume",
                    contactRestored(driver).plus(settleTime),
                    now));
  }

  private Instant contactRestored(String driver) {
    return heartbeats().stream()
        .filter(each -> each.driver().equals(driver))
        .filter(each -> trustedNamespaces.isEmpty() || trustedNamespaces.contains(each.namespace()))
        .map(each -> Comparators.min(each.contactRestored(), each.renewTime()))
        .max(Comparator.naturalOrder())
        .orElse(Instant.EPOCH);
  }

  private Optional<Decision> workload() {
    List<WorkloadPod> pods = WorkloadPod.allOf(list(PODS));
    var workload =
        Workload.of(
            claim.name(), claims.owner(claim), pods, list(STATEFUL_SETS), policy.replicaOwners);
    var budgets = new DisruptionBudgets(claim.name(), pods, list(DISRUPTION_BUDGETS));
    List<WorkloadPod> others = workload.otherReplicas();
    return workload
        .objection()
        .or(
            () ->
                others.isEmpty()
                    ? unless(
                        policy.waives(Waiver.OTHER_COPY),
                        Decisions.of(Reason.ONLY_COPY, "No other replica has a copy of the data"))
                    : unread(CSI_NODES))
        .or(
            () ->
                budgets
                    .outdated()
                    .map(name -> "PodDisruptionBudget " + name + " has no current status")
                    .map(message -> Decisions.soon(Reason.DISRUPTION_BUDGET, message)))
        .or(() -> objection(new Disruption(replicas(others), budgets.all()).check()))
        .or(() -> others.isEmpty() ? Optional.empty() : noOtherCopy(others, workload.volumes()));
  }

  private List<Disruption.Replica> replicas(List<WorkloadPod> pods) {
    return pods.stream()
        .map(
            each ->
                new Disruption.Replica(each.pod().name(), each.isReady(), claims.of(each.pod())))
        .toList();
  }

  /** The volumes are those of each replica that have its copy of the data. */
  private Optional<Decision> noOtherCopy(List<WorkloadPod> replicas, Set<String> volumes) {
    List<Pod> working =
        replicas.stream()
            .map(WorkloadPod::pod)
            .filter(pod -> fault(pod, volumes).isEmpty())
            .toList();
    if (working.isEmpty()) {
      Pod first = replicas.get(0).pod();
      return Optional.of(
          Decisions.of(
              Reason.REPLICA_UNAVAILABLE,
              "No other replica has a working volume; in pod %s, %s"
                  .formatted(first.name(), fault(first, volumes).orElseThrow())));
    }
    return unless(
        policy.waives(Waiver.OTHER_COPY)
            || working.stream()
                .anyMatch(
                    pod ->
                        claims.of(pod, volumes).stream()
                            .noneMatch(copy -> claims.created(copy).isAfter(failedSince))),
        Decisions.of(
            Reason.ONLY_COPY,
            "The working replicas got their PVCs after this one had failed, so they may lack its data"));
  }

  /** Why the storage of a replica is not known to work. Its other volumes need no monitor. */
  private Optional<String> fault(Pod pod, Set<String> volumes) {
    List<Claim> copies = claims.of(pod, volumes);
    for (Claim each : claims.of(pod)) {
      Freshness freshness = freshness(each, heartbeats(), trustedNamespaces);
      if (claims.isTerminating(each)) {
        return Optional.of("PVC " + each.name() + " is Terminating");
      } else if (copies.contains(each)
          ? !isVouchedFor().test(each)
          : freshness == Freshness.STALE) {
        return Optional.of("no heartbeat vouches for PVC " + each.name());
      }
    }
    return claims.storageOf(pod, csiNode(pod)).findings().stream()
        .filter(
            finding ->
                finding.severity() != VolumeHealthStatusType.DEGRADED
                    || policy.statuses.contains(finding.severity()))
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

  /** A killed monitor vouches for up to a minute. This holds for untrusted heartbeats too. */
  private Optional<Decision> unrenewedHeartbeat() {
    List<Heartbeat> all = heartbeats();
    List<Heartbeat> renewed =
        all.stream()
            .filter(
                each ->
                    earlierRenewals.filter(times -> !times.contains(each.renewTime())).isPresent())
            .toList();
    return unless(
        all.stream()
            .map(each -> Set.of(each.namespace()))
            .filter(namespace -> freshness(claim, all, namespace) == Freshness.FRESH)
            .allMatch(namespace -> freshness(claim, renewed, namespace) == Freshness.FRESH),
        AWAITS_RENEWAL);
  }

  /** A watch that has stalled can hide an outage, or a recovery. */
  private Optional<Decision> outdatedView() {
    return unless(
        claims.areAsNewAs(list(CLAIMS)),
        Decisions.soon(
            Reason.INCOMPLETE_VIEW, "The watch of PVCs has not caught up with the API server"));
  }
}

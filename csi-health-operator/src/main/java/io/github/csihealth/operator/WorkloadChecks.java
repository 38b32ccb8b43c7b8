package io.github.csihealth.operator;

import static io.github.csihealth.operator.ClusterSnapshot.Resource.CSI_NODES;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.DISRUPTION_BUDGETS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.STATEFUL_SETS;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementPolicy.Waiver;
import io.github.csihealth.operator.internal.safety.Copies;
import io.github.csihealth.operator.internal.safety.Decisions;
import io.github.csihealth.operator.internal.safety.DisruptionBudgets;
import io.github.csihealth.operator.internal.safety.Workload;
import io.github.csihealth.operator.internal.safety.WorkloadPod;
import io.github.csihealth.operator.internal.view.ObservedClaims;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.time.Instant;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The checks of the {@code ReplacementRule} that a PVC's workload is running, and can do without
 * the replica that uses the PVC. A <em>copy</em> is another replica that has the PVC's data. A
 * <em>symptom</em> is a status that counts as a failure of another volume.
 */
final class WorkloadChecks {
  private final ReplacementInputs inputs;
  private final List<WorkloadPod> pods;
  private final Workload workload;

  /** Finds the workload of the PVC among these pods. */
  WorkloadChecks(ReplacementInputs inputs, List<WorkloadPod> pods) {
    this.inputs = inputs;
    this.pods = pods;
    Claim claim = inputs.claim();
    ObservedClaims claims = inputs.claims();
    workload =
        Workload.find(
            new Workload.FailedClaim(
                claim.name(), claims.owner(claim), plausibleFailureStart(inputs)),
            pods,
            inputs.list(STATEFUL_SETS),
            claims.inNamespace(claim.namespace()).stream().map(Claim::name).toList(),
            inputs.policy().replicaOwners());
  }

  /**
   * When the PVC became unhealthy; empty if that time is before the PVC was created, as when the
   * monitor's clock is behind. Such a time would make every pod look like one that was started
   * after the failure, to rescue the data.
   */
  private static Optional<Instant> plausibleFailureStart(ReplacementInputs inputs) {
    Instant created = inputs.claims().created(inputs.claim());
    return inputs
        .failures()
        .unhealthySince(inputs.claim())
        .filter(start -> !start.isBefore(created));
  }

  /** Objects if the workload is unknown, stopped or incomplete. */
  Optional<Decision> objectionUnlessRunning() {
    return workload.objection();
  }

  boolean hasOtherReplicas() {
    return !workload.otherReplicas().isEmpty();
  }

  /** Objects unless the running workload can do without this replica. */
  Optional<Decision> objectionToLosingReplica() {
    Optional<Decision> unavailable =
        DisruptionBudgets.objection(users(), inputs.list(DISRUPTION_BUDGETS))
            .or(this::objectionToUnreadyReplica);
    if (unavailable.isPresent()) {
      return unavailable;
    }
    if (inputs.policy().copyTest().isPresent()) {
      // ReplacementRule.lastCheck calls the user's test to find the replicas with the data.
      return Optional.empty();
    }
    // Without such a test, a replica counts as a copy if its PVCs are older than the trouble.
    return findCopies().objectionByClaimAge();
  }

  /** The pods that use the failed PVC. */
  private List<WorkloadPod> users() {
    return WorkloadPod.usersOf(inputs.claim().name(), pods);
  }

  private Optional<Decision> objectionToUnreadyReplica() {
    return workload.otherReplicas().stream()
        .filter(Predicate.not(WorkloadPod::isReady))
        .findFirst()
        .map(pod ->
            Decisions.of(
                Reason.REPLICA_UNAVAILABLE,
                "Replica %s is not Ready. Waiting until it is, or a new pod has taken its place"
                    .formatted(pod.name())));
  }

  /** Returns the other replicas of the running workload, and the state of their storage. */
  Copies findCopies() {
    Instant troubleSince = firstSignOfTrouble();
    return new Copies(
        workload.otherReplicas().stream().map(each -> replica(each.pod(), troubleSince)).toList(),
        inputs.policy().waives(Waiver.OTHER_COPY));
  }

  /** When the PVC first reported a fault, or a pod that uses it first showed trouble. */
  private Instant firstSignOfTrouble() {
    Claim claim = inputs.claim();
    // Unlike in plausibleFailureStart, a time that is too early is safe here: it only makes fewer
    // replicas count as copies.
    Stream<Instant> ofClaim = inputs.failures().unhealthySince(claim).stream();
    Stream<Instant> ofPods = users().stream().map(pod -> pod.troubleSince(claim.name()));
    // A running workload has a pod that uses the PVC, so there is at least one time.
    return Stream.concat(ofClaim, ofPods).min(Comparator.naturalOrder()).orElseThrow();
  }

  private Copies.Replica replica(Pod pod, Instant troubleSince) {
    ObservedClaims claims = inputs.claims();
    List<Claim> dataClaims = claims.usedBy(pod, workload.volumes());
    boolean isOlderThanTrouble =
        dataClaims.stream().noneMatch(each -> claims.created(each).isAfter(troubleSince));
    return new Copies.Replica(pod, storageFault(pod, dataClaims), isOlderThanTrouble);
  }

  /**
   * Returns why the storage of a replica is not known to work; empty if it is.
   *
   * @param dataClaims the replica's PVCs that hold its copy of the failed volume's data
   */
  private Optional<String> storageFault(Pod pod, List<Claim> dataClaims) {
    ObservedClaims claims = inputs.claims();
    for (Claim each : claims.usedBy(pod)) {
      if (claims.isTerminating(each)) {
        return Optional.of("PVC " + each.name() + " is Terminating");
      }
      if (lacksHeartbeat(each, dataClaims)) {
        return Optional.of("no current heartbeat covers PVC " + each.name());
      }
      if (each.mayHaveCopiedHealth() && !each.health().isHealthy()) {
        return Optional.of("PVC " + each.name() + " has conditions that may have come with a copy");
      }
    }
    Set<VolumeHealthStatusType> symptoms = inputs.symptoms();
    // A PVC that was not observed is an UNKNOWN finding here, and UNKNOWN is always a symptom.
    return claims.storageOf(pod, csiNode(pod)).findings().stream()
        .filter(finding -> symptoms.contains(finding.severity()))
        .findFirst()
        .map(finding -> "volume %s is %s".formatted(finding.volume(), finding.severity().value()));
  }

  /**
   * Whether the heartbeats fail to vouch for a replica's PVC. A PVC with the data must store the
   * current result of all checks of its volume. Any other PVC may be unmonitored, but not stale.
   */
  private boolean lacksHeartbeat(Claim replicaClaim, List<Claim> dataClaims) {
    if (dataClaims.contains(replicaClaim)) {
      return !inputs.heartbeats().isFullyChecked(replicaClaim);
    }
    return inputs.heartbeats().isStale(replicaClaim);
  }

  private @Nullable CsiNode csiNode(Pod pod) {
    return inputs.list(CSI_NODES).stream()
        .filter(node -> ObjectFields.name(node).equals(pod.nodeName()))
        .findFirst()
        .map(CsiNode::fromTree)
        .orElse(null);
  }
}

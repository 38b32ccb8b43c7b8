package io.github.csihealth.operator;

import static io.github.csihealth.operator.ClusterSnapshot.Resource.CLAIMS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.CSI_NODES;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.DISRUPTION_BUDGETS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.HEARTBEATS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.PODS;
import static io.github.csihealth.operator.ClusterSnapshot.Resource.STATEFUL_SETS;

import com.google.common.base.Suppliers;
import io.github.csihealth.model.Pod;
import io.github.csihealth.operator.ClusterSnapshot.Resource;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementPolicy.Waiver;
import io.github.csihealth.operator.internal.safety.Copies;
import io.github.csihealth.operator.internal.safety.Decisions;
import io.github.csihealth.operator.internal.safety.WorkloadPod;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Decides whether the volume of one PVC may be replaced. The checks run in stages, and the first
 * that objects gives the reason. A stage may need a list of objects, such as the pods, in the
 * {@link ClusterSnapshot}. If the snapshot lacks that list, and the earlier stages have passed, the
 * {@link Objection} names the list. The caller then fetches it, and creates a new rule. The
 * <em>view</em> is the {@link ClusterView}, which has the PVCs and PVs that were watched.
 *
 * <p>This class and those with its checks are not in an internal package, because they read
 * package-private members of public types.
 */
final class ReplacementRule {
  /** The ordinary wait for a watch that is only a moment behind. */
  private static final Decision AWAITS_WATCH =
      Decisions.soon(
              Reason.INCOMPLETE_VIEW,
              "Waiting for the watch of PVCs to catch up with the API server")
          .withNeedsAttention(false);

  /**
   * A group of checks.
   *
   * @param check runs the checks, and returns the first objection
   * @param requiredLists the lists that the snapshot must have before the checks run, in addition
   *     to those of earlier stages
   */
  private record Stage(Supplier<Optional<Decision>> check, List<Resource> requiredLists) {}

  /**
   * Why the decision is not safe.
   *
   * @param neededList the list to read next, if its absence is the only reason so far
   */
  record Objection(Decision decision, Optional<Resource> neededList) {}

  private final ReplacementInputs inputs;
  private final FailureConfirmation confirmation;

  /** Empty if the snapshot lacks the list of pods. No stage that uses them runs in that case. */
  private final List<WorkloadPod> pods;

  private final OutageChecks outage;

  // Computed on first use, when the snapshot has the pods and StatefulSets. The type is Guava's
  // Supplier, because in the Android flavor of Guava it cannot be assigned to the JDK's.
  private final com.google.common.base.Supplier<WorkloadChecks> workload;

  ReplacementRule(ReplacementInputs inputs, FailureConfirmation confirmation) {
    this.inputs = inputs;
    this.confirmation = confirmation;
    pods = WorkloadPod.allOf(inputs.list(PODS));
    outage = new OutageChecks(inputs);
    workload = Suppliers.memoize(() -> new WorkloadChecks(inputs, pods));
  }

  /** Returns the first objection. If there is none, the {@link #lastCheck} decides. */
  Optional<Objection> firstObjection() {
    List<Stage> stages =
        List.of(
            new Stage(this::checkAgeAndObviousOutage, List.of()),
            new Stage(this::checkHeartbeatAndRecentOutage, List.of(HEARTBEATS)),
            new Stage(() -> outage.objectionAcrossPodsAndNodes(pods), List.of(PODS)),
            // Only checkReplicas reads DISRUPTION_BUDGETS. Because this stage already requires
            // that list, its absence is reported before any objection to the workload.
            new Stage(this::checkWorkload, List.of(STATEFUL_SETS, DISRUPTION_BUDGETS)),
            new Stage(this::checkReplicas, List.of(CSI_NODES)),
            new Stage(this::checkConfirmation, List.of()),
            new Stage(this::checkCurrentView, List.of(CLAIMS)));
    for (Stage stage : stages) {
      for (Resource list : stage.requiredLists()) {
        if (isMissing(list)) {
          return Optional.of(objectionToMissing(list));
        }
      }
      Optional<Decision> objection = stage.check().get();
      if (objection.isPresent()) {
        return Optional.of(new Objection(objection.get(), Optional.empty()));
      }
    }
    return Optional.empty();
  }

  /**
   * Objects unless the view alone shows a failure that is old enough, and not part of an outage.
   */
  private Optional<Decision> checkAgeAndObviousOutage() {
    return inputs
        .objectionToAge()
        .or(outage::objectionToObviousOutage)
        .or(this::objectionIfUnbound);
  }

  private Optional<Decision> checkHeartbeatAndRecentOutage() {
    return inputs
        .heartbeats()
        .objectionToHealth(inputs.claim())
        .or(outage::objectionToRecentOutage);
  }

  private Optional<Decision> checkWorkload() {
    return workload.get().objectionUnlessRunning();
  }

  private Optional<Decision> checkReplicas() {
    return workload.get().objectionToLosingReplica();
  }

  private Optional<Decision> checkConfirmation() {
    HeartbeatEvidence heartbeats = inputs.heartbeats();
    return confirmation
        .objection(inputs.claim(), inputs.minAgeReachedAt(), heartbeats)
        .or(() -> heartbeats.objectionToWatchedAge(inputs.claim(), inputs.policy().minAge()));
  }

  /**
   * Objects unless the watch of PVCs is up to date. A stalled watch can hide an outage or a
   * recovery.
   */
  private Optional<Decision> checkCurrentView() {
    boolean hasWatchCaughtUpWithList =
        inputs.claims().areAsNewAs(inputs.list(CLAIMS), inputs.failures()::wasDeleted);
    if (hasWatchCaughtUpWithList) {
      return Optional.empty();
    }
    return Optional.of(AWAITS_WATCH);
  }

  /**
   * Returns the final check, for use if there is no {@link #firstObjection}. If the user has passed
   * a test to {@link ReplacementPolicy#withCopies}, the check calls that test to find the replicas
   * with the data. The check does not read the view, so it can run without the view's lock.
   */
  Supplier<Decision> lastCheck() {
    ReplacementPolicy policy = inputs.policy();
    String message =
        "The failure has lasted at least %ss, and all other checks passed"
            .formatted(policy.minAge().toSeconds());
    Decision safe = Decisions.of(Reason.SAFE, message);
    Optional<Predicate<Pod>> copyTest = policy.copyTest();
    if (copyTest.isEmpty()) {
      return () -> safe; // checkReplicas has already judged the replicas by the age of their PVCs.
    }
    Copies otherCopies = workload.get().findCopies();
    return () -> otherCopies.objectionGiven(copyTest.get()).orElse(safe);
  }

  private Optional<Decision> objectionIfUnbound() {
    if (inputs.claims().volumeOf(inputs.claim()).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(
        Decisions.soon(
            Reason.INCOMPLETE_VIEW, "Waiting for the PVC to be bound to a known PersistentVolume"));
  }

  /** Whether the decision needs this list, and the snapshot lacks it. */
  private boolean isMissing(Resource resource) {
    if (resource == CSI_NODES && !workload.get().hasOtherReplicas()) {
      return false; // CSINodes are needed only for the storage of other replicas.
    }
    ClusterSnapshot snapshot = inputs.snapshot();
    boolean wasFetched = snapshot.list(resource).isPresent();
    boolean canDoWithout = snapshot.isForbidden(resource) && canProceedIfForbidden(resource);
    return !wasFetched && !canDoWithout;
  }

  /**
   * Whether the checks go on with an empty list if RBAC forbids this one. Heartbeats need no waiver
   * here, because {@link HeartbeatEvidence#objectionToHealth} decides whether a PVC may lack one.
   */
  private boolean canProceedIfForbidden(Resource resource) {
    return resource == HEARTBEATS
        || (resource == CSI_NODES && inputs.policy().waives(Waiver.CSI_NODES));
  }

  private Objection objectionToMissing(Resource resource) {
    if (!inputs.snapshot().isForbidden(resource)) {
      String message = "The list of %s is missing".formatted(resource);
      return new Objection(Decisions.soon(Reason.INCOMPLETE_VIEW, message), Optional.of(resource));
    }
    String option =
        resource == CSI_NODES ? ", or set ReplacementPolicy.allowingForbiddenCsiNodes" : "";
    String message = "RBAC does not allow listing the %s. Allow it%s".formatted(resource, option);
    return new Objection(Decisions.soon(Reason.INCOMPLETE_VIEW, message), Optional.empty());
  }
}

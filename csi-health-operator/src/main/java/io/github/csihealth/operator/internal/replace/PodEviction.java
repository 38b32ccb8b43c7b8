package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.replace.Steps.SHORT_PAUSE;
import static io.github.csihealth.operator.internal.replace.Steps.blocked;
import static io.github.csihealth.operator.internal.replace.Steps.pause;
import static io.github.csihealth.operator.internal.replace.Steps.stalled;
import static io.github.csihealth.operator.internal.replace.Steps.step;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.operator.internal.objects.ClaimFields;
import io.github.csihealth.operator.internal.replace.ClusterRequests.Failure;
import io.github.csihealth.operator.internal.safety.DataLossWarnings;
import io.github.csihealth.operator.internal.safety.Decisions;
import io.github.csihealth.operator.internal.safety.Workload;
import io.github.csihealth.operator.internal.safety.WorkloadPod;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/** Evicts the pods that keep a Terminating PVC from being deleted, and waits until it is gone. */
record PodEviction(StepContext context, JsonNode claim, OldVolume volume) {

  /**
   * The number of evictions allowed in addition to one per pod, for pods that were scheduled while
   * the PVC was being deleted.
   */
  private static final int SPARE_EVICTIONS = 2;

  ReplacementStep takeStep() {
    boolean wasRetainReverted = !volume.isRetained() && volume.canBeRetained();
    if (wasRetainReverted) {
      return retainAgain();
    }
    ClaimPods pods = context.listPods();
    var others = new OtherClaims(context.api(), pods);
    Optional<Decision> objection =
        volume.objectionUnlessRetained().or(others::objectionToEvictions);
    if (objection.isPresent()) {
      return blocked(objection.get(), volume);
    }
    if (pods.toEvict().isEmpty()) {
      return awaitRelease(pods);
    }
    Optional<ReplacementStep> wait =
        new RetainHold(context, claim, volume)
            .pauseIfTooRecent()
            .or(() -> awaitOtherVolumes(others))
            .or(() -> awaitReadyReplica(pods));
    if (wait.isPresent()) {
      return wait.get();
    }
    // Read the PVC again after listing the pods, so that no pod that uses the new PVC is evicted.
    if (!volume.belongsTo(context.readClaim())) {
      return pause("The PVC is gone", Duration.ZERO, volume);
    }
    return evictNext(pods.toEvict());
  }

  private ReplacementStep retainAgain() {
    String message =
        "The reclaim policy of PV %s was changed back, and is set to Retain again. Stop whatever does that, or the volume is destroyed when its pod ends"
            .formatted(volume.name());
    return context.take(
        Steps.retainedAgain(message, volume), () -> context.api().update(volume.retained()));
  }

  /**
   * Delays the first eviction for the pod's other failed volumes, so that one eviction releases
   * them all. The wait ends at the {@link Deadline}.
   */
  private Optional<ReplacementStep> awaitOtherVolumes(OtherClaims others) {
    boolean hasEvicted = volume.evictionsLeft().isPresent();
    if (hasEvicted || new Deadline(context, volume).hasPassed()) {
      return Optional.empty();
    }
    return others
        .toBeReplacedWith(claim)
        .map("Waiting for the replacement of PVC %s, which has failed in the same pod"::formatted)
        .map(message -> pause(message, SHORT_PAUSE, volume));
  }

  /**
   * Delays the eviction of the last Ready replica. The decision required all other replicas to be
   * Ready, but they may have failed since. A workload with a single replica does not wait.
   */
  private Optional<ReplacementStep> awaitReadyReplica(ClaimPods pods) {
    Supplier<List<JsonNode>> statefulSets =
        () -> new OptionalReads().ifAllowed(context.api()::statefulSets).orElse(List.of());
    for (WorkloadPod pod : pods.toEvict()) {
      if (Workload.isLastReadyReplica(pod, pods.claim(), pods.all(), statefulSets)) {
        String message =
            "Pod %s is the last Ready replica. Waiting for another replica to be Ready before it is evicted"
                .formatted(pod.name());
        return Optional.of(pause(message, SHORT_PAUSE, volume));
      }
    }
    return Optional.empty();
  }

  private ReplacementStep evictNext(List<WorkloadPod> pods) {
    int evictionsLeft = volume.evictionsLeft().orElse(pods.size() + SPARE_EVICTIONS);
    if (evictionsLeft <= 0) {
      return stalled(
          "New pods keep the PVC in use, probably because their template sets nodeName. Stop the workload until the PVC is gone. "
              + DataLossWarnings.SCALING_DOWN,
          volume);
    }
    WorkloadPod pod = pods.get(0);
    String message = "Evicting pod %s, which uses the PVC".formatted(pod.name());
    try {
      return context.take(
          step(Kind.EVICTING_POD, message, volume), () -> evict(pod, evictionsLeft));
    } catch (Failure e) {
      return blocked(
          rejectionOrRethrow(
              "The eviction of pod %s was rejected, and is retried".formatted(pod.name()), e),
          volume);
    }
  }

  private void evict(WorkloadPod pod, int evictionsLeft) {
    context.api().evict(pod);
    try {
      context.api().update(volume.evicted(evictionsLeft - 1, context.now()));
    } catch (Failure e) {
      // Ignore a failure to count the eviction. Usually the update conflicts because the PV has
      // just been released. At worst, one more eviction is allowed.
    }
  }

  /** Waits for the Terminating pods, and then the finalizers, to release the PVC. */
  private ReplacementStep awaitRelease(ClaimPods pods) {
    for (WorkloadPod pod : pods.holders()) {
      if (pod.isOverdue(context.now())) {
        String message =
            """
            Pod %s does not terminate, and is never force-deleted. If node %s is lost, make sure \
            that it is off, and delete its Node or taint it with \
            node.kubernetes.io/out-of-service. That deletes its pods and their ephemeral volumes\
            """
                .formatted(pod.name(), pod.pod().nodeName());
        return blocked(Decisions.of(Reason.REPLICA_UNAVAILABLE, message), volume);
      }
    }
    String message =
        pods.holders().isEmpty()
            ? "Waiting for the finalizers of the PVC to be removed: "
                + String.join(", ", ClaimFields.finalizers(claim))
            : "Waiting for pod " + pods.holders().get(0).name() + " to terminate";
    return pause(message, SHORT_PAUSE, volume);
  }

  /**
   * Checks, before the PVC is deleted, that its pods can be evicted. A dry run of each eviction
   * covers PodDisruptionBudgets, RBAC and webhooks. Then the pods' other PVCs are checked.
   */
  Optional<Decision> objectionToEvictions(ClaimPods pods) {
    for (WorkloadPod pod : pods.toEvict()) {
      try {
        context.api().dryRunEviction(pod);
      } catch (Failure e) {
        return Optional.of(
            rejectionOrRethrow(
                "A safety check failed: the API server would reject the eviction of pod "
                    + pod.name(),
                e));
      }
    }
    return new OtherClaims(context.api(), pods).objectionToEvictions();
  }

  /**
   * Returns the objection for a rejected eviction. Rethrows a failure that does not show a
   * rejection: an outage, or a pod that has changed or is gone.
   */
  private static Decision rejectionOrRethrow(String what, Failure failure) {
    if (failure.isOutage() || failure.isObjectChangedOrGone()) {
      throw failure;
    }
    return Decisions.of(Reason.DISRUPTION_BUDGET, "%s (%s)".formatted(what, failure.getMessage()));
  }
}

package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.replace.Steps.blocked;
import static io.github.csihealth.reconcile.internal.replace.Steps.pause;
import static io.github.csihealth.reconcile.internal.replace.Steps.stalled;
import static io.github.csihealth.reconcile.internal.replace.Steps.step;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementStep;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import io.github.csihealth.reconcile.internal.objects.ClaimFields;
import io.github.csihealth.reconcile.internal.replace.ClusterRequests.Failure;
import io.github.csihealth.reconcile.internal.safety.DataLossWarnings;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.WorkloadPod;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/** Evicts the pods that keep a Terminating PVC from being deleted, and waits until it is gone. */
record PodEviction(StepContext context, JsonNode claim, OldVolume volume) {

  /**
   * The number of evictions allowed in addition to one per pod, for pods that were scheduled while
   * the PVC was being deleted.
   */
  private static final int SPARE_EVICTIONS = 2;

  ReplacementStep takeStep() {
    if (!volume.isKept() && !volume.isTerminating()) {
      return retainAgain();
    }
    ClaimPods pods = context.pods();
    var others = new OtherClaims(context.api(), pods);
    Optional<Decision> objection = volume.objectionUnlessKept().or(others::objectionToEvictions);
    if (objection.isPresent()) {
      return blocked(objection.get(), volume);
    }
    if (pods.toEvict().isEmpty()) {
      return awaitRelease(pods);
    }
    Optional<ReplacementStep> wait =
        new RetainHold(context, claim, volume).remaining().or(() -> awaitOtherVolumes(others));
    if (wait.isPresent()) {
      return wait.get();
    }
    // If the old PVC is still there, no pod in the list can have had a new one.
    if (!volume.belongsTo(context.claim())) {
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
    if (volume.evictionsLeft().isPresent() || new Deadline(context, volume).remaining().isZero()) {
      return Optional.empty();
    }
    return others
        .toBeReplacedWith(claim)
        .map("Waiting for the replacement of PVC %s, which has failed in the same pod"::formatted)
        .map(message -> pause(message, Duration.ofSeconds(2), volume));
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
          rejection("The eviction of pod %s was rejected, and is retried".formatted(pod.name()), e),
          volume);
    }
  }

  private void evict(WorkloadPod pod, int evictionsLeft) {
    context.api().evict(pod);
    try {
      context.api().update(volume.evicted(evictionsLeft - 1, context.now()));
    } catch (Failure e) {
      // Usually the PV has just been released. At worst, this eviction is not counted.
    }
  }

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
    return pause(message, Duration.ofSeconds(2), volume);
  }

  /** Tries the evictions in a dry run, which includes PodDisruptionBudgets, RBAC and webhooks. */
  Optional<Decision> objectionToEvictions(ClaimPods pods) {
    for (WorkloadPod pod : pods.toEvict()) {
      try {
        context.api().dryRunEviction(pod);
      } catch (Failure e) {
        return Optional.of(
            rejection(
                "A safety check failed: the API server would reject the eviction of pod "
                    + pod.name(),
                e));
      }
    }
    return new OtherClaims(context.api(), pods).objectionToEvictions();
  }

  private static Decision rejection(String what, Failure failure) {
    if (failure.isOutage || failure.isConflict()) {
      throw failure;
    }
    return Decisions.of(Reason.DISRUPTION_BUDGET, "%s (%s)".formatted(what, failure.getMessage()));
  }
}

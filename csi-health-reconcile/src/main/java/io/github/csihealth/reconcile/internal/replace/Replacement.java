package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.objects.ObjectFields.isTerminating;
import static io.github.csihealth.reconcile.internal.replace.Steps.blocked;
import static io.github.csihealth.reconcile.internal.replace.Steps.declined;
import static io.github.csihealth.reconcile.internal.replace.Steps.pause;
import static io.github.csihealth.reconcile.internal.replace.Steps.step;
import static io.github.csihealth.reconcile.internal.replace.Steps.waiting;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementStep;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import io.github.csihealth.reconcile.internal.replace.ClusterRequests.Failure;
import io.github.csihealth.reconcile.internal.replace.OldVolume.Stage;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.WorkloadPod;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Takes the next step in the replacement of one PVC's volume. It remembers nothing: the step
 * follows from the PVC and from the {@link OldVolume}, as the API server has them now. The PVC is
 * always read before the PV, so that a deletion is never seen without the record that announced it.
 */
public record Replacement(
    String claimName,
    Supplier<Decision> decider,
    Options options,
    ClusterRequests api,
    Instant now) {

  /** See the methods of the same meaning in {@code ReplacementEngine}. */
  public record Options(
      boolean recreatesClaims, boolean isOneAtATime, Predicate<ReplacementStep> approval) {}

  /** Waiting is likely to end these, so a replacement that has begun is not abandoned for them. */
  private static final Set<Reason> MOMENTARY =
      Set.of(
          Reason.INCOMPLETE_VIEW,
          Reason.STALE,
          Reason.NO_HEARTBEAT,
          Reason.SETTLING,
          Reason.NO_CLAIM);

  private static final Decision PVC_CHANGED =
      Decisions.waitFor(
          Duration.ofSeconds(1),
          Reason.INCOMPLETE_VIEW,
          "The PVC has changed, and is checked again");

  /** The names are those of the PVs that may have a record about this PVC. */
  public ReplacementStep takeStep(Set<String> oldVolumes) {
    try {
      return oldVolumes.isEmpty() ? beginIfSafe(decider.get()) : resume(oldVolumes);
    } catch (Failure e) {
      return Steps.failed(e);
    }
  }

  private ReplacementStep resume(Set<String> names) {
    JsonNode claim = api.claim(claimName);
    List<OldVolume> volumes =
        names.stream()
            .map(api::volume)
            .filter(
                volume ->
                    volume.namespace().equals(api.namespace())
                        && volume.claimName().equals(claimName))
            .toList();
    for (OldVolume volume : volumes) {
      if (volume.isInProgress()) {
        return proceed(claim, volume);
      }
    }
    for (OldVolume volume : volumes) {
      if (volume.stage() == Stage.AWAITING_READY) {
        return awaitReadyPod(claim, volume);
      }
    }
    return beginIfSafe(decider.get());
  }

  private ReplacementStep beginIfSafe(Decision decision) {
    if (!decision.isSafe()) {
      return waiting(decision);
    }
    JsonNode claim = api.claim(claimName);
    String volumeName = claim.at("/spec/volumeName").asText();
    if (volumeName.isEmpty() || isTerminating(claim)) {
      return waiting(
          Decisions.soon(Reason.NO_CLAIM, "The PVC is missing, unbound or being deleted"));
    }
    OldVolume volume = api.volume(volumeName);
    if (volume.isInProgress()) {
      return proceed(claim, volume);
    }
    if (!volume.isBound() || !volume.belongsTo(claim) || !isAbout(decision, claim)) {
      return waiting(PVC_CHANGED);
    }
    return begin(claim, volume);
  }

  private ReplacementStep begin(JsonNode claim, OldVolume volume) {
    ClaimPods pods = pods();
    OldVolume begun = volume.begun(claim, options.isOneAtATime ? "" : pods.workload(), now);
    Optional<Decision> objection =
        unlessKept(begun)
            .or(() -> turn(begun, pods).objectionToBegin())
            .or(() -> objectionToEvictions(pods));
    if (objection.isPresent()) {
      return waiting(objection.get(), volume);
    }
    String message = announcement(volume, Claim.fromTree(claim));
    return take(step(Kind.RETAINING_VOLUME, message, volume), () -> api.update(begun));
  }

  private static String announcement(OldVolume volume, Claim claim) {
    String fault;
    if (!claim.health().conditions().isEmpty()) {
      fault = "%s, stored as %s".formatted(claim.health().conditions(), claim.place());
    } else if (!claim.nodeHealth().isEmpty()) {
      fault = "unhealthy on the nodes " + claim.nodeHealth().keySet();
    } else {
      return "Volume %s is replaced, and kept with its data".formatted(volume.name());
    }
    return "Volume %s does not recover: %s. It is replaced, and kept with its data"
        .formatted(volume.name(), fault);
  }

  private ReplacementStep proceed(JsonNode claim, OldVolume volume) {
    if (volume.belongsTo(claim) && !isTerminating(claim)) {
      return deleteIfStillSafe(claim, volume);
    }
    if (volume.stage() == Stage.PENDING) {
      return abandon(Decisions.of(Reason.NO_CLAIM, "Someone else has deleted the PVC"), volume);
    }
    if (volume.belongsTo(claim)) {
      return release(volume);
    }
    if (claim.isMissingNode()) {
      return recreate(volume);
    }
    String message = "The PVC gets a new volume. The old data is on volume " + volume.name();
    ReplacementStep replaced = Steps.replaced(message, claim.at("/metadata/uid").asText(), volume);
    return take(replaced, () -> api.update(volume.awaitingReady()));
  }

  private ReplacementStep deleteIfStillSafe(JsonNode claim, OldVolume volume) {
    Decision decision = decider.get();
    if (MOMENTARY.contains(decision.reason())) {
      return waiting(decision, volume);
    }
    if (!isAbout(decision, claim)) {
      return waiting(PVC_CHANGED, volume);
    }
    if (!decision.isSafe()) {
      return abandonIfNotDeleted(decision, claim, volume);
    }
    Optional<Decision> notKept = unlessKept(volume);
    if (notKept.isPresent()) {
      return waiting(notKept.get(), volume);
    }
    ClaimPods pods = pods();
    Turn turn = turn(volume, pods);
    Optional<Decision> objection = turn.objectionToDelete().or(() -> objectionToEvictions(pods));
    if (objection.isPresent()) {
      return abandonIfNotDeleted(objection.get(), claim, volume);
    }
    ReplacementStep step =
        step(Kind.DELETING_CLAIM, "The PVC is deleted, to be created again", volume);
    if (!options.approval.test(step)) {
      return declined(step);
    }
    turn.rivals().forEach(rival -> api.update(rival.abandoned()));
    OldVolume deleting = api.update(volume.deleting());
    notKept = unlessKept(deleting);
    if (notKept.isPresent()) {
      withdrawDeletion(deleting, volume.stage());
      return waiting(notKept.get(), volume);
    }
    try {
      api.deleteClaim(claim);
    } catch (Failure e) {
      if (e.isRejection()) {
        withdrawDeletion(deleting, volume.stage());
      }
      throw e;
    }
    return step;
  }

  /** Records that no deletion was made, so that one by someone else is not finished. */
  private void withdrawDeletion(OldVolume deleting, Stage before) {
    if (before == Stage.PENDING) {
      api.update(deleting.pendingAgain());
    }
  }

  /** The objection may be the effect of a deletion by another instance, which must be finished. */
  private ReplacementStep abandonIfNotDeleted(
      Decision objection, JsonNode claim, OldVolume volume) {
    return api.claim(claimName).equals(claim)
        ? abandon(objection, volume)
        : waiting(PVC_CHANGED, volume);
  }

  private ReplacementStep abandon(Decision objection, OldVolume volume) {
    return take(Steps.abandoned(objection, volume), () -> api.update(volume.abandoned()));
  }

  /** Gets the pods out of the way of a PVC that is Terminating. */
  private ReplacementStep release(OldVolume volume) {
    if (!volume.isKept() && !volume.isTerminating()) {
      return retainAgain(volume);
    }
    ClaimPods pods = pods();
    Optional<Decision> objection = unlessKept(volume).or(() -> otherDeletion(pods));
    if (objection.isPresent()) {
      return blocked(objection.get(), volume);
    }
    if (pods.toEvict().isEmpty()) {
      return awaitRelease(pods, volume);
    }
    // If the old PVC is still there, no pod in the list can have had a new one.
    if (!volume.belongsTo(api.claim(claimName))) {
      return pause("The PVC is gone", Duration.ZERO, volume);
    }
    WorkloadPod pod = pods.toEvict().get(0);
    try {
      String message = "Pod %s uses the PVC, and is evicted".formatted(pod.name());
      return take(step(Kind.EVICTING_POD, message, volume), () -> api.evict(pod));
    } catch (Failure e) {
      return blocked(
          rejection("The eviction of pod %s was rejected, and is retried".formatted(pod.name()), e),
          volume);
    }
  }

  private ReplacementStep retainAgain(OldVolume volume) {
    String message =
        "The reclaim policy of PV %s was changed back, and is set to Retain again"
            .formatted(volume.name());
    return take(Steps.retainedAgain(message, volume), () -> api.update(volume.retained()));
  }

  private ReplacementStep awaitRelease(ClaimPods pods, OldVolume volume) {
    for (WorkloadPod pod : pods.holders()) {
      if (pod.isOverdue(now)) {
        String message =
            "Pod %s does not terminate, and is never force-deleted. If node %s is lost, make sure that it is off, and delete its Node or taint it with node.kubernetes.io/out-of-service"
                .formatted(pod.name(), pod.pod().nodeName());
        return blocked(Decisions.of(Reason.REPLICA_UNAVAILABLE, message), volume);
      }
    }
    String message =
        pods.holders().isEmpty()
            ? "Waiting for the finalizers of the PVC to be removed"
            : "Waiting for pod " + pods.holders().get(0).name() + " to terminate";
    return pause(message, Duration.ofSeconds(2), volume);
  }

  private ReplacementStep recreate(OldVolume volume) {
    if (volume.isEphemeral()) {
      String message = "The next pod gets a new volume. The old data is on volume " + volume.name();
      return take(step(Kind.REPLACED, message, volume), () -> api.update(volume.finished()));
    }
    if (!options.recreatesClaims) {
      return pause(
          "Waiting for the PVC's owner to create it again. If none does, use VolumeReplacer.recreatingClaims",
          Duration.ofSeconds(2),
          volume);
    }
    return take(
        step(Kind.CREATING_CLAIM, "The PVC is created again", volume),
        () -> api.createClaim(volume.newClaim()));
  }

  private ReplacementStep awaitReadyPod(JsonNode claim, OldVolume volume) {
    if (claim.isMissingNode() || pods().hasReadyPod(claimName)) {
      String message = "The replacement of volume %s is over".formatted(volume.name());
      return take(step(Kind.FINISHED, message, volume), () -> api.update(volume.finished()));
    }
    Decision decision = decider.get(); // The new volume may have failed too.
    if (Set.of(Reason.NOT_FAILED, Reason.NO_CLAIM).contains(decision.reason())) {
      return pause("Waiting for a Ready pod on the new volume", Duration.ofSeconds(10), volume);
    }
    return beginIfSafe(decision);
  }

  private ClaimPods pods() {
    return new ClaimPods(claimName, api.pods());
  }

  private Turn turn(OldVolume volume, ClaimPods pods) {
    return new Turn(volume, api.unfinished(), pods, options.isOneAtATime, now);
  }

  private static Optional<Decision> unlessKept(OldVolume volume) {
    String message =
        volume.isTerminating()
            ? "PV %s is being deleted, so it cannot be kept. Replace the PVC by hand"
            : "The reclaim policy of PV %s was changed back. Set it to Retain to proceed";
    return Decisions.unless(
        volume.isKept(), Decisions.of(Reason.NOT_REVERSIBLE, message.formatted(volume.name())));
  }

  /** A dry run includes PodDisruptionBudgets, RBAC and admission webhooks. */
  private Optional<Decision> objectionToEvictions(ClaimPods pods) {
    for (WorkloadPod pod : pods.toEvict()) {
      try {
        api.dryRunEviction(pod);
      } catch (Failure e) {
        return Optional.of(
            rejection(
                "A safety check failed: the API server would reject the eviction of pod "
                    + pod.name(),
                e));
      }
    }
    return otherDeletion(pods);
  }

  private static Decision rejection(String what, Failure failure) {
    if (failure.status == 0 || failure.isConflict()) {
      throw failure;
    }
    return Decisions.of(Reason.DISRUPTION_BUDGET, "%s (%s)".formatted(what, failure.getMessage()));
  }

  /** A PVC that was deleted by mistake can be rescued only while its pod runs. */
  private Optional<Decision> otherDeletion(ClaimPods pods) {
    return pods.otherClaims().stream()
        .filter(other -> isTerminating(api.claim(other)))
        .findFirst()
        .map(
            other ->
                Decisions.of(
                    Reason.NOT_REVERSIBLE,
                    "Evicting the pod would finish the deletion of its PVC %s. Set that PV to Retain if you need it, and delete the pod"
                        .formatted(other)));
  }

  /** Whether a decision that names a version of the PVC names this one. */
  private static boolean isAbout(Decision decision, JsonNode claim) {
    return decision.claimVersion().isEmpty()
        || decision.claimVersion().equals(claim.at("/metadata/resourceVersion").asText());
  }

  private ReplacementStep take(ReplacementStep step, Runnable write) {
    if (!options.approval.test(step)) {
      return declined(step);
    }
    write.run();
    return step;
  }
}

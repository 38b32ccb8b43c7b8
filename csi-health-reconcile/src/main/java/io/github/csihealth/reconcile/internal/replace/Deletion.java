package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.replace.Steps.declined;
import static io.github.csihealth.reconcile.internal.replace.Steps.stalled;
import static io.github.csihealth.reconcile.internal.replace.Steps.step;
import static io.github.csihealth.reconcile.internal.replace.Steps.waiting;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.ReplacementStep;
import io.github.csihealth.reconcile.ReplacementStep.Kind;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import io.github.csihealth.reconcile.internal.replace.ClusterRequests.Failure;
import io.github.csihealth.reconcile.internal.replace.OldVolume.Stage;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The first two steps of a replacement: retaining the PV, and deleting the PVC. All checks run
 * before each of them, and until the second, the replacement can be abandoned.
 */
record Deletion(StepContext context, JsonNode claim, OldVolume volume) {

  /** No further replacement of a PVC begins after this many that did not lead to a Ready pod. */
  private static final int MAX_FAILED_REPLACEMENTS = 2;

  /**
   * The objections that usually end by themselves. A replacement that has begun waits for them,
   * instead of being abandoned.
   */
  private static final Set<Reason> MOMENTARY =
      Set.of(
          Reason.INCOMPLETE_VIEW,
          Reason.STALE,
          Reason.NO_HEARTBEAT,
          Reason.SETTLING,
          Reason.NO_CLAIM);

  private static final Decision PVC_CHANGED =
      Decisions.waitFor(
          Decisions.AFTER_A_CONFLICT,
          Reason.INCOMPLETE_VIEW,
          "The PVC has changed, and is checked again");

  ReplacementStep begin(Decision safe) {
    if (!volume.isBound() || !volume.belongsTo(claim) || !isAboutThisVersion(safe)) {
      return waiting(PVC_CHANGED);
    }
    ClaimPods pods = context.pods();
    List<OldVolume> unfinished = context.api().unfinished();
    List<String> neverReady = volumesAwaitingReady(unfinished);
    if (neverReady.size() >= MAX_FAILED_REPLACEMENTS) {
      return stalled(
          "The PVC was replaced %d times without a Ready pod, and has failed again. Repair the cause, such as its node or storage pool. Then remove the annotation %s from the PVs %s"
              .formatted(
                  neverReady.size(), OldVolume.AWAITING_READY, String.join(" and ", neverReady)),
          volume);
    }
    String workload = context.options().isOneAtATime() ? "" : pods.workload();
    OldVolume begun = volume.begun(claim, workload, context.now());
    var checks = PreflightChecks.of(context, claim, volume, pods, new OptionalReads());
    Optional<Decision> objection =
        begun
            .objectionUnlessKept()
            .or(() -> order(begun, unfinished, pods).objectionToBegin())
            .or(() -> obstacle(checks));
    if (objection.isPresent()) {
      return waiting(objection.get(), volume);
    }
    String message = announcement(Claim.fromTree(claim)) + checks.remarks();
    return context.take(Steps.retained(message, volume), () -> context.api().update(begun));
  }

  /** The names of the PVC's earlier PVs after which no pod became Ready. */
  private List<String> volumesAwaitingReady(List<OldVolume> unfinished) {
    return unfinished.stream()
        .filter(other -> other.isAbout(volume.namespace(), volume.claimName()))
        .filter(other -> other.stage() == Stage.AWAITING_READY)
        .map(OldVolume::name)
        .toList();
  }

  private String announcement(Claim failed) {
    String fault;
    if (!failed.health().conditions().isEmpty()) {
      fault = "%s, stored as %s".formatted(failed.health().conditions(), failed.place());
    } else if (!failed.nodeHealth().isEmpty()) {
      fault = "unhealthy on the nodes " + failed.nodeHealth().keySet();
    } else {
      return "Replacing volume %s; its PV and data are retained".formatted(volume.name());
    }
    return "Replacing volume %s; its PV and data are retained. It does not recover: %s"
        .formatted(volume.name(), fault);
  }

  ReplacementStep deleteIfStillSafe() {
    Optional<ReplacementStep> hold = new RetainHold(context, claim, volume).remaining();
    if (hold.isPresent()) {
      return hold.get();
    }
    Decision decision = context.decider().get();
    if (MOMENTARY.contains(decision.reason())) {
      return waiting(decision, volume);
    }
    if (!isAboutThisVersion(decision)) {
      return waiting(PVC_CHANGED, volume);
    }
    if (!decision.isSafe()) {
      return abandonIfNotDeleted(decision);
    }
    Optional<Decision> notKept = volume.objectionUnlessKept();
    if (notKept.isPresent()) {
      return waiting(notKept.get(), volume);
    }
    ClaimPods pods = context.pods();
    ReplacementOrder order = order(volume, context.api().unfinished(), pods);
    var checks = PreflightChecks.of(context, claim, volume, pods, new OptionalReads());
    Optional<Decision> objection = order.objectionToDelete().or(() -> obstacle(checks));
    if (objection.isPresent()) {
      return abandonIfNotDeleted(objection.get());
    }
    return delete(order.conflicting());
  }

  private ReplacementStep delete(List<OldVolume> conflicting) {
    ReplacementStep step =
        step(Kind.DELETING_CLAIM, "Deleting the PVC so that it can be recreated", volume);
    if (!context.options().approval().test(step)) {
      return declined(step);
    }
    ClusterRequests api = context.api();
    if (volume.hasTriedDeletion()) {
      api.dryRunDeletion(claim); // While it is rejected, each real attempt would write the PV.
    }
    conflicting.forEach(other -> api.update(other.abandoned()));
    OldVolume deleting = api.update(volume.deleting(claim, context.now()));
    Optional<Decision> notKept = deleting.objectionUnlessKept();
    if (notKept.isPresent()) {
      withdraw(deleting);
      return waiting(notKept.get(), volume);
    }
    try {
      api.deleteClaim(claim);
    } catch (Failure e) {
      if (e.isRejection()) {
        withdraw(deleting);
      }
      throw e;
    }
    return step;
  }

  /**
   * Records that the PVC was not deleted, so that the replacement does not finish a deletion by
   * another client.
   */
  private void withdraw(OldVolume deleting) {
    if (volume.stage() == Stage.PENDING) {
      context.api().update(deleting.pendingAgain());
    }
  }

  /**
   * Abandons the replacement, unless the PVC has changed since it was read. The objection may be
   * the effect of a deletion by another instance, which must be finished.
   */
  private ReplacementStep abandonIfNotDeleted(Decision objection) {
    if (!context.claim().equals(claim)) {
      return waiting(PVC_CHANGED, volume);
    }
    return context.abandon(objection, volume);
  }

  private ReplacementOrder order(OldVolume own, List<OldVolume> unfinished, ClaimPods pods) {
    return new ReplacementOrder(
        own, unfinished, pods, context.options().isOneAtATime(), context.now());
  }

  /** Why the replacement could not be finished once the PVC is deleted. */
  private Optional<Decision> obstacle(PreflightChecks checks) {
    ClaimPods pods = checks.pods();
    return checks
        .find()
        .or(() -> new OtherClaims(context.api(), pods).objectionToPinning(context, checks.reads()))
        .or(() -> new PodEviction(context, claim, volume).objectionToEvictions(pods));
  }

  /** Whether a decision that names a version of the PVC names this one. */
  private boolean isAboutThisVersion(Decision decision) {
    return decision.claimVersion().isEmpty()
        || decision.claimVersion().equals(ObjectFields.resourceVersion(claim));
  }
}

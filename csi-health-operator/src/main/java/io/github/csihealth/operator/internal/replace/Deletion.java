package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.replace.Steps.stalled;
import static io.github.csihealth.operator.internal.replace.Steps.step;
import static io.github.csihealth.operator.internal.replace.Steps.waiting;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.operator.ReplacementStep;
import io.github.csihealth.operator.ReplacementStep.Kind;
import io.github.csihealth.operator.internal.replace.ClusterRequests.Failure;
import io.github.csihealth.operator.internal.replace.OldVolume.Stage;
import io.github.csihealth.operator.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.objects.ObjectFields;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The first two steps of a replacement: retaining the PV, and deleting the PVC. All checks run
 * before each step. Until the PVC is deleted, the replacement can be abandoned.
 *
 * <p>The <em>record</em> of a replacement is a set of annotations on the old PV.
 */
record Deletion(StepContext context, JsonNode claim, OldVolume volume) {

  /** No further replacement of a PVC begins after this many that did not lead to a Ready pod. */
  private static final int MAX_FAILED_REPLACEMENTS = 2;

  /**
   * The objections that usually end by themselves. A replacement that has begun waits for them,
   * instead of being abandoned.
   */
  private static final Set<Reason> TRANSIENT_REASONS =
      Set.of(
          Reason.INCOMPLETE_VIEW,
          Reason.STALE,
          Reason.NO_HEARTBEAT,
          Reason.SETTLING,
          Reason.NO_CLAIM);

  private static final Decision PVC_CHANGED =
      Decisions.afterConflict("The PVC has changed, and is checked again");

  /**
   * Takes the first step, unless a check objects: sets {@code Retain} on the PV, and stores the
   * record of the replacement there.
   *
   * @param safe the decision that allows the replacement
   */
  ReplacementStep begin(Decision safe) {
    if (!volume.isBound() || !volume.belongsTo(claim) || !isAboutThisVersion(safe)) {
      return waiting(PVC_CHANGED);
    }
    ClaimPods pods = context.listPods();
    List<OldVolume> unfinished = context.api().unfinished();
    List<String> neverReady = volumesAwaitingReady(unfinished);
    if (neverReady.size() >= MAX_FAILED_REPLACEMENTS) {
      return stalled(
          "The PVC was replaced %s times without a Ready pod, and has failed again. Repair the cause, such as its node or storage pool. Then remove the annotation %s from the PVs %s"
              .formatted(
                  neverReady.size(),
                  RecordAnnotation.AWAITING_READY.key(),
                  String.join(" and ", neverReady)),
          volume);
    }
    // A record without a workload takes turns with all other replacements in the namespace.
    Optional<String> workload =
        context.options().isOneAtATime() ? Optional.empty() : pods.workload();
    OldVolume begun = volume.begun(claim, workload, context.now()); // A copy; not stored yet.
    var reads = new OptionalReads();
    var checks = PreflightChecks.prepare(context, claim, volume, pods, reads);
    Optional<Decision> objection =
        volume
            .objectionUnlessRetainable()
            .or(() -> order(begun, unfinished, pods).objectionToBegin())
            .or(() -> obstacle(checks, pods, reads));
    if (objection.isPresent()) {
      return waiting(objection.get(), volume);
    }
    String message =
        announcement(Claim.fromTree(claim)) + checks.harmlessChanges() + reads.skippedChecks();
    return context.take(Steps.retained(message, volume), () -> context.api().update(begun));
  }

  /** The names of the PVC's earlier PVs after which no pod became Ready. */
  private List<String> volumesAwaitingReady(List<OldVolume> unfinished) {
    return unfinished.stream()
        .filter(other -> other.refersTo(volume.namespace(), volume.claimName()))
        .filter(other -> other.stage() == Stage.AWAITING_READY)
        .map(OldVolume::name)
        .toList();
  }

  private String announcement(Claim failed) {
    String action = "Replacing volume %s; its PV and data are retained".formatted(volume.name());
    if (!failed.health().conditions().isEmpty()) {
      return "%s. It does not recover: %s, stored as %s"
          .formatted(action, failed.health().conditions(), failed.place());
    }
    if (!failed.nodeHealth().isEmpty()) {
      return "%s. It does not recover: unhealthy on the nodes %s"
          .formatted(action, failed.nodeHealth().keySet());
    }
    return action;
  }

  /** Takes the second step: repeats all checks, and then deletes the PVC, waits or abandons. */
  ReplacementStep deleteIfStillSafe() {
    Optional<ReplacementStep> hold = new RetainHold(context, claim, volume).pauseIfTooRecent();
    if (hold.isPresent()) {
      return hold.get();
    }
    Decision decision = context.decide();
    if (TRANSIENT_REASONS.contains(decision.reason())) {
      return waiting(decision, volume);
    }
    if (!isAboutThisVersion(decision)) {
      return waiting(PVC_CHANGED, volume);
    }
    if (!decision.isSafe()) {
      return abandonUnlessClaimChanged(decision);
    }
    Optional<Decision> notRetained = volume.objectionUnlessRetained();
    if (notRetained.isPresent()) {
      return waiting(notRetained.get(), volume);
    }
    ClaimPods pods = context.listPods();
    ReplacementOrder order = order(volume, context.api().unfinished(), pods);
    var reads = new OptionalReads();
    var checks = PreflightChecks.prepare(context, claim, volume, pods, reads);
    Optional<Decision> objection =
        order.objectionToDelete().or(() -> obstacle(checks, pods, reads));
    if (objection.isPresent()) {
      return abandonUnlessClaimChanged(objection.get());
    }
    ReplacementStep step =
        step(Kind.DELETING_CLAIM, "Deleting the PVC so that it can be recreated", volume);
    return context.ifApproved(step, () -> delete(step, order.conflicting()));
  }

  /**
   * Records the deletion on the PV, and then deletes the PVC.
   *
   * @param outranked the competing replacements, which all must give way to this one
   * @return {@code step}, or a wait if the stored PV turns out not to be retained
   */
  private ReplacementStep delete(ReplacementStep step, List<OldVolume> outranked) {
    ClusterRequests api = context.api();
    if (volume.hasTriedDeletion()) {
      // The dry run throws while the deletion is still rejected. That saves the updates of the PV
      // that each real attempt makes.
      api.dryRunDeletion(claim);
    }
    abandonOutranked(outranked);
    OldVolume deleting = api.update(volume.deleting(claim, context.now()));
    Optional<Decision> notRetained = deleting.objectionUnlessRetained();
    if (notRetained.isPresent()) {
      withdrawDeletion(deleting);
      return waiting(notRetained.get(), volume);
    }
    try {
      api.deleteClaim(claim);
    } catch (Failure e) {
      if (hadNoEffect(e)) {
        withdrawDeletion(deleting);
      }
      throw e;
    }
    return step;
  }

  /**
   * Whether a failed request has certainly not deleted the PVC. A 4xx with the API server's {@code
   * Status} proves that. After any other 4xx, this method reads the PVC to find out, because a
   * gateway may have replaced the response to a successful deletion.
   */
  private boolean hadNoEffect(Failure failure) {
    if (!failure.isClientError()) {
      return false;
    }
    if (failure.hasStatusObject()) {
      return true;
    }
    JsonNode current = context.readClaim();
    return volume.belongsTo(current) && !ObjectFields.isTerminating(current);
  }

  /**
   * Removes the records of competing replacements. If one of them has advanced since it was listed,
   * its update conflicts and throws, so that this PVC is not deleted.
   */
  private void abandonOutranked(List<OldVolume> outranked) {
    outranked.forEach(other -> context.api().update(other.abandoned()));
  }

  /**
   * Records that the PVC was not deleted. Otherwise the replacement would take a later deletion by
   * another client for its own, and continue. If an earlier step recorded the deletion, that record
   * stays, because the earlier request may still take effect.
   */
  private void withdrawDeletion(OldVolume deleting) {
    boolean wasPendingBeforeThisStep = volume.stage() == Stage.PENDING;
    if (wasPendingBeforeThisStep) {
      context.api().update(deleting.pendingAgain());
    }
  }

  /**
   * Abandons the replacement, unless the PVC has changed since it was read. The objection may be
   * the effect of a deletion by another instance of the replacer, and that replacement must be
   * finished.
   */
  private ReplacementStep abandonUnlessClaimChanged(Decision objection) {
    if (!context.readClaim().equals(claim)) {
      return waiting(PVC_CHANGED, volume);
    }
    return context.abandon(objection, volume);
  }

  private ReplacementOrder order(OldVolume own, List<OldVolume> unfinished, ClaimPods pods) {
    return new ReplacementOrder(
        own, unfinished, pods, context.options().isOneAtATime(), context.now());
  }

  /**
   * Why the replacement could not be finished once the PVC is deleted: a preflight check fails,
   * another PVC would pin the next pod to the broken node, or a pod could not be evicted.
   *
   * @param reads records each missing permission that makes a check be skipped
   */
  private Optional<Decision> obstacle(PreflightChecks checks, ClaimPods pods, OptionalReads reads) {
    return checks
        .objection()
        .or(() -> new OtherClaims(context.api(), pods).objectionToPinning(context, reads))
        .or(() -> new PodEviction(context, claim, volume).objectionToEvictions(pods));
  }

  /** Whether the decision was made for this resourceVersion of the PVC, or names no version. */
  private boolean isAboutThisVersion(Decision decision) {
    return decision.claimVersion().isEmpty()
        || decision.claimVersion().equals(ObjectFields.resourceVersion(claim));
  }
}

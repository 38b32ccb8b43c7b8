package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.replace.Steps.declined;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.ReplacementStep;
import java.time.Instant;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** The inputs of one reconciliation of a PVC. */
public record StepContext(
    String claimName,
    Supplier<Decision> decider,
    Options options,
    ClusterRequests api,
    ViewOfClaim view,
    Instant now) {

  /**
   * The options of a replacement. The corresponding methods of {@code ReplacementEngine} explain
   * them.
   */
  public record Options(
      boolean recreatesClaims, boolean isOneAtATime, Predicate<ReplacementStep> approval) {}

  /** Returns a context for checks of another PVC in the namespace. Do not take a step with it. */
  StepContext about(String otherClaim) {
    return new StepContext(otherClaim, decider, options, api, view, now);
  }

  /** Reads the PVC, and returns a missing node if it does not exist. */
  JsonNode claim() {
    return api.claim(claimName);
  }

  /** Lists the pods of the namespace. */
  ClaimPods pods() {
    return new ClaimPods(claimName, api.pods());
  }

  /** Makes the write of a step, unless the caller declines the step. */
  ReplacementStep take(ReplacementStep step, Runnable write) {
    if (!options.approval.test(step)) {
      return declined(step);
    }
    write.run();
    return step;
  }

  /** Abandons a replacement by removing its record, unless the caller declines that step. */
  ReplacementStep abandon(Decision objection, OldVolume volume) {
    return take(Steps.abandoned(objection, volume), () -> api.update(volume.abandoned()));
  }
}

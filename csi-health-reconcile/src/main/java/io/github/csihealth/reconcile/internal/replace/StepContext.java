package io.github.csihealth.reconcile.internal.replace;

import static io.github.csihealth.reconcile.internal.replace.Steps.declined;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.ReplacementStep;
import java.time.Instant;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** What one reconciliation of a PVC works with. */
public record StepContext(
    String claimName,
    Supplier<Decision> decider,
    Options options,
    ClusterRequests api,
    ViewOfClaim view,
    Instant now) {

  /** See the methods of the same meaning in {@code ReplacementEngine}. */
  public record Options(
      boolean recreatesClaims, boolean isOneAtATime, Predicate<ReplacementStep> approval) {}

  /** For questions about another PVC of the namespace. No step may be taken with it. */
  StepContext about(String otherClaim) {
    return new StepContext(otherClaim, decider, options, api, view, now);
  }

  /** Reads the PVC. It is a missing node if there is none. */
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

  /** Removes the record of a replacement that is not to go on. */
  ReplacementStep abandon(Decision objection, OldVolume volume) {
    return take(Steps.abandoned(objection, volume), () -> api.update(volume.abandoned()));
  }
}

package io.github.csihealth.operator.internal.replace;

import static io.github.csihealth.operator.internal.replace.Steps.declined;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.operator.ReplacementStep;
import java.time.Instant;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The inputs of one reconciliation of a PVC. Each step that writes goes through {@link #take} or
 * {@link #ifApproved}, so that the user can decline it.
 */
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
      boolean recreatesClaims, boolean isOneAtATime, Predicate<ReplacementStep> approval) {
    public static final Options DEFAULT =
        new Options(/* recreatesClaims= */ false, /* isOneAtATime= */ false, step -> true);

    public Options withRecreatedClaims() {
      return new Options(/* recreatesClaims= */ true, isOneAtATime, approval);
    }

    public Options withOneAtATime() {
      return new Options(recreatesClaims, /* isOneAtATime= */ true, approval);
    }

    public Options withApproval(Predicate<ReplacementStep> approval) {
      return new Options(recreatesClaims, isOneAtATime, approval);
    }
  }

  /** Returns a context for checks of another PVC in the namespace. Do not take a step with it. */
  StepContext forClaim(String otherClaim) {
    return new StepContext(otherClaim, decider, options, api, view, now);
  }

  /** Calls the user's decider, which says whether the volume may be replaced now. */
  Decision decide() {
    return decider.get();
  }

  /** Reads the PVC, and returns a missing node if it does not exist. */
  JsonNode readClaim() {
    return api.claim(claimName);
  }

  /** Lists the pods of the namespace. */
  ClaimPods listPods() {
    return new ClaimPods(claimName, api.pods());
  }

  /** Makes the write of a step and returns the step, unless the user declines it. */
  ReplacementStep take(ReplacementStep step, Runnable write) {
    return ifApproved(
        step,
        () -> {
          write.run();
          return step;
        });
  }

  /** Runs the action of a step and returns its result, unless the user declines the step. */
  ReplacementStep ifApproved(ReplacementStep step, Supplier<ReplacementStep> action) {
    return options.approval().test(step) ? action.get() : declined(step);
  }

  /** Abandons a replacement by removing its record, unless the user declines that step. */
  ReplacementStep abandon(Decision objection, OldVolume volume) {
    return take(Steps.abandoned(objection, volume), () -> api.update(volume.abandoned()));
  }
}

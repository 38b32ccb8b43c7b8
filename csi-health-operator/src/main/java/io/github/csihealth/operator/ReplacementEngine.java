package io.github.csihealth.operator;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.operator.internal.replace.ClusterRequests;
import io.github.csihealth.operator.internal.replace.Replacement;
import io.github.csihealth.operator.internal.replace.StepContext;
import io.github.csihealth.operator.internal.replace.ViewOfClaim;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Instant;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Replaces the volume of a PersistentVolumeClaim (PVC) step by step, and keeps the old volume. It
 * decides each step, and sends the requests through a {@link Sender}. It is immutable and reads no
 * clock.
 *
 * <p>{@link VolumeReplacer} runs this class on a Kubernetes client, and documents the steps and
 * options.
 */
@CheckReturnValue
final class ReplacementEngine {
  /** Sends the requests of a replacement to the API server. */
  @FunctionalInterface
  interface Sender {
    /**
     * Sends one request without retries, and returns the response, whatever its status code.
     *
     * @throws Exception if there is no response
     */
    ApiAnswer send(Request request) throws Exception;
  }

  private final ClusterView view;
  private final StepContext.Options options;

  private ReplacementEngine(ClusterView view, StepContext.Options options) {
    this.view = view;
    this.options = options;
  }

  /**
   * Returns an engine with default options, which finds unfinished replacements among the
   * PersistentVolumes of this view.
   */
  static ReplacementEngine on(ClusterView view) {
    return new ReplacementEngine(view, StepContext.Options.DEFAULT);
  }

  /**
   * Returns a copy of this engine that also creates the new PVC, instead of waiting for the PVC's
   * owner.
   */
  ReplacementEngine recreatingClaims() {
    return new ReplacementEngine(view, options.withRecreatedClaims());
  }

  /** Returns a copy of this engine whose replacements also wait for those of other workloads. */
  ReplacementEngine oneAtATime() {
    return new ReplacementEngine(view, options.withOneAtATime());
  }

  /**
   * Returns a copy of this engine that calls {@code approval} before each step that changes the
   * cluster.
   *
   * @param approval returns whether to take the step; always false for a dry run
   */
  ReplacementEngine beforeEachStep(Predicate<ReplacementStep> approval) {
    requireNonNull(approval, "approval");
    return new ReplacementEngine(view, options.withApproval(approval));
  }

  /**
   * Takes at most one step in the replacement of a PVC's volume. It is called in each
   * reconciliation, also while the PVC is Terminating or missing. It sends no request while the
   * decision is unsafe and the view shows neither an unfinished replacement nor a deletion of this
   * PVC.
   *
   * @param decider decides whether the volume may be replaced, usually with {@link
   *     ClusterView#checkReplacement}. It is called before the replacement begins, and again before
   *     the PVC is deleted
   * @param sender sends the requests, on the calling thread
   * @param now the current time, read anew for each call. If it equals the time at which the
   *     replacement began, as with a test's fixed clock, the wait for the PV to keep {@code Retain}
   *     is skipped, because it would never end
   * @return the step that was taken or the reason for taking none, and when to call again
   * @throws IllegalArgumentException if the namespace or the name is empty, or the view does not
   *     watch the namespace
   */
  @CanIgnoreReturnValue
  ReplacementStep reconcile(
      String namespace, String claimName, Supplier<Decision> decider, Sender sender, Instant now) {
    requireNonNull(namespace, "namespace");
    requireNonNull(claimName, "claimName");
    checkArgument(
        !namespace.isEmpty() && !claimName.isEmpty(), "pass the namespace and the name of a PVC");
    var api =
        new ClusterRequests(
            namespace,
            request -> Response.send(() -> sender.send(request)),
            name -> view.claim(namespace, name).isPresent());
    ViewOfClaim seen = view.viewOfClaim(namespace, claimName, now);
    return new Replacement(new StepContext(claimName, decider, options, api, seen, now)).takeStep();
  }
}

package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.reconcile.internal.queue.RequestQueue;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.replace.ClusterRequests;
import io.github.csihealth.reconcile.internal.replace.Replacement;
import java.time.Instant;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Decides the steps of a reversible replacement of a volume, and has you send their requests. It is
 * immutable and reads no clock.
 *
 * <p>Most users want {@code VolumeReplacer} in {@code csi-health-runtime}, which sends them, and
 * describes the steps and options.
 */
public final class ReplacementEngine {
  private final ClusterView view;
  private final Replacement.Options options;

  private ReplacementEngine(ClusterView view, Replacement.Options options) {
    this.view = view;
    this.options = options;
  }

  /** An engine that finds unfinished replacements among the PersistentVolumes of this view. */
  public static ReplacementEngine on(ClusterView view) {
    return new ReplacementEngine(
        requireNonNull(view, "view"), new Replacement.Options(false, false, step -> true));
  }

  /** Also creates the new PVC, instead of waiting for its owner to do that. */
  public ReplacementEngine recreatingClaims() {
    return new ReplacementEngine(
        view, new Replacement.Options(true, options.isOneAtATime(), options.approval()));
  }

  /** Takes turns with all replacements, instead of only those of the same workload. */
  public ReplacementEngine oneAtATime() {
    return new ReplacementEngine(
        view, new Replacement.Options(options.recreatesClaims(), true, options.approval()));
  }

  /** Asks before each step that changes the cluster, and takes it only if the result is true. */
  public ReplacementEngine beforeEachStep(Predicate<ReplacementStep> approval) {
    requireNonNull(approval, "approval");
    return new ReplacementEngine(
        view, new Replacement.Options(options.recreatesClaims(), options.isOneAtATime(), approval));
  }

  /**
   * Takes at most one step. It sends nothing while the decision is unsafe and the view shows
   * neither an unfinished replacement nor a deletion of this PVC.
   *
   * @param decider is asked before the replacement begins, and again before the PVC is deleted
   * @param sender runs on the calling thread
   * @throws IllegalArgumentException if the namespace or the name is empty
   */
  public ReplacementStep reconcile(
      String namespace,
      String claimName,
      Supplier<Decision> decider,
      RequestSender sender,
      Instant now) {
    checkArgument(
        !namespace.isEmpty() && !claimName.isEmpty(), "pass the namespace and the name of a PVC");
    var api =
        new ClusterRequests(
            namespace, request -> Response.from(() -> sender.send(toPublic(request))));
    return new Replacement(claimName, decider, options, api, now)
        .takeStep(view.oldVolumesOf(namespace, claimName));
  }

  private static ControllerRequest toPublic(Request request) {
    return new ControllerRequest(new RequestQueue.InFlight(Optional::empty, request, Instant.MAX));
  }
}

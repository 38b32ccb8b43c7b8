package io.github.csihealth.operator;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.internal.queue.Request;
import io.github.csihealth.runtime.ApiException;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Replaces the failed volume of a PersistentVolumeClaim (PVC) with a new one, and keeps the old
 * volume. A wrong decision therefore costs a restart and a resync, but not the data.
 *
 * <pre>{@code
 * var replacer = VolumeReplacer.on(health);
 * var policy = ReplacementPolicy.after(Duration.ofMinutes(10), Set.of(INACCESSIBLE));
 * // In each reconciliation, also while the PVC is Terminating or missing:
 * ReplacementStep step = replacer.reconcile("shop", "data-db-0", policy);
 * if (step.needsAttention()) {
 *   emitWarning(step.message());
 * }
 * requeueAfter(step.checkAgain().orElse(resync));
 * }</pre>
 *
 * <p>Each call of {@code reconcile} takes at most one of these steps:
 *
 * <ol>
 *   <li>Once the replacement is safe and no known obstacle would keep it from finishing, set the
 *       reclaim policy of the PersistentVolume (PV) to {@code Retain}. One such obstacle is a
 *       failed dry run of an eviction.
 *   <li>Wait 5 to 30 seconds, normally 30, to see that no other controller sets the policy back to
 *       {@code Delete}, which would destroy the old volume.
 *   <li>Check everything again, and delete the PVC.
 *   <li>Evict the PVC's pods. A pod is never force-deleted, and the last Ready one of several
 *       replicas is not evicted.
 *   <li>Wait for the new PVC, or {@linkplain #recreatingClaims create it}.
 *   <li>Wait until a pod is Ready on the new volume.
 * </ol>
 *
 * <p>The old PV gets the label {@code csihealth.github.io/replaced=true}, and is never deleted.
 * Progress is stored on that PV, so any process can resume a replacement. The replacements of one
 * workload run one at a time, even across processes.
 *
 * <p>The guide lists the <a
 * href="https://github.com/csihealth/csi-health-sdk/blob/main/docs/acting-on-health.md#permissions">RBAC
 * permissions</a> that the replacer needs, and the manual has the <a
 * href="https://github.com/csihealth/csi-health-sdk/blob/main/docs/replacement-rules.md">exact
 * rules</a>.
 *
 * <p>A replacer is immutable and thread-safe, so use the copy that each option returns.
 */
@CheckReturnValue
public class VolumeReplacer {
  private final HealthWatcher health;
  private final ReplacementEngine engine;

  // Not private, and the class is not final, so that Spring can proxy it.
  VolumeReplacer(HealthWatcher health, ReplacementEngine engine) {
    this.health = health;
    this.engine = engine;
  }

  /** Returns a replacer that uses the client, the clock and the decisions of this watcher. */
  public static VolumeReplacer on(HealthWatcher health) {
    return new VolumeReplacer(health, ReplacementEngine.on(health.view()));
  }

  /**
   * Returns a replacer that also creates the new PVC, as a copy of the old one. By default, the
   * replacer waits for the PVC's owner, such as a StatefulSet or your operator, to create it. This
   * option requires the {@code create} permission on PVCs.
   *
   * <p>The copy leaves out what applied only to the old volume, and the step's message says so:
   *
   * <ul>
   *   <li>the selector, if the old volume was dynamically provisioned, or restored by Velero
   *   <li>the data source, if that source is gone, or Velero restored the PVC
   * </ul>
   */
  public VolumeReplacer recreatingClaims() {
    return new VolumeReplacer(health, engine.recreatingClaims());
  }

  /**
   * Returns a replacer that runs one replacement at a time across all workloads. By default, a
   * replacement waits only for those of the same workload. Use this option if the replicas of a
   * database have different owners.
   *
   * <p>A replacement then waits for every other replacement in its namespace. It waits up to 10
   * minutes for a replacement in another namespace.
   */
  public VolumeReplacer oneAtATime() {
    return new VolumeReplacer(health, engine.oneAtATime());
  }

  /**
   * Returns a replacer that calls {@code approval} before each step that changes the cluster, for
   * example to emit an Event. If a step is retried, the callback runs again.
   *
   * @param approval returns true to take the step, or false to decline it. For a dry run, always
   *     return false. If it throws, the step is not taken, and {@code reconcile} throws the
   *     exception
   */
  public VolumeReplacer beforeEachStep(Predicate<ReplacementStep> approval) {
    return new VolumeReplacer(health, engine.beforeEachStep(approval));
  }

  /**
   * Takes the next step in replacing the volume of a PVC, if one is due. Call it in each
   * reconciliation for each of your PVCs, even while the PVC is Terminating or missing. It takes at
   * most one step per call, and determines that step from the state of the cluster.
   *
   * <p>{@link HealthWatcher#mayReplace(String, String, ReplacementPolicy)} must return a safe
   * decision before the replacement begins, and again before the PVC is deleted.
   *
   * <p>The method blocks while it sends requests; for a healthy PVC it sends none. It does not
   * throw if a request fails, but reports the failure in its result, and the next call retries.
   *
   * @return what was done or why nothing was, and when to call again
   * @throws IllegalArgumentException if the namespace or the name is empty, or the namespace is not
   *     watched
   */
  @CanIgnoreReturnValue
  public ReplacementStep reconcile(String namespace, String claimName, ReplacementPolicy policy) {
    requireNonNull(policy, "policy");
    return reconcile(namespace, claimName, () -> health.mayReplace(namespace, claimName, policy));
  }

  /**
   * Takes the next step like {@link #reconcile(String, String, ReplacementPolicy)}, but lets you
   * decide whether the replacement is safe, for example to add a maintenance window. The old volume
   * is kept whatever you decide.
   *
   * @param decider is called before the replacement begins, and again before the PVC is deleted. It
   *     takes the place of {@link HealthWatcher#mayReplace(String, String, ReplacementPolicy)}, so
   *     call that method from it to keep its checks. Outside a maintenance window, return the
   *     reason {@code TOO_EARLY}, so that the wait does not {@linkplain
   *     ReplacementStep#needsAttention need attention}
   * @return what was done or why nothing was, and when to call again
   * @throws IllegalArgumentException if the namespace or the name is empty, or the namespace is not
   *     watched
   */
  @CanIgnoreReturnValue
  public ReplacementStep reconcile(String namespace, String claimName, Supplier<Decision> decider) {
    requireNonNull(decider, "decider");
    Supplier<Decision> whileOpen = () -> health.unsafeIfClosed(decider.get());
    return engine.reconcile(namespace, claimName, whileOpen, this::send, health.clock().instant());
  }

  private ApiAnswer send(Request request) throws ApiException, InterruptedException {
    return health.api().exchange(request.method(), request.path(), request.body());
  }
}

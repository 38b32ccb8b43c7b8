package io.github.csihealth.runtime;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.ReplacementEngine;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.reconcile.ReplacementStep;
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
 * <p>This is the recommended way to replace a volume. Use {@link ReplacementEngine} directly only
 * if you must do the I/O yourself.
 *
 * <p>A replacement has these steps:
 *
 * <ol>
 *   <li>Check for known reasons why the PVC could not be deleted or no usable one could follow, and
 *       with a dry run, that its pods can be evicted.
 *   <li>Set the reclaim policy of the PersistentVolume (PV) to {@code Retain}, and wait 5 to 30
 *       seconds to see that no other controller undoes that.
 *   <li>Delete the PVC.
 *   <li>Evict the pods.
 *   <li>Wait for the new PVC, or {@linkplain #recreatingClaims create it}.
 * </ol>
 *
 * <p>The old PV gets the label {@code csihealth.github.io/replaced=true}, and is never deleted. The
 * replacer never force-deletes a pod, and never finishes a PVC deletion that it did not begin.
 *
 * <p>Progress is stored on the old PV, so any instance can resume a replacement. The replacements
 * of one workload run one at a time, even across processes: the next waits until a pod is Ready on
 * the new volume.
 *
 * <p>Until the PVC is deleted, the replacement waits or is abandoned if a check no longer passes.
 * If {@code Retain} is undone, the reason is {@code NOT_REVERSIBLE}. The failed local volumes of
 * one pod go with one eviction, so reconcile all its PVCs: an eviction waits up to 10 minutes for
 * the others.
 *
 * <p>A wait without progress becomes {@code BLOCKED} after 10 minutes. These are reported sooner:
 *
 * <ul>
 *   <li>The pod's node is lost, its eviction is rejected, or another client has deleted another of
 *       its PVCs.
 *   <li>The pods that follow keep holding the PVC. A replacement evicts at most two pods more than
 *       used it.
 *   <li>The new PVC requests less storage than the old one, has another volume mode, or can no
 *       longer be written or shared between nodes. Other differences, such as the StorageClass, are
 *       only mentioned in the step.
 *   <li>The old PV has vanished. The record goes with it, so this is reported only for an hour, by
 *       the processes that had seen it, and no pod is evicted.
 *   <li>Two replacements of the PVC gave no Ready pod, so no third begins. Generic ephemeral
 *       volumes are not counted.
 * </ul>
 *
 * <p>Before the deletion, the replacer works out the next PVC: from the StatefulSet's template,
 * else its own copy with {@link #recreatingClaims}, else the manifest that {@code kubectl apply}
 * stored. It objects in these cases, unless another PV is reserved for the PVC:
 *
 * <ul>
 *   <li>The next PVC names the old PV.
 *   <li>Its StorageClass or its data source no longer exists.
 *   <li>Its StorageClass has neither a provisioner nor a pool of free PVs, although the old PV was
 *       chosen by hand or had a provisioner.
 * </ul>
 *
 * <p>These checks do not predict Kubernetes' binder, which may bind the next PVC to any free PV of
 * its class.
 *
 * <p>In addition to the permissions of the {@link HealthWatcher}, the replacer needs {@code get}
 * and {@code update} on PVs, {@code get} and {@code delete} on PVCs, and {@code create} on {@code
 * pods/eviction}. Some checks use {@code get} on ReplicaSets, ReplicationControllers,
 * StorageClasses and VolumeSnapshots, or {@code list} on StorageClasses, and are skipped without
 * that. It is immutable and thread-safe.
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
   * Returns a replacer that also creates the new PVC, as a copy of the old one. That requires the
   * {@code create} permission on PVCs. By default, the replacer waits for the PVC's owner, such as
   * a StatefulSet or your operator, to create it.
   *
   * <p>The copy has no selector if the old volume was provisioned, or restored by Velero. It keeps
   * its data source, unless that is gone or Velero restored the PVC. The step's message says which.
   */
  public VolumeReplacer recreatingClaims() {
    return new VolumeReplacer(health, engine.recreatingClaims());
  }

  /**
   * Returns a replacer that runs one replacement at a time across all workloads. It waits for every
   * other replacement in the namespace, and for up to 10 minutes for one in another namespace. By
   * default, it waits only for those of the same workload. Use this option if the replicas of a
   * database have different owners.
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
   * reconciliation, even while the PVC is Terminating or missing. It takes at most one step per
   * call, and determines that step from the state of the cluster.
   *
   * <p>{@link HealthWatcher#mayReplace(String, String, ReplacementPolicy)} must return a safe
   * decision before the replacement begins, and again before the PVC is deleted.
   *
   * <p>The method blocks while it sends requests; for a healthy PVC it sends none. It does not
   * throw if a request fails, but reports the failure in its result.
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
   *     call that method from it to keep its checks
   * @return what was done or why nothing was, and when to call again
   * @throws IllegalArgumentException if the namespace or the name is empty, or the namespace is not
   *     watched
   */
  @CanIgnoreReturnValue
  public ReplacementStep reconcile(String namespace, String claimName, Supplier<Decision> decider) {
    return engine.reconcile(namespace, claimName, decider, this::send, health.clock().instant());
  }

  private ApiAnswer send(ControllerRequest request) throws ApiException, InterruptedException {
    return health.api().exchange(request.method(), request.path(), request.body());
  }
}

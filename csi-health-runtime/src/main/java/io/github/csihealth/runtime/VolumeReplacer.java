package io.github.csihealth.runtime;

import static java.util.Objects.requireNonNull;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.ReplacementEngine;
import io.github.csihealth.reconcile.ReplacementPolicy;
import io.github.csihealth.reconcile.ReplacementStep;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * Gives a PersistentVolumeClaim (PVC) a new volume when its old one has failed, and keeps the old
 * one. So a wrong decision costs a restart and a resync, but not the data.
 *
 * <pre>{@code
 * var replacer = VolumeReplacer.on(health);
 * var policy = ReplacementPolicy.after(Duration.ofMinutes(10), Set.of(INACCESSIBLE));
 * // In each reconciliation, also while the PVC is Terminating or missing:
 * ReplacementStep step = replacer.reconcile("shop", "data-db-0", policy);
 * requeueAfter(step.checkAgain().orElse(resync));
 * }</pre>
 *
 * <p>It sets the PersistentVolume (PV) to {@code Retain}, tries the eviction of the pods as a dry
 * run, deletes the PVC, and evicts the pods. The old PV gets the label {@code
 * csihealth.github.io/replaced=true}, and is never deleted. It does not force-delete pods, or
 * finish a deletion that someone else began.
 *
 * <p>Progress is stored on the old PV, so any instance continues it. The replacements of a workload
 * take turns, also between processes: the next waits until a pod is Ready on the new volume.
 *
 * <p>Besides the watcher's permissions, it needs {@code get} and {@code update} on PVs, {@code get}
 * and {@code delete} on PVCs, and {@code create} on {@code pods/eviction}. It is immutable and
 * thread-safe.
 */
public final class VolumeReplacer {
  private final HealthWatcher health;
  private final ReplacementEngine engine;

  private VolumeReplacer(HealthWatcher health, ReplacementEngine engine) {
    this.health = health;
    this.engine = engine;
  }

  /** A replacer that uses the client, the clock and the decisions of this watcher. */
  public static VolumeReplacer on(HealthWatcher health) {
    return new VolumeReplacer(health, ReplacementEngine.on(health.view));
  }

  /**
   * Also creates the new PVC, as a copy of the old one. That needs {@code create} on PVCs. By
   * default, the replacer waits until its owner has done that, such as a StatefulSet or your
   * operator.
   */
  public VolumeReplacer recreatingClaims() {
    return new VolumeReplacer(health, engine.recreatingClaims());
  }

  /**
   * Takes turns with all replacements in the namespace, and for up to 10 minutes with one in
   * another. Use it if the replicas of a database have different owners.
   */
  public VolumeReplacer oneAtATime() {
    return new VolumeReplacer(health, engine.oneAtATime());
  }

  /**
   * Calls you before each step that changes the cluster, for example to emit an Event. A step that
   * is retried is announced again.
   *
   * @param approval returns whether to take the step; always false for a dry run. An exception
   *     prevents the step, and reaches the caller of {@code reconcile}
   */
  public VolumeReplacer beforeEachStep(Predicate<ReplacementStep> approval) {
    return new VolumeReplacer(health, engine.beforeEachStep(approval));
  }

  /**
   * Takes at most one step, and finds out which from the cluster. The replacement begins, and the
   * PVC is deleted, only if {@link HealthWatcher#mayReplace} is safe each time.
   *
   * <p>It blocks while it sends requests, which it does not do for a healthy PVC. A request that
   * fails does not throw: the result says so, and when to call again.
   *
   * @throws IllegalArgumentException if the namespace or the name is empty
   */
  public ReplacementStep reconcile(String namespace, String claimName, ReplacementPolicy policy) {
    requireNonNull(policy, "policy");
    return reconcile(namespace, claimName, () -> health.mayReplace(namespace, claimName, policy));
  }

  /**
   * Like {@link #reconcile(String, String, ReplacementPolicy)}, with a decision of your own, such
   * as one that adds a maintenance window to {@code mayReplace}. The old volume is kept whatever it
   * says.
   */
  public ReplacementStep reconcile(String namespace, String claimName, Supplier<Decision> decider) {
    return engine.reconcile(namespace, claimName, decider, this::send, health.clock.instant());
  }

  private ApiAnswer send(ControllerRequest request) throws ApiException, InterruptedException {
    return new ApiCaller(health.api).exchange(request.method(), request.path(), request.body());
  }
}

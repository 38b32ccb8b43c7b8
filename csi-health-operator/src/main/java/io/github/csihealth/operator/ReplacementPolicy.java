package io.github.csihealth.operator;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.Sets;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The conditions under which the volume of a PersistentVolumeClaim (PVC) may be replaced, for
 * {@link VolumeReplacer} and {@link HealthWatcher#mayReplace}.
 *
 * <pre>{@code
 * var policy = ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE));
 * }</pre>
 *
 * <p>{@link #after after} returns a policy with the defaults, and lists them. Each {@code allowing}
 * method waives one requirement, and each {@code with} method describes your workload. A policy is
 * immutable, so use the copy that each method returns.
 */
@CheckReturnValue
public class ReplacementPolicy {

  /** The requirements that the {@code allowing} methods waive. */
  enum Waiver {
    OTHER_COPY,
    HEARTBEAT,
    CSI_NODES
  }

  private final Duration minAge;
  private final Set<VolumeHealthStatusType> statuses;
  private final Optional<Predicate<String>> replicaOwners;
  private final Optional<Predicate<Pod>> copyTest;
  private final Set<Waiver> waivers;

  // This constructor is not private, and the class is not final, so that Spring can proxy it.
  ReplacementPolicy(
      Duration minAge,
      Set<VolumeHealthStatusType> statuses,
      Optional<Predicate<String>> replicaOwners,
      Optional<Predicate<Pod>> copyTest,
      Set<Waiver> waivers) {
    this.minAge = Timeline.capped(minAge); // So that adding it to a time cannot overflow.
    this.statuses = Set.copyOf(statuses);
    this.replicaOwners = replicaOwners;
    this.copyTest = copyTest;
    this.waivers = Set.copyOf(waivers);
  }

  /**
   * Returns a policy with the defaults: a volume is replaced only if a running monitor confirms the
   * failure, and another replica of its StatefulSet has the data on a working volume.
   *
   * <table class="striped">
   * <caption>Defaults</caption>
   * <tr><th>Default</th><th>To change it</th></tr>
   * <tr><td>A trusted {@link Heartbeat} must show that the PVC's health is fresh.</td>
   *     <td>{@link #allowingMissingHeartbeat}</td></tr>
   * <tr><td>Another replica must have the data.</td><td>{@link #allowingOnlyCopy}</td></tr>
   * <tr><td>Only the pods of a StatefulSet are replicas of each other.</td>
   *     <td>{@link #withReplicaOwners withReplicaOwners}</td></tr>
   * <tr><td>A replica has the data if its PVC existed before the trouble began.</td>
   *     <td>{@link #withCopies withCopies}</td></tr>
   * <tr><td>To check another replica's storage, RBAC must allow listing CSINodes.</td>
   *     <td>{@link #allowingForbiddenCsiNodes}</td></tr>
   * </table>
   *
   * @param minAge how long the PVC must have had one of the statuses without interruption. After
   *     this time, one more poll must find the failure
   * @param statuses the statuses to act on, such as {@code INACCESSIBLE}
   * @throws IllegalArgumentException if {@code minAge} is negative, or {@code statuses} is empty or
   *     contains {@code UNKNOWN}
   */
  public static ReplacementPolicy after(Duration minAge, Set<VolumeHealthStatusType> statuses) {
    requireNonNull(minAge, "minAge");
    requireNonNull(statuses, "statuses");
    checkArgument(!minAge.isNegative(), "minAge must not be negative: %s", minAge);
    checkArgument(
        !statuses.contains(VolumeHealthStatusType.UNKNOWN),
        "UNKNOWN is not evidence of a failure; remove it from the statuses");
    checkArgument(!statuses.isEmpty(), "pass at least one status, such as INACCESSIBLE");
    return new ReplacementPolicy(minAge, statuses, Optional.empty(), Optional.empty(), Set.of());
  }

  /**
   * Returns a copy that also replaces the volume of a workload without other replicas, such as a
   * database that restores from a backup.
   *
   * <p>If the workload does have other replicas, one of them must still have the data on a working
   * volume. That requirement is dropped only if {@link #withCopies} says that no replica has the
   * data.
   */
  public ReplacementPolicy allowingOnlyCopy() {
    return waiving(Waiver.OTHER_COPY);
  }

  /**
   * Returns a copy that also acts on health that no trusted heartbeat covers. The risk is that the
   * monitor that wrote this health may have been dead for any length of time.
   *
   * <p>A heartbeat also counts as missing if RBAC does not let you list its Lease, or if it does
   * not say when its monitor last polled. A heartbeat that shows the health to be stale still
   * blocks the replacement. Health in this library's annotation always needs a trusted heartbeat,
   * because anyone who may edit the PVC can forge it. The same users can forge the annotations of
   * vSphere and csi-addons, which this option accepts.
   *
   * <p>If {@code trustHeartbeatsIn} names no namespace, a Lease in any namespace can block a
   * replacement, but none can rule out an outage.
   */
  public ReplacementPolicy allowingMissingHeartbeat() {
    return waiving(Waiver.HEARTBEAT);
  }

  /**
   * Returns a copy that counts another replica as working even if RBAC does not let you list
   * CSINodes. A failure that only the replica's CSINode reports is then missed.
   */
  public ReplacementPolicy allowingForbiddenCsiNodes() {
    return waiving(Waiver.CSI_NODES);
  }

  /**
   * Returns a copy that treats pods as replicas of each other if they have the same owner, and that
   * owner is of one of these kinds. Use it if your own resource controls its pods directly. The
   * replicas must have their PVCs under the same name in {@code spec.volumes}.
   *
   * <p>With this option, a pod of a Job or a pod without an owner is never taken for the workload.
   * Such a pod may be rescuing the data, so it blocks the replacement while it uses the PVC.
   *
   * @param kinds tests the kind of an owner reference, such as {@code "Database"::equals}
   */
  public ReplacementPolicy withReplicaOwners(Predicate<String> kinds) {
    requireNonNull(kinds, "kinds");
    return new ReplacementPolicy(minAge, statuses, Optional.of(kinds), copyTest, waivers);
  }

  /**
   * Returns a copy that calls you to find out which replicas have the data of the failed volume.
   * For shards, which share no data, pass {@code pod -> false}.
   *
   * <p>Without this option, a replica is assumed to have the data if its PVC existed before the
   * trouble began. The trouble begins when the failed volume first reports any fault or its pod
   * turns unready, whichever is earlier.
   *
   * @param hasCopy tests the Ready pod of another replica. It runs on the thread that requests the
   *     decision, after all other checks have passed, and may block. An exception propagates to
   *     that caller
   */
  public ReplacementPolicy withCopies(Predicate<Pod> hasCopy) {
    requireNonNull(hasCopy, "hasCopy");
    return new ReplacementPolicy(minAge, statuses, replicaOwners, Optional.of(hasCopy), waivers);
  }

  private ReplacementPolicy waiving(Waiver waiver) {
    return new ReplacementPolicy(
        minAge, statuses, replicaOwners, copyTest, Sets.union(waivers, Set.of(waiver)));
  }

  Duration minAge() {
    return minAge;
  }

  Set<VolumeHealthStatusType> statuses() {
    return statuses;
  }

  /** The test of owner kinds that was passed to {@link #withReplicaOwners}, if any. */
  Optional<Predicate<String>> replicaOwners() {
    return replicaOwners;
  }

  /** The test of replicas that was passed to {@link #withCopies}, if any. */
  Optional<Predicate<Pod>> copyTest() {
    return copyTest;
  }

  boolean waives(Waiver waiver) {
    return waivers.contains(waiver);
  }
}

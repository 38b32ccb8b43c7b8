package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.Sets;
import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The conditions under which the volume of a PersistentVolumeClaim (PVC) may be replaced, for
 * {@code VolumeReplacer} and {@code HealthWatcher.mayReplace} in {@code csi-health-runtime}.
 *
 * <pre>{@code
 * var policy = ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE));
 * }</pre>
 *
 * <p>By default, a replacement needs a fresh heartbeat, and another replica of a StatefulSet with a
 * working volume. Each {@code allowing} method waives one piece of evidence. A policy is immutable,
 * so use the copy that each method returns.
 */
@CheckReturnValue
@SuppressWarnings("exports") // Users need not have the annotation.
public class ReplacementPolicy {

  enum Waiver {
    OTHER_COPY,
    HEARTBEAT,
    CSI_NODES
  }

  private final Duration minAge;
  private final Set<VolumeHealthStatusType> statuses;
  private final Optional<Predicate<String>> replicaOwners;
  private final Optional<Predicate<Pod>> copies;
  private final Set<Waiver> waivers;

  // Not private, and the class is not final, so that Spring can proxy it.
  ReplacementPolicy(
      Duration minAge,
      Set<VolumeHealthStatusType> statuses,
      Optional<Predicate<String>> replicaOwners,
      Optional<Predicate<Pod>> copies,
      Set<Waiver> waivers) {
    this.minAge = minAge;
    this.statuses = Set.copyOf(statuses);
    this.replicaOwners = replicaOwners;
    this.copies = copies;
    this.waivers = Set.copyOf(waivers);
  }

  /**
   * Returns a policy that replaces a volume once its PVC has continuously had one of these statuses
   * for a minimum age.
   *
   * @param minAge how long the failure must have lasted. After this time, one more poll must find
   *     it
   * @param statuses the statuses to act on, such as {@code INACCESSIBLE}
   * @throws IllegalArgumentException if {@code minAge} is negative, or {@code statuses} is empty or
   *     contains {@code UNKNOWN}
   */
  public static ReplacementPolicy after(Duration minAge, Set<VolumeHealthStatusType> statuses) {
    requireNonNull(minAge, "minAge");
    requireNonNull(statuses, "statuses");
    ActionGuard.checkCriteria(statuses, minAge);
    checkArgument(!statuses.isEmpty(), "pass at least one status, such as INACCESSIBLE");
    return new ReplacementPolicy(minAge, statuses, Optional.empty(), Optional.empty(), Set.of());
  }

  /**
   * Returns a copy that also replaces the volume of a workload without other replicas, such as a
   * database that restores from a backup. If there are other replicas, one of them must still work
   * and have the data, unless {@link #withCopies} says that none has it.
   */
  public ReplacementPolicy allowingOnlyCopy() {
    return waiving(Waiver.OTHER_COPY);
  }

  /**
   * Returns a copy that also trusts health without a trusted heartbeat, or whose Leases RBAC does
   * not let you list. The monitor that wrote such health may have been dead for any length of time.
   *
   * <p>A stale heartbeat still blocks the replacement. One that does not say when its monitor polls
   * counts as missing.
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
   * Returns a copy that treats the pods of one owner of these kinds as replicas of each other, if
   * they have a volume of the same name. Use it if your own resource controls its pods directly.
   *
   * <p>A pod of a Job, or one without an owner, then blocks the replacement while it uses the PVC,
   * because it may be rescuing the data.
   *
   * @param kinds tests the kind of an owner reference, such as {@code "Database"::equals}
   */
  public ReplacementPolicy withReplicaOwners(Predicate<String> kinds) {
    requireNonNull(kinds, "kinds");
    return new ReplacementPolicy(minAge, statuses, Optional.of(kinds), copies, waivers);
  }

  /**
   * Returns a copy that calls you to find out which replicas have the data of the failed volume. By
   * default, a replica counts if its PVC is older than the first sign of trouble: any adverse
   * status of the failed volume, or its pod becoming unready. For shards, which share no data, pass
   * {@code pod -> false}.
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
        minAge, statuses, replicaOwners, copies, Sets.union(waivers, Set.of(waiver)));
  }

  Duration minAge() {
    return minAge;
  }

  Set<VolumeHealthStatusType> statuses() {
    return statuses;
  }

  Optional<Predicate<String>> replicaOwners() {
    return replicaOwners;
  }

  Optional<Predicate<Pod>> copies() {
    return copies;
  }

  boolean waives(Waiver waiver) {
    return waivers.contains(waiver);
  }
}

package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;

import com.google.common.collect.Sets;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * When the volume of a PVC may be given up. By default, that needs a fresh heartbeat, and another
 * replica of a StatefulSet with a working volume. Each {@code allowing} method waives one piece of
 * evidence. A policy is immutable.
 *
 * <pre>{@code
 * var policy = ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE)).allowingOnlyCopy();
 * }</pre>
 */
public final class ReplacementPolicy {

  enum Waiver {
    OTHER_COPY,
    HEARTBEAT,
    CSI_NODES
  }

  final Duration minAge;
  final Set<VolumeHealthStatusType> statuses;
  final Optional<Predicate<String>> replicaOwners;
  final Optional<Predicate<Pod>> copies;
  private final Set<Waiver> waivers;

  private ReplacementPolicy(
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
   * For a PVC that has had one of these statuses for this long.
   *
   * @param minAge after this time, one more poll must find the failure
   * @throws IllegalArgumentException if it is negative, or the statuses are empty or have {@code
   *     UNKNOWN}
   */
  public static ReplacementPolicy after(Duration minAge, Set<VolumeHealthStatusType> statuses) {
    ActionGuard.checkCriteria(statuses, minAge);
    checkArgument(!statuses.isEmpty(), "pass at least one status, such as INACCESSIBLE");
    return new ReplacementPolicy(minAge, statuses, Optional.empty(), Optional.empty(), Set.of());
  }

  /**
   * Also for a workload that has no other replica, such as a database that restores from a backup.
   * If it has other replicas, one of them must still work and have the data, unless {@link
   * #withCopies} says that none has.
   */
  public ReplacementPolicy allowingOnlyCopy() {
    return waiving(Waiver.OTHER_COPY);
  }

  /**
   * Also trusts health for which there is no trusted heartbeat, or whose Leases RBAC does not let
   * you list. Its monitor may have been dead for any time. A heartbeat that is stale still blocks.
   * One that does not say when its monitor polls counts as missing.
   */
  public ReplacementPolicy allowingMissingHeartbeat() {
    return waiving(Waiver.HEARTBEAT);
  }

  /** Also counts a replica if RBAC does not let you list CSINodes, which may report its failure. */
  public ReplacementPolicy allowingForbiddenCsiNodes() {
    return waiving(Waiver.CSI_NODES);
  }

  /**
   * Declares that the pods of one controller of such a kind are replicas of each other, if they
   * have a volume of the same name. Use it if your own resource controls its pods directly. A pod
   * of a Job, or one without an owner, then counts as a stray.
   *
   * @param kinds takes the kind of an owner reference, such as {@code "Database"::equals}
   */
  public ReplacementPolicy withReplicaOwners(Predicate<String> kinds) {
    return new ReplacementPolicy(minAge, statuses, Optional.of(kinds), copies, waivers);
  }

  /**
   * Asks you which replicas have the data of the failed volume. Without this, a replica counts if
   * its PVC is older than the first sign of trouble. For shards, pass {@code pod -> false}.
   *
   * @param hasCopy takes the pod of another replica, which is Ready. It runs on the thread that
   *     asks for the decision, after all other checks have passed, and may block. An exception
   *     reaches that caller
   */
  public ReplacementPolicy withCopies(Predicate<Pod> hasCopy) {
    return new ReplacementPolicy(minAge, statuses, replicaOwners, Optional.of(hasCopy), waivers);
  }

  private ReplacementPolicy waiving(Waiver waiver) {
    return new ReplacementPolicy(
        minAge, statuses, replicaOwners, copies, Sets.union(waivers, Set.of(waiver)));
  }

  boolean waives(Waiver waiver) {
    return waivers.contains(waiver);
  }
}

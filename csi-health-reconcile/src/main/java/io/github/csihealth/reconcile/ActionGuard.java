package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.internal.safety.ObservedFailures;
import io.github.csihealth.reconcile.internal.safety.OutageRule;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;

/**
 * Decides whether a PVC has failed for long enough, and alone. It does no I/O and reads no clock.
 *
 * <pre>{@code
 * guard.observeListed(claim, now); // every PVC of each list, not only those that you act on
 * guard.observe(claim, now); // each watch event
 * Decision decision = guard.checkAge(claim, Set.of(INACCESSIBLE), minAge, now);
 * }</pre>
 *
 * <p>That is enough for an action that you can undo. <b>To replace a volume, use {@code
 * VolumeReplacer} in {@code csi-health-runtime}</b>, which includes these rules. The guard knows
 * only what you pass it: not whether a list is complete, a watch has stalled, the monitor is dead,
 * or another copy of the data exists. Nor can it notice a relist that your informer hides, as those
 * of fabric8 before 7.8 do.
 *
 * <p>The guard needs no persistent state: after a restart it waits longer. It is thread-safe.
 */
public final class ActionGuard {

  /** The default time that a driver's other volumes must be stable after an outage. */
  public static final Duration DEFAULT_SETTLE_TIME = Duration.ofMinutes(10);

  private final ObservedFailures failures;

  /** A guard with the {@link #DEFAULT_SETTLE_TIME}. */
  public ActionGuard() {
    this(DEFAULT_SETTLE_TIME);
  }

  /**
   * A guard with another settle time.
   *
   * @param settleTime longer than the longest gap between two recoveries at the end of an outage,
   *     including the health monitor's poll interval
   */
  public ActionGuard(Duration settleTime) {
    failures = new ObservedFailures(settleTime);
  }

  /** Records a PVC from a watch event. A failure that it has at first sight counts as listed. */
  public synchronized void observe(Claim claim, Instant now) {
    failures.observe(claim, now, false);
  }

  /** Records the driver of a PV. Until then, its PVC counts toward an outage of any driver. */
  public synchronized void observe(PersistentVolume volume) {
    failures.observe(volume);
  }

  /** Records a PVC from a list, before which changes may have been missed. */
  public synchronized void observeListed(Claim claim, Instant now) {
    failures.observe(claim, now, true);
  }

  /** Forgets a deleted or Terminating PVC, and its PV. Deleting PVCs does not shorten an outage. */
  public synchronized void forget(Claim claim, Instant now) {
    failures.forget(claim, now);
  }

  /**
   * Whether the guard has observed the health that this PVC has. Before an irreversible step, check
   * a fresh list of PVCs with this: a stalled watch can hide an outage.
   */
  public synchronized boolean hasObserved(Claim claim) {
    return failures.hasObserved(claim);
  }

  /**
   * Safe if the PVC has provably had one of the statuses for {@code minAge}, without a break. The
   * age of a csi-addons report starts again after a gap of more than 5 minutes. A report that is
   * already on a PVC when the guard first sees it counts from the PVC's creation at the earliest.
   *
   * @throws IllegalArgumentException if {@code minAge} is negative, or a status is {@code UNKNOWN}
   */
  public synchronized Decision checkAge(
      Claim claim, Set<VolumeHealthStatusType> statuses, Duration minAge, Instant now) {
    checkCriteria(statuses, minAge);
    return failures.checkAge(claim, statuses, minAge, now);
  }

  static void checkCriteria(Set<VolumeHealthStatusType> statuses, Duration minAge) {
    checkArgument(!minAge.isNegative(), "minAge must not be negative: %s", minAge);
    checkArgument(
        !statuses.contains(VolumeHealthStatusType.UNKNOWN),
        "UNKNOWN is no evidence of a failure; remove it from the statuses");
  }

  /**
   * Safe if {@link #checkAge} is, the driver has no outage, and its other volumes have been stable
   * for the settle time.
   *
   * @throws IllegalArgumentException as {@link #checkAge} does
   */
  public synchronized Decision checkLoneFailure(
      Claim claim, Set<VolumeHealthStatusType> statuses, Duration minAge, Instant now) {
    Decision age = checkAge(claim, statuses, minAge, now);
    return age.isSafe()
        ? failures.outage(claim, statuses, OutageRule.Context.NONE, now).orElse(age)
        : age;
  }
}

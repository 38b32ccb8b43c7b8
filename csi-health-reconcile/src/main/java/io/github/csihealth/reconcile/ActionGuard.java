package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.Delivery;
import io.github.csihealth.reconcile.internal.safety.ObservedFailures;
import java.time.Duration;
import java.time.Instant;
import java.util.Set;

/**
 * Decides whether a PersistentVolumeClaim (PVC) has provably been failing for long enough to act
 * on. It does no I/O and reads no clock.
 *
 * <pre>{@code
 * guard.observeListed(claim, now); // Every PVC of each list, not only those that you act on.
 * guard.observe(claim, now); // Each watch event.
 * Decision decision = guard.checkAge(claim, Set.of(INACCESSIBLE), minAge, now);
 * }</pre>
 *
 * <p>Use it before an action that touches no data and can be undone, such as scaling up. If you
 * only need the time at which a failure began, use {@link ConditionAges}.
 *
 * <p><b>To replace a volume, use {@code VolumeReplacer} in {@code csi-health-runtime}</b>, which
 * includes these rules. The guard knows only what you pass it: not whether a list is complete, a
 * watch has stalled, the monitor is dead, or another copy of the data exists. Nor can it detect a
 * relist that your informer hides, as those of fabric8 before 7.8 do.
 *
 * <p>The guard needs no persistent state: after a restart it may wait longer. It is thread-safe.
 */
@CheckReturnValue
@SuppressWarnings("exports") // Users need not have the annotation.
public final class ActionGuard {

  // The settle time affects only the check for an outage, which the guard does not make.
  private final ObservedFailures failures = new ObservedFailures(/* settleTime= */ Duration.ZERO);

  /** Creates a guard that has observed nothing yet. */
  public ActionGuard() {}

  /**
   * Records a PVC from a watch event. If the PVC is already failing when it is first observed, it
   * is treated as if it came from a {@linkplain #observeListed list}.
   */
  public synchronized void observe(Claim claim, Instant now) {
    requireNonNull(claim, "claim");
    requireNonNull(now, "now");
    failures.observe(claim, now, Delivery.WATCH);
  }

  /**
   * Records a PVC from a list or relist. Changes before a list may have been missed, so if the
   * stored transition time has changed, the age of a failure restarts from it. If you poll instead
   * of watching, list more often than once a minute.
   */
  public synchronized void observeListed(Claim claim, Instant now) {
    requireNonNull(claim, "claim");
    requireNonNull(now, "now");
    failures.observe(claim, now, Delivery.LIST);
  }

  /** Forgets a deleted or Terminating PVC. */
  public synchronized void forget(Claim claim, Instant now) {
    requireNonNull(claim, "claim");
    requireNonNull(now, "now");
    failures.forget(claim, now);
  }

  /**
   * Returns a decision that is safe if the PVC has provably and continuously had one of the
   * statuses for {@code minAge}. Otherwise its reason is {@code NOT_FAILED}, {@code TOO_EARLY} or
   * {@code UNPROVEN}, or {@code STALE} if the monitor has only inferred that the volume was
   * deleted. It does not check for an outage, or that the health is {@linkplain Freshness fresh}.
   *
   * <p>The age of a csi-addons report restarts after a gap of more than 5 minutes between its
   * checks. A report that is already on a PVC when the guard first observes it counts from the
   * PVC's creation at the earliest.
   *
   * @param claim a PVC that the guard has observed; for any other, the reason is {@code TOO_EARLY}
   * @param statuses the statuses to act on, such as {@code INACCESSIBLE}
   * @throws IllegalArgumentException if {@code minAge} is negative, or a status is {@code UNKNOWN}
   */
  public synchronized Decision checkAge(
      Claim claim, Set<VolumeHealthStatusType> statuses, Duration minAge, Instant now) {
    requireNonNull(claim, "claim");
    requireNonNull(statuses, "statuses");
    requireNonNull(minAge, "minAge");
    requireNonNull(now, "now");
    checkCriteria(statuses, minAge);
    // Limit the age to 10,000 years, so that adding it to a time cannot overflow.
    Duration cappedAge = Timeline.capped(minAge);
    String message = "The failure has lasted at least " + cappedAge.toSeconds() + "s";
    Decision safe = Decisions.of(Decision.Reason.SAFE, message);
    return failures.objectionToAge(claim, statuses, cappedAge, now).orElse(safe);
  }

  /** Throws if the minimum age is negative, or a status is {@code UNKNOWN}. */
  static void checkCriteria(Set<VolumeHealthStatusType> statuses, Duration minAge) {
    checkArgument(!minAge.isNegative(), "minAge must not be negative: %s", minAge);
    checkArgument(
        !statuses.contains(VolumeHealthStatusType.UNKNOWN),
        "UNKNOWN is not evidence of a failure; remove it from the statuses");
  }
}

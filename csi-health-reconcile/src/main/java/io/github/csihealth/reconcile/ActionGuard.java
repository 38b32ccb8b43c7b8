package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import io.github.csihealth.reconcile.internal.safety.Decisions;
import io.github.csihealth.reconcile.internal.safety.Delivery;
import io.github.csihealth.reconcile.internal.safety.ObservedFailures;
import io.github.csihealth.reconcile.internal.safety.OutageRule;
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

  /**
   * The default settle time, 10 minutes: how long a driver's other volumes must be stable after an
   * outage before a remaining failure counts as the volume's own.
   */
  public static final Duration DEFAULT_SETTLE_TIME = Duration.ofMinutes(10);

  private final ObservedFailures failures;

  /** Creates a guard with the {@link #DEFAULT_SETTLE_TIME}. */
  public ActionGuard() {
    this(DEFAULT_SETTLE_TIME);
  }

  /**
   * Creates a guard with a custom settle time.
   *
   * @param settleTime how long a driver's other volumes must be stable after an outage. Make it
   *     longer than the longest gap between two recoveries at the end of an outage, including the
   *     health monitor's poll interval
   * @throws IllegalArgumentException if it is negative
   * @deprecated Only the deprecated {@link #checkLoneFailure} uses the settle time. Use {@link
   *     #ActionGuard()}, or {@code HealthWatcher.Builder.settleTime} in {@code csi-health-runtime}.
   */
  @Deprecated
  public ActionGuard(Duration settleTime) {
    requireNonNull(settleTime, "settleTime");
    failures = new ObservedFailures(settleTime);
  }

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
   * Records which driver a PersistentVolume belongs to. Until that is known, its PVC counts toward
   * an outage of any driver.
   *
   * @deprecated Only the deprecated {@link #checkLoneFailure} needs this. For {@link #checkAge},
   *     remove the call. For a replacement, use {@code HealthWatcher} in {@code
   *     csi-health-runtime}, which watches PersistentVolumes itself.
   */
  @Deprecated
  public synchronized void observe(PersistentVolume volume) {
    requireNonNull(volume, "volume");
    failures.observe(volume);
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

  /**
   * Forgets a deleted or Terminating PVC, and its PersistentVolume. Deleting PVCs does not shorten
   * an outage.
   */
  public synchronized void forget(Claim claim, Instant now) {
    requireNonNull(claim, "claim");
    requireNonNull(now, "now");
    failures.forget(claim, now);
  }

  /**
   * Returns whether the health of this PVC is the one that the guard last observed for it. False
   * for a freshly listed PVC means that the watch is behind, which can hide an outage.
   *
   * @deprecated True does not make an irreversible step safe, because it says nothing about other
   *     PVCs or a dead monitor. Use {@code HealthWatcher.mayReplace} in {@code csi-health-runtime},
   *     or {@link ClusterView#checkReplacement}.
   */
  @Deprecated
  public synchronized boolean hasObserved(Claim claim) {
    requireNonNull(claim, "claim");
    return failures.hasObserved(claim);
  }

  /**
   * Returns a decision that is safe if the PVC has provably and continuously had one of the
   * statuses for {@code minAge}. Otherwise its reason is {@code NOT_FAILED}, {@code TOO_EARLY} or
   * {@code UNPROVEN}. It does not check for an outage, or that the health is {@linkplain Freshness
   * fresh}.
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

  /**
   * Returns a decision that is safe if {@link #checkAge} finds it safe, the observed PVCs show no
   * outage of the driver, and its other volumes have been stable for the settle time.
   *
   * @throws IllegalArgumentException if {@code minAge} is negative, or a status is {@code UNKNOWN}
   * @deprecated The guard cannot know whether its view is complete or current, so the decision can
   *     be safe during an outage. Use {@code HealthWatcher.mayReplace} in {@code
   *     csi-health-runtime}, or {@link ClusterView#checkReplacement}.
   */
  @Deprecated
  public synchronized Decision checkLoneFailure(
      Claim claim, Set<VolumeHealthStatusType> statuses, Duration minAge, Instant now) {
    requireNonNull(claim, "claim");
    requireNonNull(statuses, "statuses");
    requireNonNull(minAge, "minAge");
    requireNonNull(now, "now");
    Decision age = checkAge(claim, statuses, minAge, now);
    if (!age.isSafe()) {
      return age;
    }
    return failures.objectionToOutage(claim, statuses, OutageRule.Context.NONE, now).orElse(age);
  }
}

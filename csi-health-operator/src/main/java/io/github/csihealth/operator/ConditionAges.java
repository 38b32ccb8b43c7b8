package io.github.csihealth.operator;

import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.internal.safety.AgeRule;
import io.github.csihealth.operator.internal.safety.ClaimAges;
import io.github.csihealth.operator.internal.safety.Delivery;
import java.time.Instant;
import java.util.Optional;

/**
 * Tracks since when each PersistentVolumeClaim (PVC) has had each health status, such as {@code
 * INACCESSIBLE}. A PVC stores only one {@code lastTransitionTime}, which moves whenever any
 * condition is added or removed, so this class derives the times from the versions that you pass
 * it:
 *
 * <pre>{@code
 * ages.observeListed(claim, now); // Each PVC of a list or relist.
 * ages.observe(claim, now); // Each watch event.
 * Optional<Instant> since = ages.since(claim, INACCESSIBLE);
 * }</pre>
 *
 * <p>Use it to show or log an age. An age also grows while nobody checks the volume, so to act on a
 * fault, use {@link HealthWatcher#mayActOnClaim} or {@link VolumeReplacer}.
 *
 * <p>An age errs on the short side, because operators delete PVCs based on it:
 *
 * <ul>
 *   <li>After a restart, or a gap in which the volume may have recovered, it counts from the stored
 *       transition time. A gap is a list, or a watch event that arrives more than a minute after
 *       its transition, so clock skew of more than a minute can shorten an age.
 *   <li>If the stored time is missing or in the future, it counts from when the status was first
 *       observed, or from the latest list.
 *   <li>For health that came with a copy or a restore, it counts from the PVC's creation at the
 *       earliest.
 *   <li>If only the stored time changes, the volume has recovered and failed again, so the age
 *       restarts.
 * </ul>
 *
 * <p>A new reason or message, an additional condition, or a move between annotation and status does
 * not reset an age. That holds even if the same watch event moves the stored time, as Kubernetes'
 * own health monitor sidecar does with each new message.
 *
 * <p>This class is thread-safe, and keeps its state only in memory.
 */
@CheckReturnValue
public final class ConditionAges {

  private final ClaimAges ages = new ClaimAges(AgeRule.EACH_STATUS);

  /** Creates a tracker that has observed no PVC yet. */
  public ConditionAges() {}

  /**
   * Records the health of a PVC from a watch event. Pass every event, including those of healthy
   * PVCs, or a recovery is missed. For a PVC from a list, call {@link #observeListed} instead.
   *
   * @param now when the event arrived
   */
  public void observe(Claim claim, Instant now) {
    requireNonNull(claim, "claim");
    requireNonNull(now, "now");
    ages.observe(claim, now, Delivery.WATCH);
  }

  /**
   * Records the health of a PVC from a list or relist. Changes before a list may have been missed,
   * so if the stored transition time has changed, the age restarts from it. With fabric8, call this
   * for the PVCs that an informer delivers between {@code onBeforeList} and {@code onList}.
   *
   * @param now when the list was read
   */
  public void observeListed(Claim claim, Instant now) {
    requireNonNull(claim, "claim");
    requireNonNull(now, "now");
    ages.observe(claim, now, Delivery.LIST);
  }

  /**
   * Returns since when the PVC has continuously had a condition with this status. The result is
   * empty if its {@link Claim#health} has no such condition, or if that status has not been
   * observed on it.
   *
   * <p>The result is never before {@link Claim#healthNotBefore}. If this version of the PVC has a
   * transition that was not observed yet, the volume may have recovered in between, so the age
   * counts from that transition.
   */
  public Optional<Instant> since(Claim claim, VolumeHealthStatusType status) {
    requireNonNull(claim, "claim");
    requireNonNull(status, "status");
    return ages.since(claim, status);
  }

  /** Forgets a PVC. Call this when it is deleted, to free its memory. */
  public void forget(Claim claim) {
    requireNonNull(claim, "claim");
    ages.forget(claim);
  }
}

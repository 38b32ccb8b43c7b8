package io.github.csihealth.reconcile;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.internal.safety.AgeStore;
import java.time.Instant;
import java.util.Optional;

/**
 * Since when claims have had a health status. The API stores one transition time for all conditions
 * of a claim, which moves whenever any of them comes or goes. So this class watches the claims:
 *
 * <pre>{@code
 * ages.observe(claim, now); // for each version of a claim that a watch shows
 * ages.observeListed(claim, now); // for each claim in a list, from which a watch begins
 * boolean isDue =
 *     ages.since(claim, INACCESSIBLE).filter(since -> !since.isAfter(now.minus(limit))).isPresent();
 * }</pre>
 *
 * <p>The age errs on the short side, since operators delete PVCs by it. After a restart, and after
 * a gap in which the claim may have recovered, the stored transition time is the best that is
 * known. Such a gap is a list, or a watch event that arrives more than a minute after its
 * transition, so clocks that differ by more than a minute can make an age too short.
 *
 * <p>If the stored time is missing or in the future, the age counts from when the status was first
 * seen, or from the latest list. Health that came with a copy or a restore counts from the PVC's
 * creation. A new reason or message, another condition, or a move between annotation and status
 * does not reset the age, even if a watch event moves the time with it, as upstream's sidecar does.
 * This class is thread-safe.
 */
public final class ConditionAges {

  private final AgeStore ages = new AgeStore();

  /** No claim has been observed yet. */
  public ConditionAges() {}

  /** Notes the conditions that a claim has now, as a watch shows them. */
  public void observe(Claim claim, Instant now) {
    ages.observe(claim, now, false);
  }

  /**
   * Notes the conditions that a claim has in a list. Between the last look at the claim and the
   * list there may have been changes that nobody saw. With fabric8, these are the claims that an
   * informer shows between {@code onBeforeList} and {@code onList}.
   */
  public void observeListed(Claim claim, Instant now) {
    ages.observe(claim, now, true);
  }

  /**
   * Since when the claim has had a condition of this status without a break; empty if it has none,
   * or was not observed.
   *
   * <p>The result is never before {@link Claim#healthNotBefore}. If this version of the PVC has a
   * transition that was not observed yet, the volume may have recovered in between, so the age
   * counts from that transition.
   */
  public Optional<Instant> since(Claim claim, VolumeHealthStatusType status) {
    return ages.since(claim, status);
  }

  /** Forgets a claim that was deleted. */
  public void forget(Claim claim) {
    ages.forget(claim.uid());
  }
}

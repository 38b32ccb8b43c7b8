package io.github.csihealth.operator.internal.safety;

import static com.google.common.base.Preconditions.checkArgument;
import static com.google.common.base.Strings.nullToEmpty;
import static io.github.csihealth.reconcile.internal.objects.ObjectKeys.key;
import static java.util.Objects.requireNonNull;

import com.google.common.collect.Iterables;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.operator.Decision;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * The {@link FailureHistory} and the driver of each observed PVC. It answers how long a PVC has
 * been failing, and whether the driver's other PVCs, its <em>peers</em>, suggest an outage. The
 * <em>settle time</em> is how long the peers must be stable after an outage.
 */
public final class ObservedFailures {
  private final Duration settleTime;

  private final ClaimAges ages = new ClaimAges(AgeRule.EACH_PROVEN_STATUS);

  private final Map<String, FailureHistory> historyByUid = new HashMap<>();
  private final Map<String, Claim> claimByKey = new HashMap<>();
  private final Map<String, String> driverByUid = new HashMap<>();

  /**
   * The time of the last deletion of a PVC that may have been part of an outage. The key is the
   * {@link #deletionKey}.
   */
  private final Map<String, Instant> lastDeletionByDriver = new HashMap<>();

  private final DeletedUids deletedUids = new DeletedUids();
  private final InitialList initialList = new InitialList();

  /** When the last relist of the PVCs ended; {@link Instant#MIN} if there was none. */
  private Instant lastRelist = Instant.MIN;

  public ObservedFailures(Duration settleTime) {
    checkArgument(!settleTime.isNegative(), "settleTime must not be negative: %s", settleTime);
    this.settleTime = Timeline.capped(settleTime); // So that adding it to a time cannot overflow.
  }

  public void observe(Claim claim, Instant now, Delivery delivery) {
    // A PVC that was built or parsed without a name has no key by which to notice its recreation.
    if (!claim.name().isEmpty()) {
      Claim previous = claimByKey.put(key(claim), claim);
      if (previous != null && !previous.uid().equals(claim.uid())) {
        forget(previous, now); // In a relist, a recreated PVC looks like an update.
      }
    }
    deletedUids.remove(claim.uid());
    ages.observe(claim, now, delivery);
    initialList.recordObservation(now);
    // An informer delivers its initial list as watch events. A PVC that may be from that list
    // counts as listed, so that its history knows that a failure began unwatched. ages.observe
    // needs no such correction, because it ignores the delivery of a PVC's first version.
    boolean isNew = !historyByUid.containsKey(claim.uid());
    Delivery assumedDelivery =
        isNew && initialList.mayInclude(claim, now) ? Delivery.LIST : delivery;
    getOrCreateHistory(claim).observe(claim, now, assumedDelivery);
  }

  /** Records that a relist has ended: any PVC may have failed and recovered unseen until now. */
  public void recordRelist(Instant now) {
    lastRelist = now;
  }

  /** Records the driver of the PV's PVC, if that PVC has been observed or may yet be. */
  public void observe(PersistentVolume volume) {
    String uid = volume.claimUid();
    boolean isClaimExpected = volume.isBound() && !deletedUids.contains(uid);
    if (historyByUid.containsKey(uid) || isClaimExpected) {
      driverByUid.put(uid, volume.driver());
    } else {
      driverByUid.remove(uid);
    }
  }

  /** Forgets a deleted PVC. If it failed together with others, the settle time starts again. */
  public void forget(Claim claim, Instant now) {
    if (mayBePartOfOutage(claim, now)) {
      lastDeletionByDriver.put(deletionKey(claim), now);
    }
    forgetWithoutSettling(claim);
  }

  /** Whether the PVC was unhealthy within the settle time, and one of its peers still is. */
  private boolean mayBePartOfOutage(Claim claim, Instant now) {
    FailureHistory history = historyByUid.get(claim.uid());
    return history != null
        && history.hasFailureEndingAfter(now.minus(settleTime))
        && Iterables.any(peers(claim), peer -> peer.hasFailureEndingAfter(now));
  }

  /** Forgets a deleted PVC without starting the settle time again. */
  public void forgetWithoutSettling(Claim claim) {
    historyByUid.remove(claim.uid());
    driverByUid.remove(claim.uid());
    ages.forget(claim);
    String key = key(claim);
    Claim current = claimByKey.get(key);
    if (current != null && current.uid().equals(claim.uid())) {
      claimByKey.remove(key);
    }
    deletedUids.add(claim.uid());
  }

  /** Whether the PVC with this UID is among the latest that were deleted. */
  public boolean wasDeleted(String uid) {
    return !uid.isEmpty() && deletedUids.contains(uid);
  }

  /** Whether the last observed version of the PVC has the same health as this one. */
  public boolean hasObserved(Claim claim) {
    FailureHistory history = historyByUid.get(claim.uid());
    return history != null
        && history.lastVersion().health().equals(claim.health())
        && history.lastVersion().nodeHealth().equals(claim.nodeHealth());
  }

  /** Objects unless the PVC has provably had one of the statuses for {@code minAge}. */
  public Optional<Decision> objectionToAge(
      Claim claim, Set<VolumeHealthStatusType> statuses, Duration minAge, Instant now) {
    FailureHistory history = historyByUid.get(claim.uid());
    if (history == null) {
      return Optional.of(
          Decisions.of(Decision.Reason.TOO_EARLY, "The PVC has not been observed yet"));
    }
    return history.evidence().objectionToAge(claim, statuses, minAge, now);
  }

  /** Returns an objection if the failure of an observed PVC may be part of an outage. */
  public Optional<Decision> objectionToOutage(
      Claim claim, Set<VolumeHealthStatusType> statuses, OutageRule.Context context, Instant now) {
    var rule = new OutageRule(historyOf(claim), statuses, context, settleTime, now);
    for (FailureHistory peer : peers(claim)) {
      rule.add(peer);
      if (rule.hasTooManyFailures()) {
        break;
      }
    }
    return rule.objection(
        lastDeletionByDriver.getOrDefault(deletionKey(claim), Instant.MIN), lastRelist);
  }

  /** Since when an observed PVC has provably had one of the statuses; empty if it has none. */
  public Optional<Instant> failedSince(
      Claim claim, Set<VolumeHealthStatusType> statuses, Instant now) {
    return historyOf(claim).evidence().age(claim, statuses, now).map(now::minus);
  }

  /** Whether an observed PVC has one of the statuses, also if only some nodes report that. */
  public boolean hasAnyStatus(Claim claim, Set<VolumeHealthStatusType> statuses, Instant now) {
    if (statuses.stream().anyMatch(claim.health()::has)) {
      return true;
    }
    // A history is missing only after invalid input: two PVCs with the same UID share one history,
    // and deleting either PVC removes it. Callers scan all PVCs with this method, so it stores a
    // new history instead of throwing. As a side effect, the PVC counts as observed again.
    Optional<Period> latest = getOrCreateHistory(claim).latest(statuses);
    return latest.isPresent() && latest.get().isOngoing(now);
  }

  /**
   * When the latest failure of an observed PVC began, whatever its status. A brief recovery does
   * not end a failure. The result is empty if the PVC never failed, or was observed again after a
   * longer recovery.
   */
  public Optional<Instant> unhealthySince(Claim claim) {
    return historyOf(claim).unhealthySince();
  }

  /** The history of a PVC that the caller knows to be observed. Throws for any other PVC. */
  private FailureHistory historyOf(Claim observed) {
    return requireNonNull(historyByUid.get(observed.uid()));
  }

  private FailureHistory getOrCreateHistory(Claim claim) {
    return historyByUid.computeIfAbsent(claim.uid(), uid -> new FailureHistory(ages, claim));
  }

  /** The driver of the PVC's PV; null if that PV has not been observed. */
  private @Nullable String driverOf(Claim claim) {
    return driverByUid.get(claim.uid());
  }

  /**
   * The driver under which the deletion of this PVC is recorded. A deletion restarts the settle
   * time only for PVCs with the same key. All PVCs without a known CSI driver share the empty key.
   */
  private String deletionKey(Claim claim) {
    return nullToEmpty(driverOf(claim));
  }

  /** The histories of the other bound PVCs that may have the same driver. */
  private Iterable<FailureHistory> peers(Claim claim) {
    String driver = driverOf(claim);
    return Iterables.filter(
        historyByUid.values(),
        peer -> {
          Claim other = peer.lastVersion();
          return other.isBound()
              && !other.uid().equals(claim.uid())
              && mayBeSameDriver(driver, driverOf(other));
        });
  }

  /** Whether the drivers are equal, or one is null because it is not known. */
  private static boolean mayBeSameDriver(@Nullable String driver, @Nullable String other) {
    return driver == null || other == null || driver.equals(other);
  }
}

package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatLease;
import io.github.csihealth.reconcile.internal.heartbeat.HeartbeatLease.FilterHalf;
import io.github.csihealth.reconcile.internal.objects.ResourceVersions;
import java.util.BitSet;
import java.util.Collection;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * Tracks which PVCs the heartbeat may cover: all up to a resourceVersion, except for those in a
 * Bloom filter. To <em>cover</em> a PVC is to tell readers that its health is up to date. A PVC is
 * <em>fresh</em> if it stores the health that the last poll found, and so may be covered.
 *
 * <p>The filter has two {@linkplain FilterHalf halves}: HEALTHY for PVCs that look healthy, and
 * UNHEALTHY for the others. This class counts the PVCs of each bit, so that a PVC can also be
 * removed from the filter.
 */
final class HeartbeatCoverage {
  /** How an update has changed the coverage. */
  enum Change {
    NONE,

    /** The heartbeat can cover more PVCs. */
    GREW,

    /** The heartbeat must stop covering a PVC, even if it can also cover others. */
    SHRANK
  }

  /** The halves of the filter that hold each PVC. A PVC that is in neither has no entry. */
  private final Map<String, Set<FilterHalf>> halvesByUid = new HashMap<>();

  private final int[] claimsPerBit = new int[HeartbeatLease.FILTER_BITS];
  private final BitSet exceptions = new BitSet();
  private String upToVersion = HeartbeatLease.NO_VERSION;

  /** The newest resourceVersion of an observed PVC. */
  String upToVersion() {
    return upToVersion;
  }

  /** The bits of both halves of the Bloom filter. Do not modify it. */
  BitSet exceptions() {
    return exceptions;
  }

  /** Recomputes {@link #upToVersion} from all PVCs. Unlike {@link #update}, this can lower it. */
  void recomputeVersion(Collection<TrackedClaim> claims) {
    upToVersion = HeartbeatLease.NO_VERSION;
    for (TrackedClaim claim : claims) {
      if (hasNewerVersion(claim)) {
        upToVersion = claim.observed().resourceVersion();
      }
    }
  }

  private boolean hasNewerVersion(TrackedClaim claim) {
    return claim.isObserved()
        && ResourceVersions.isOlder(upToVersion, claim.observed().resourceVersion());
  }

  /** Records the current state of a PVC. */
  Change update(TrackedClaim claim) {
    boolean isNewer = hasNewerVersion(claim);
    if (isNewer) {
      upToVersion = claim.observed().resourceVersion();
    }
    Change filterChange = updateFilter(claim.uid(), requiredHalves(claim));
    if (filterChange != Change.NONE) {
      return filterChange;
    }
    // The heartbeat is only about monitored PVCs, so another PVC's newer version gains nothing.
    return isNewer && claim.isMonitored() ? Change.GREW : Change.NONE;
  }

  /** Returns the halves of the Bloom filter that must hold the PVC. */
  private static Set<FilterHalf> requiredHalves(TrackedClaim claim) {
    return switch (claim.binding()) {
      case MONITORED, BROKEN -> requiredHalvesOfObserved(claim);
      // The PVC's health is not known, so a reader might look it up in either half.
      case UNOBSERVED -> EnumSet.allOf(FilterHalf.class);
      case FOREIGN, GONE -> Set.of();
    };
  }

  private static Set<FilterHalf> requiredHalvesOfObserved(TrackedClaim claim) {
    if (claim.isFresh()) {
      // Mark a failed check, for HeartbeatLease.coversAllChecks. The PVC stays covered: it is fresh
      // only because another check has found a fault, so readers look it up in the UNHEALTHY half,
      // while FOR_FAILED_CHECKS is an alias of the HEALTHY half.
      boolean hasFailedCheck = claim.desired().isUnknown();
      return hasFailedCheck ? Set.of(FilterHalf.FOR_FAILED_CHECKS) : Set.of();
    }
    // Readers never count an unbound PVC as fresh, so it needs no place in the filter.
    return claim.observed().isBound() ? Set.of(FilterHalf.of(claim.observed())) : Set.of();
  }

  private Change updateFilter(String uid, Set<FilterHalf> halves) {
    Set<FilterHalf> before = halvesByUid.getOrDefault(uid, Set.of());
    if (halves.equals(before)) {
      return Change.NONE;
    }
    if (halves.isEmpty()) {
      halvesByUid.remove(uid);
    } else {
      halvesByUid.put(uid, halves);
    }
    long hash = HeartbeatLease.hash(uid);
    boolean hasSetBit = addToCounts(hash, halves, /* delta= */ 1);
    boolean hasClearedBit = addToCounts(hash, before, /* delta= */ -1);
    if (hasSetBit) {
      return Change.SHRANK; // The filter holds the exceptions, so a new bit reduces the coverage.
    }
    return hasClearedBit ? Change.GREW : Change.NONE;
  }

  /** Adds {@code delta} to the counts of a PVC's bits, and returns whether any bit has flipped. */
  private boolean addToCounts(long hash, Set<FilterHalf> halves, int delta) {
    boolean hasFlipped = false;
    for (FilterHalf half : halves) {
      for (int bit : HeartbeatLease.filterBits(hash, half)) {
        claimsPerBit[bit] += delta;
        boolean isInUse = claimsPerBit[bit] > 0;
        if (exceptions.get(bit) != isInUse) {
          exceptions.set(bit, isInUse);
          hasFlipped = true;
        }
      }
    }
    return hasFlipped;
  }
}

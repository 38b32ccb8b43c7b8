package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.VolumeHealthReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One volume handle: the PVCs that are bound to it, and its report in the last poll. */
final class TrackedVolume {
  /**
   * The volume handle. After a report, this is the String instance that the source passed, so that
   * lookups in the source's maps match by identity, without comparing characters.
   */
  String handle;

  /**
   * The PVCs that are bound to this volume. There can be several, because PVs can share a handle.
   */
  final List<TrackedClaim> claims = new ArrayList<>(1);

  /**
   * The report from the last poll, or null if that poll had none. It is kept for a PVC that is
   * bound before the next poll.
   */
  @Nullable VolumeHealthReport report;

  Instant reportedAt = Instant.EPOCH;

  TrackedVolume(String handle) {
    this.handle = handle;
  }

  boolean hasClaim(Predicate<TrackedClaim> test) {
    for (TrackedClaim claim : claims) {
      if (test.test(claim)) {
        return true;
      }
    }
    return false;
  }
}

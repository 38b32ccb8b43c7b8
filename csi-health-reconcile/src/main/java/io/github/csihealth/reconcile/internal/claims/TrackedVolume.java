package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.VolumeHealthReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One volume handle: the PVCs that are bound to it, and its report in the last poll. */
final class TrackedVolume {
  /** Once reported, the source's own instance, which its maps find without comparing text. */
  String handle;

  /** Several PVs can have the same handle. */
  final List<TrackedClaim> claims = new ArrayList<>(1);

  /** Also for a PVC that is bound before the next poll. Null if the last poll had none. */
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

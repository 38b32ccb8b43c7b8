package io.github.csihealth.reconcile.internal.claims;

import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** One volume handle: the PVCs that are bound to it, and its report in the last poll. */
final class TrackedVolume {
  /** How long a report is kept for a PVC that is not bound yet. */
  private static final Duration MAX_REPORT_AGE = Duration.ofMinutes(10);

  private String handle;

  /**
   * The PVCs that are bound to this volume. There can be several, because PVs can share a handle.
   */
  private final List<TrackedClaim> claims = new ArrayList<>(1);

  /**
   * The report from the last poll, or null if that poll had none. It is kept for a PVC that is
   * bound before the next poll.
   */
  private @Nullable VolumeHealthReport report;

  private Instant reportedAt = Instant.EPOCH;

  TrackedVolume(String handle) {
    this.handle = handle;
  }

  String handle() {
    return handle;
  }

  /**
   * Replaces the handle with the equal String instance that the source of reports uses. Lookups in
   * the source's maps then match by identity, without comparing characters.
   */
  void adoptHandleInstance(String equalHandle) {
    handle = equalHandle;
  }

  @Nullable VolumeHealthReport report() {
    return report;
  }

  Instant reportedAt() {
    return reportedAt;
  }

  /** Whether the last poll had a report for this volume. */
  boolean isInLastPoll() {
    return report != null;
  }

  /** Whether the last report is young enough for a PVC that is bound only now. */
  boolean isReportRecent(Instant now) {
    return reportedAt.plus(MAX_REPORT_AGE).isAfter(now);
  }

  void setReport(VolumeHealthReport next, Instant now) {
    report = next;
    reportedAt = now;
  }

  void dropReport() {
    report = null;
  }

  /** The PVCs that are bound to this volume. Do not modify the list. */
  List<TrackedClaim> claims() {
    return claims;
  }

  void addClaim(TrackedClaim claim) {
    claims.add(claim);
  }

  /** Removes a PVC, and returns whether it was bound to this volume. */
  boolean removeClaim(TrackedClaim claim) {
    return claims.remove(claim);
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

package io.github.csihealth.reconcile.internal.claims;

import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The volumes that have a PVC or a report, by handle. A volume is removed when it has neither. Each
 * poll visits all volumes, so that path must not allocate memory per volume.
 */
final class VolumeIndex {
  private final Map<String, TrackedVolume> byHandle = new LinkedHashMap<>();

  /** Adds a PVC to the volume with this handle, and returns that volume. */
  TrackedVolume attach(TrackedClaim claim, String handle) {
    TrackedVolume volume = byHandle.computeIfAbsent(handle, TrackedVolume::new);
    volume.addClaim(claim);
    return volume;
  }

  /** Removes a PVC from its volume, if it has one. The volume's report stays. */
  void detach(TrackedClaim claim) {
    TrackedVolume volume = byHandle.get(claim.handle());
    if (volume == null) {
      return;
    }
    boolean wasAttached = volume.removeClaim(claim);
    if (wasAttached && !volume.isInLastPoll()) {
      discardIfUnbound(claim.handle());
    }
  }

  /** Discards a volume along with its report, unless a PVC is bound to it. */
  void discardIfUnbound(String handle) {
    if (claimsOf(handle).isEmpty()) {
      byHandle.remove(handle);
    }
  }

  /** Stores the report of the volume with this handle, and returns that volume. */
  TrackedVolume putReport(String handle, VolumeHealthReport report, Instant now) {
    TrackedVolume volume = byHandle.computeIfAbsent(handle, TrackedVolume::new);
    if (!volume.isInLastPoll()) {
      volume.adoptHandleInstance(handle);
    }
    volume.setReport(report, now);
    return volume;
  }

  void dropReport(String handle) {
    TrackedVolume volume = byHandle.get(handle);
    if (volume != null) {
      volume.dropReport();
      discardIfUnbound(handle);
    }
  }

  /** Drops the reports of the volumes that this poll omits. */
  void dropReportsNotIn(Map<String, VolumeHealthReport> poll) {
    for (Iterator<TrackedVolume> volumes = byHandle.values().iterator(); volumes.hasNext(); ) {
      TrackedVolume volume = volumes.next();
      if (!poll.containsKey(volume.handle())) {
        volume.dropReport();
        if (volume.claims().isEmpty()) {
          volumes.remove();
        }
      }
    }
  }

  /** Removes the volumes whose report has waited too long for a PVC. */
  void dropExpiredReports(Instant now) {
    byHandle.values().removeIf(volume -> volume.claims().isEmpty() && !volume.isReportRecent(now));
  }

  Collection<TrackedVolume> all() {
    return byHandle.values();
  }

  List<TrackedClaim> claimsOf(String handle) {
    TrackedVolume volume = byHandle.get(handle);
    return volume == null ? List.of() : volume.claims();
  }

  /** Whether the last poll had a report for this volume. */
  boolean isInLastPoll(String handle) {
    TrackedVolume volume = byHandle.get(handle);
    return volume != null && volume.isInLastPoll();
  }

  Set<String> reportedHandles() {
    return Maps.filterValues(byHandle, TrackedVolume::isInLastPoll).keySet();
  }

  /**
   * Returns the handles of the volumes with a PVC that matches {@code first}, followed by those
   * with a PVC that matches {@code then}. Other volumes are left out.
   */
  List<String> selectHandles(Predicate<TrackedClaim> first, Predicate<TrackedClaim> then) {
    var handles = new ArrayList<String>(byHandle.size());
    var later = new ArrayList<String>();
    for (TrackedVolume volume : byHandle.values()) {
      if (volume.hasClaim(first)) {
        handles.add(volume.handle());
      } else if (volume.hasClaim(then)) {
        later.add(volume.handle());
      }
    }
    handles.addAll(later);
    return Collections.unmodifiableList(handles);
  }
}

package io.github.csihealth.csi.internal.poll;

import io.github.csihealth.model.VolumeHealthReport;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The outcomes of one poll's per-volume calls, which {@link GetCalls} records as the calls end.
 *
 * @param <V> what a call is about: a volume handle, or a volume at one of its paths
 */
public final class GetResults<V> {

  private final Map<V, VolumeHealthReport> reports = new HashMap<>();
  private final Set<V> unimplemented = new HashSet<>();
  private final Set<V> notFound = new HashSet<>();
  private int failureCount;
  private boolean hasTimedOutOrThrottled;
  private boolean wasUnavailable;

  /** Whether any volume began to fail in this poll, other than with {@code NOT_FOUND}. */
  private boolean hasNewFailure;

  GetResults() {}

  /** Returns the report of each volume whose call succeeded. */
  public Map<V, VolumeHealthReport> reports() {
    return reports;
  }

  boolean hasReports() {
    return !reports.isEmpty();
  }

  /** Returns the volumes whose call returned {@code UNIMPLEMENTED}, or is assumed to. */
  Set<V> unimplemented() {
    return unimplemented;
  }

  /** Returns the volumes whose call returned {@code NOT_FOUND}. */
  Set<V> notFound() {
    return notFound;
  }

  /**
   * Returns whether a quota may have rejected calls: none succeeded, or a volume began to fail. A
   * quota rejects different volumes in each poll, whatever its status code. A dead storage array
   * fails the same volumes each time, and must not slow down the polling of the others.
   */
  boolean mayHaveHitQuota() {
    return reports.isEmpty() || hasNewFailure;
  }

  /** Returns whether any call has timed out or was throttled. */
  boolean hasTimedOutOrThrottled() {
    return hasTimedOutOrThrottled;
  }

  /** Returns whether any call has failed in a way that describes the backend, and may pass. */
  boolean hasTransientFailure() {
    return hasTimedOutOrThrottled || wasUnavailable;
  }

  /**
   * Returns whether every call that has ended returned {@code UNIMPLEMENTED}; true if none has
   * ended. Call this before {@link #assumeUnimplemented}, which adds volumes that had no call.
   */
  boolean areAllUnimplemented() {
    return reports.isEmpty() && unimplemented.size() == failureCount;
  }

  void recordReport(V volume, VolumeHealthReport report) {
    reports.put(volume, report);
  }

  /**
   * Records a failed call.
   *
   * @param failedLastTime whether the volume's previous call failed too
   */
  void recordFailure(V volume, Failure failure, boolean failedLastTime) {
    failureCount++;
    if (failure == Failure.NOT_FOUND) {
      notFound.add(volume);
      return;
    }
    if (failure == Failure.NOT_IMPLEMENTED) {
      unimplemented.add(volume);
    }
    if (failure == Failure.TIMED_OUT || failure == Failure.THROTTLED) {
      hasTimedOutOrThrottled = true;
    }
    if (failure == Failure.UNAVAILABLE) {
      wasUnavailable = true;
    }
    if (!failedLastTime) {
      hasNewFailure = true;
    }
  }

  /** Treats these skipped volumes as if their calls had returned {@code UNIMPLEMENTED}. */
  void assumeUnimplemented(Collection<V> skipped) {
    unimplemented.addAll(skipped);
  }
}

package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableMap;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.LinkedHashMap;
import java.util.Set;

/**
 * The result of listing the volumes.
 *
 * @param reports the reports by volume ID; the same instance as for the last list if nothing
 *     changed. For a failed list, they are those of the pages that arrived
 * @param withoutHealth the volumes that a complete list includes without their health
 * @param outcome how the list ended
 */
record ListResult(
    ImmutableMap<String, VolumeHealthReport> reports, Set<String> withoutHealth, Outcome outcome) {

  /** A complete list without entries. */
  static final ListResult EMPTY = new ListResult(ImmutableMap.of(), Set.of(), Outcome.COMPLETE);

  enum Outcome {
    COMPLETE,
    TIMED_OUT,
    THROTTLED,
    /** The list failed in any other way. */
    FAILED
  }

  static ListResult incomplete(ImmutableMap<String, VolumeHealthReport> part, Outcome outcome) {
    return new ListResult(part, Set.of(), outcome);
  }

  boolean isComplete() {
    return outcome == Outcome.COMPLETE;
  }

  boolean isEmpty() {
    return reports.isEmpty() && withoutHealth.isEmpty();
  }

  /** Returns whether the list has an entry for this volume, with or without health. */
  boolean includes(String volume) {
    return reports.containsKey(volume) || withoutHealth.contains(volume);
  }

  boolean hasSameVolumesAs(ListResult other) {
    // Comparing the maps is a shortcut: an unchanged list has the same map instance.
    boolean hasSameReportedVolumes =
        reports.equals(other.reports) || reports.keySet().equals(other.reports.keySet());
    return hasSameReportedVolumes && withoutHealth.equals(other.withoutHealth);
  }

  /** Returns this failed list, with the reports of an earlier failed list added. */
  ListResult mergedWithFailed(ListResult earlier) {
    var both = new LinkedHashMap<>(earlier.reports);
    reports.forEach((volume, report) -> both.merge(volume, report, VolumeHealthReport::plus));
    return new ListResult(ImmutableMap.copyOf(both), withoutHealth, outcome);
  }
}

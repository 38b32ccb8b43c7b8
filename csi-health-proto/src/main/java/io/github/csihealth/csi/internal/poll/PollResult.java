package io.github.csihealth.csi.internal.poll;

import io.github.csihealth.model.VolumeHealthReport;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The output of one poll of a controller plugin.
 *
 * @param reports the reports that are certain, by volume handle
 * @param confirmed tests whether the poll checked a volume successfully
 * @param needsListInterval whether the caller should wait for its whole list interval before the
 *     next poll; see {@code HealthPoller.lists}
 */
record PollResult(
    Map<String, VolumeHealthReport> reports,
    Predicate<String> confirmed,
    boolean needsListInterval) {

  /** Returns a result that confirms exactly the volumes that have a report. */
  static PollResult confirmingReports(
      Map<String, VolumeHealthReport> reports, boolean needsListInterval) {
    return new PollResult(reports, reports::containsKey, needsListInterval);
  }

  /** Returns the result of a failed poll, whose reports may be those of earlier polls. */
  static PollResult confirmingNothing(
      Map<String, VolumeHealthReport> reports, boolean needsListInterval) {
    return new PollResult(reports, volume -> false, needsListInterval);
  }
}

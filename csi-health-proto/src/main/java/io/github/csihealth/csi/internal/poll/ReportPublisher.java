package io.github.csihealth.csi.internal.poll;

import io.github.csihealth.model.VolumeHealthReport;
import java.util.Map;

/**
 * Passes reports and failed calls to the user's callbacks. An exception from a callback becomes a
 * problem of the poll, and the poll continues.
 */
final class ReportPublisher {

  private final Options options;
  private final Problems problems;
  private final MissingVolumes missing;

  ReportPublisher(Options options, Problems problems, MissingVolumes missing) {
    this.options = options;
    this.problems = problems;
    this.missing = missing;
  }

  /** Calls {@link #recordAndPublish} for each report. */
  void recordAndPublishAll(Map<String, VolumeHealthReport> reports) {
    reports.forEach(this::recordAndPublish);
  }

  /**
   * Records that the volume is not missing, and passes its report to {@code onReport}. The two go
   * together, so that a volume never stays missing after the user has received a report for it.
   */
  void recordAndPublish(String volume, VolumeHealthReport report) {
    missing.recordReport(volume);
    try {
      options.onReport().accept(volume, report);
    } catch (RuntimeException e) {
      problems.add("onReport", e, volume);
    }
  }

  /** Passes a volume whose call has failed to {@code onFailure}. */
  void publishFailure(String volume) {
    try {
      options.onFailure().accept(volume);
    } catch (RuntimeException e) {
      problems.add("onFailure", e, volume);
    }
  }
}

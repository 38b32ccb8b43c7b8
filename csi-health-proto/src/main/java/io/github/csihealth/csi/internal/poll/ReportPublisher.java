package io.github.csihealth.csi.internal.poll;

import io.github.csihealth.model.VolumeHealthReport;

/**
 * Passes reports and failed calls to the user's callbacks. An exception from a callback becomes a
 * problem of the poll, and the poll continues.
 */
final class ReportPublisher {

  private final Options options;
  private final Problems problems;

  ReportPublisher(Options options, Problems problems) {
    this.options = options;
    this.problems = problems;
  }

  /** Passes a volume's report to {@code onReport}. */
  void publishReport(String volume, VolumeHealthReport report) {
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

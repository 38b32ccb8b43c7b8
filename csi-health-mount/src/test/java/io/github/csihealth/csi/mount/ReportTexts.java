package io.github.csihealth.csi.mount;

import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Reports as texts that a test can compare. */
final class ReportTexts {
  private ReportTexts() {}

  /** Returns "Healthy", or all conditions of a report, joined by " + ". */
  static String text(HealthReport<?> report) {
    return report.isHealthy()
        ? "Healthy"
        : Stream.concat(report.faults().stream(), report.unknownConditions().stream())
            .map(Object::toString)
            .collect(Collectors.joining(" + "));
  }

  /** Like {@link #text}, but with only the reason of each condition. */
  static String reasons(VolumeHealthReport report) {
    return report.isHealthy()
        ? "Healthy"
        : Stream.concat(report.faults().stream(), report.unknownConditions().stream())
            .map(VolumeHealthCondition::reason)
            .collect(Collectors.joining(" + "));
  }
}

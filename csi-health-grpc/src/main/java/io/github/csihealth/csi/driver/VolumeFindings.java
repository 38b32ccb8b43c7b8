package io.github.csihealth.csi.driver;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.mapping.Markers;
import io.github.csihealth.csi.internal.mapping.PartialReports;
import io.github.csihealth.csi.internal.mapping.RepeatedEntries;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;

/**
 * A volume's conditions, in the two forms that responses need. While a check fails, the conditions
 * that were found earlier are <i>repeated</i>, so that callers do not clear them.
 *
 * <p>A report is <i>wholly unknown</i> if it is unknown and has no adverse condition.
 *
 * @param plain the conditions without a marker for the repeated ones, for the kubelet and the
 *     legacy {@code VolumeCondition}
 * @param marked the conditions with that marker, for the controller's health RPCs; see {@link
 *     RepeatedEntries}
 */
record VolumeFindings(VolumeHealth plain, VolumeHealth marked) {

  /** The list entry of a volume whose health is wholly unknown, still without its volume ID. */
  private static final VolumeHealth UNKNOWN =
      VolumeHealth.newBuilder().addHealthStatuses(Markers.CHECK_FAILED).build();

  /**
   * Converts a report to both forms.
   *
   * @param current the source's latest report
   * @param all the latest report with the repeated conditions
   * @throws io.grpc.StatusRuntimeException if {@code all} is wholly unknown, which must fail an RPC
   *     for one volume
   */
  static VolumeFindings of(String volumeId, VolumeHealthReport current, VolumeHealthReport all) {
    return new VolumeFindings(
        HealthMapping.toMessage(volumeId, all), markRepeats(volumeId, current, all));
  }

  /** Returns all conditions, and marks those that the current report lacks as repeated. */
  static VolumeHealth markRepeats(
      String volumeId, VolumeHealthReport current, VolumeHealthReport all) {
    var found = new ArrayList<VolumeHealthCondition>();
    var repeated = new ArrayList<VolumeHealthCondition>();
    for (VolumeHealthCondition condition : all.faults()) {
      if (current.faults().contains(condition)) {
        found.add(condition);
      } else {
        repeated.add(condition);
      }
    }
    if (repeated.isEmpty()) {
      return toMessageOrUnknown(volumeId, current); // The current report has all conditions.
    }
    // Repeats mean that a check has failed, so the found conditions go in a partly unknown report.
    return RepeatedEntries.prepend(
        toMessageOrUnknown(volumeId, VolumeHealthReport.of(repeated)),
        toMessageOrUnknown(volumeId, PartialReports.ofVolume(found)));
  }

  /**
   * Returns the CSI message of a report, or a {@code HealthUnknown} entry if the report is wholly
   * unknown. A list needs that entry, because a volume that it omits counts as healthy.
   */
  static VolumeHealth toMessageOrUnknown(String volumeId, VolumeHealthReport report) {
    if (report.state() == HealthState.UNKNOWN) {
      return UNKNOWN.toBuilder().setVolumeId(volumeId).build();
    }
    return HealthMapping.toMessage(volumeId, report);
  }
}

package io.github.csihealth.csi.driver;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.mapping.PartialReports;
import io.github.csihealth.csi.internal.mapping.RepeatedEntries;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;

/**
 * A volume's conditions, including the earlier ones that are repeated while a check fails.
 *
 * @param plain for the kubelet and the legacy {@code VolumeCondition}
 * @param marked for the controller's health RPCs; see {@link RepeatedEntries}
 */
record VolumeFindings(VolumeHealth plain, VolumeHealth marked) {

  /** Throws if {@code all} is wholly unknown, which must fail an RPC for one volume. */
  static VolumeFindings of(String volumeId, VolumeHealthReport current, VolumeHealthReport all) {
    return new VolumeFindings(
        HealthMapping.toMessage(volumeId, all), markRepeats(volumeId, current, all));
  }

  /** Returns all conditions, and marks those that the current report lacks as repeated. */
  static VolumeHealth markRepeats(
      String volumeId, VolumeHealthReport current, VolumeHealthReport all) {
    var found = new ArrayList<VolumeHealthCondition>();
    var repeated = new ArrayList<VolumeHealthCondition>();
    for (VolumeHealthCondition condition : all.conditions()) {
      if (current.conditions().contains(condition)) {
        found.add(condition);
      } else {
        repeated.add(condition);
      }
    }
    if (repeated.isEmpty()) {
      return ListPages.health(volumeId, current);
    }
    return RepeatedEntries.prepend(
        ListPages.health(volumeId, VolumeHealthReport.of(repeated)),
        ListPages.health(volumeId, PartialReports.ofVolume(found)));
  }
}

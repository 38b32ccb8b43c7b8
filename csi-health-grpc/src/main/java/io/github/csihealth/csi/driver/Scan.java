package io.github.csihealth.csi.driver;

import com.google.common.collect.Sets;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.Map;
import java.util.Set;

/**
 * The result of one call of the {@link HealthService#list} or {@link HealthService#listFaults}
 * source.
 *
 * @param reports the sanitized reports by volume ID, including the healthy ones
 * @param created the IDs from {@link HealthService#createdVolumes}; empty if that is not set
 * @param hasOnlyFaults whether the source leaves out the healthy volumes
 * @param startNanos when the call began. Its age counts from then, as its oldest report may
 */
record Scan(
    Map<String, VolumeHealthReport> reports,
    Set<String> created,
    boolean hasOnlyFaults,
    long startNanos) {

  /**
   * Returns a view of the created volumes that the scan has seen on the backend. It is empty for a
   * source of faults, because a backend may keep an alert after its volume is gone.
   */
  Set<String> foundVolumes() {
    if (hasOnlyFaults) {
      return Set.of();
    }
    return Sets.filter(created, id -> reports.containsKey(id) && provesExistence(reports.get(id)));
  }

  /** Returns whether a report shows that the backend has its volume. */
  static boolean provesExistence(VolumeHealthReport report) {
    return report.state() != HealthState.UNKNOWN && !CreatedVolumes.isDeletion(report);
  }

  /** Returns whether the scan leaves a volume's health open, as after the loss of its page. */
  boolean lacks(String volumeId) {
    VolumeHealthReport report = reports.get(volumeId);
    if (report == null) {
      return !hasOnlyFaults && created.contains(volumeId);
    }
    return report.state() == HealthState.UNKNOWN;
  }
}

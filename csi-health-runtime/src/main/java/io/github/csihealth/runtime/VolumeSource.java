package io.github.csihealth.runtime;

import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import java.util.Map;

/**
 * Supplies a {@link HealthMonitor} with the health of specific volumes from your storage system.
 */
@FunctionalInterface
public interface VolumeSource {

  /**
   * Returns the current health of these volumes. The monitor calls it once per poll.
   *
   * @param volumeHandles the {@code spec.csi.volumeHandle} of each bound PersistentVolume of the
   *     driver
   * @return the reports by volume handle. An omitted volume keeps its last known health, so return
   *     {@link VolumeHealthReport#HEALTHY} for a healthy one. If the backend confirms that a volume
   *     was deleted, return a condition with the status {@code INACCESSIBLE} and the reason {@code
   *     VolumeNotFound}
   * @throws Exception if the health cannot be determined. The poll then fails, as it does after a
   *     timeout, and all PersistentVolumeClaims keep their last known health
   */
  Map<String, VolumeHealthReport> health(List<String> volumeHandles) throws Exception;
}

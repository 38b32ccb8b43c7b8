package io.github.csihealth.runtime;

import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;
import java.util.Map;

/** Gets the health of the given volumes from your storage system. */
@FunctionalInterface
public interface VolumeSource {

  /**
   * Polls once. An exception or a timeout is a failed poll: all PVCs keep their last known health.
   *
   * @param volumeHandles the {@code spec.csi.volumeHandle} of each bound PV of the driver
   * @return reports by volume handle. An omitted volume keeps its last known health, so return
   *     {@link VolumeHealthReport#HEALTHY} for a healthy one
   */
  Map<String, VolumeHealthReport> health(List<String> volumeHandles) throws Exception;
}

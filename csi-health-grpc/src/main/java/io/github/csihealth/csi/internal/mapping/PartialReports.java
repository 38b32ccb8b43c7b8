package io.github.csihealth.csi.internal.mapping;

import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.List;

/** Creates partly unknown reports: some checks found these conditions, and another one failed. */
public final class PartialReports {

  private PartialReports() {}

  public static VolumeHealthReport ofVolume(List<VolumeHealthCondition> found) {
    return VolumeHealthReport.combine(
        List.of(VolumeHealthReport.of(found), VolumeHealthReport.UNKNOWN));
  }

  public static StorageHealthReport ofStorage(List<StorageHealthCondition> found) {
    return StorageHealthReport.combine(
        List.of(StorageHealthReport.of(found), StorageHealthReport.UNKNOWN));
  }
}

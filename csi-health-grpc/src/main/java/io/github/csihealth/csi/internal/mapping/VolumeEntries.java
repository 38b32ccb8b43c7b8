package io.github.csihealth.csi.internal.mapping;

import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.util.List;

/** Reads the entries of a {@code VolumeHealth} message as the driver sent them. */
public final class VolumeEntries {

  private VolumeEntries() {}

  /** Converts all entries to a report, including the {@linkplain RepeatedEntries repeated} ones. */
  public static VolumeHealthReport toReport(VolumeHealth health) {
    if (health.getHealthStatusesCount() == 0) {
      return health.getVolumeId().isEmpty()
          ? VolumeHealthReport.UNKNOWN
          : VolumeHealthReport.HEALTHY;
    }
    List<VolumeHealthEntry> entries = health.getHealthStatusesList();
    boolean hasFault = entries.stream().anyMatch(VolumeEntries::isFault);
    boolean isPartlyUnknown = hasFault && entries.contains(Markers.CHECK_FAILED);
    var conditions =
        entries.stream()
            .filter(entry -> !(isPartlyUnknown && Markers.isMarker(entry)))
            .map(entry -> toVolumeHealthCondition(entry, hasFault))
            .toList();
    return isPartlyUnknown
        ? PartialReports.ofVolume(conditions)
        : VolumeHealthReport.of(conditions);
  }

  private static boolean isFault(VolumeHealthEntry entry) {
    return EntryFields.statusOf(entry) != VolumeHealthStatusType.UNKNOWN;
  }

  private static VolumeHealthCondition toVolumeHealthCondition(
      VolumeHealthEntry entry, boolean isBesideFault) {
    return new VolumeHealthCondition(
        EntryFields.statusOf(entry),
        entry.getReason(),
        entry.getMessage(),
        EntryFields.statusText(entry.getStatusValue(), isBesideFault));
  }
}

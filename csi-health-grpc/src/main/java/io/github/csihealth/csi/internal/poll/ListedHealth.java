package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.mapping.EntryFields;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Collects the entries of a list into reports. The reports are kept from one list to the next, so
 * that an unchanged entry allocates nothing, whatever its position in the list.
 *
 * <p>For each list, call {@link #startList}, then {@link #add} for each entry, and then {@link
 * #completeList} or {@link #abandonList}. To restart a list, call {@link #startList} again.
 */
final class ListedHealth {

  /** A list number that no list has, because lists are numbered from 1. */
  private static final int NEVER_LISTED = 0;

  private static final class Volume {
    private final String id;
    private VolumeHealthReport report = VolumeHealthReport.HEALTHY;

    /** The number of the last list that included the volume. */
    private int lastListNumber = NEVER_LISTED;

    private Volume(String id) {
      this.id = id;
    }
  }

  private final Map<String, Volume> volumes = new HashMap<>();

  /**
   * The volume at each position of the last list. The next list often has the same order, which
   * saves the lookup in {@link #volumes}.
   */
  private final List<Volume> volumesByPosition = new ArrayList<>();

  /** The number of the current list. */
  private int listNumber;

  /** How many entries the current list has had so far. */
  private int entryCount;

  /** How many distinct volumes the current list has had so far. A volume may have many entries. */
  private int volumeCount;

  /** The reports of the last complete list. */
  private ImmutableMap<String, VolumeHealthReport> reports = ImmutableMap.of();

  /** Whether {@link #volumes} may differ from {@link #reports}. */
  private boolean mayHaveChanged;

  void startList() {
    listNumber++;
    entryCount = 0;
    volumeCount = 0;
  }

  /**
   * Adds the next entry. If the list repeats a volume, the conditions of its entries are merged.
   */
  void add(VolumeHealth health) {
    Volume volume = placeAtNextPosition(health.getVolumeId());
    mayHaveChanged |= volume.lastListNumber == NEVER_LISTED;
    if (isInCurrentList(volume)) {
      setReport(volume, volume.report.plus(HealthMapping.toReport(health)));
      return;
    }
    volume.lastListNumber = listNumber;
    volumeCount++;
    if (!isCertainlySame(volume.report, health)) {
      setReport(volume, HealthMapping.toReport(health));
    }
  }

  private boolean isInCurrentList(Volume volume) {
    return volume.lastListNumber == listNumber;
  }

  private void setReport(Volume volume, VolumeHealthReport report) {
    mayHaveChanged |= !report.equals(volume.report);
    volume.report = report;
  }

  /**
   * Returns whether a message has the same conditions as a report, in the same order, without
   * allocating another report. False does not prove that they differ.
   */
  private static boolean isCertainlySame(VolumeHealthReport report, VolumeHealth health) {
    List<VolumeHealthCondition> conditions = report.faults();
    if (conditions.size() != health.getHealthStatusesCount() || !report.problems().isEmpty()) {
      return false;
    }
    for (int i = 0; i < conditions.size(); i++) {
      VolumeHealthCondition condition = conditions.get(i);
      VolumeHealthEntry entry = health.getHealthStatuses(i);
      if (condition.status() != EntryFields.statusOf(entry)
          || !condition.reason().equals(entry.getReason())
          || !condition.message().equals(entry.getMessage())) {
        return false;
      }
    }
    return true;
  }

  /**
   * Records the volume with this ID as the list's next entry, and returns it, creating it if new.
   */
  private Volume placeAtNextPosition(String id) {
    int position = entryCount++;
    boolean isKnownPosition = position < volumesByPosition.size();
    if (isKnownPosition && volumesByPosition.get(position).id.equals(id)) {
      return volumesByPosition.get(position);
    }
    Volume volume = volumes.computeIfAbsent(id, Volume::new);
    if (isKnownPosition) {
      volumesByPosition.set(position, volume);
    } else {
      volumesByPosition.add(volume);
    }
    return volume;
  }

  /**
   * Ends a complete list, and returns its reports. If they are unchanged, the map is the same
   * instance as last time.
   */
  ImmutableMap<String, VolumeHealthReport> completeList() {
    volumesByPosition.subList(entryCount, volumesByPosition.size()).clear();
    if (volumeCount < volumes.size()) {
      volumes.values().removeIf(volume -> !isInCurrentList(volume));
      mayHaveChanged = true;
    }
    if (mayHaveChanged) {
      mayHaveChanged = false;
      ImmutableMap<String, VolumeHealthReport> current = reportsOfCurrentList();
      if (!current.equals(reports)) {
        reports = current;
      }
    }
    return reports;
  }

  /**
   * Ends a failed list. The stored entries are dropped, or they would accumulate while lists keep
   * failing.
   */
  void abandonList() {
    volumes.clear();
    volumesByPosition.clear();
    mayHaveChanged = true;
  }

  /** Returns the reports that the current list has had so far. */
  ImmutableMap<String, VolumeHealthReport> reportsOfCurrentList() {
    return ImmutableMap.copyOf(
        Maps.transformValues(
            Maps.filterValues(volumes, this::isInCurrentList), volume -> volume.report));
  }
}

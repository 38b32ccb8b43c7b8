package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.mapping.EntryFields;
import io.github.csihealth.csi.internal.mapping.RepeatedEntries;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The health of the volumes that a driver lists. It is kept from one list to the next, so that an
 * unchanged entry allocates nothing, whatever its position in the list.
 */
final class ListedHealth {

  private static final class Volume {
    private final String id;
    private VolumeHealthReport report = VolumeHealthReport.HEALTHY;

    /** The number of the last list that names the volume; 0 if it is new. */
    private int list;

    private Volume(String id) {
      this.id = id;
    }
  }

  private final Map<String, Volume> volumes = new HashMap<>();

  /** The volume of each entry in the last list. The next list often has the same order. */
  private final List<Volume> order = new ArrayList<>();

  private int list;
  private int entries;
  private int volumesInList;

  private ImmutableMap<String, VolumeHealthReport> reports = ImmutableMap.of();
  private boolean isChanged;

  void startList() {
    list++;
    entries = 0;
    volumesInList = 0;
  }

  void add(VolumeHealth health) {
    Volume volume = nextVolume(health.getVolumeId());
    isChanged |= volume.list == 0;
    boolean isNamedAgain = volume.list == list;
    if (!isNamedAgain) {
      volume.list = list;
      volumesInList++;
      if (isSame(volume.report, health)) {
        return;
      }
    }
    VolumeHealthReport said = HealthMapping.toReport(RepeatedEntries.skip(health));
    VolumeHealthReport report = isNamedAgain ? volume.report.plus(said) : said;
    isChanged |= !report.equals(volume.report);
    volume.report = report;
  }

  /**
   * Returns whether a message has the same conditions as a report, in the same order, without
   * allocating another report. False does not prove that they differ.
   */
  private static boolean isSame(VolumeHealthReport report, VolumeHealth health) {
    List<VolumeHealthCondition> conditions = report.conditions();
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

  private Volume nextVolume(String id) {
    int entry = entries++;
    if (entry < order.size() && order.get(entry).id.equals(id)) {
      return order.get(entry);
    }
    Volume volume = volumes.computeIfAbsent(id, Volume::new);
    if (entry < order.size()) {
      order.set(entry, volume);
    } else {
      order.add(volume);
    }
    return volume;
  }

  /**
   * Ends a complete list, and returns its reports. If they are unchanged, the map is the same
   * instance as last time.
   */
  ImmutableMap<String, VolumeHealthReport> complete() {
    order.subList(entries, order.size()).clear();
    if (volumesInList < volumes.size()) {
      volumes.values().removeIf(volume -> volume.list != list);
      isChanged = true;
    }
    if (isChanged) {
      isChanged = false;
      ImmutableMap<String, VolumeHealthReport> now = soFar();
      reports = now.equals(reports) ? reports : now;
    }
    return reports;
  }

  /**
   * Ends a failed list, and returns the reports that it had so far. The stored entries are dropped,
   * or they would accumulate while lists keep failing.
   */
  ImmutableMap<String, VolumeHealthReport> abandon() {
    ImmutableMap<String, VolumeHealthReport> part = soFar();
    volumes.clear();
    order.clear();
    isChanged = true;
    return part;
  }

  private ImmutableMap<String, VolumeHealthReport> soFar() {
    return ImmutableMap.copyOf(
        Maps.transformValues(
            Maps.filterValues(volumes, volume -> volume.list == list), volume -> volume.report));
  }
}

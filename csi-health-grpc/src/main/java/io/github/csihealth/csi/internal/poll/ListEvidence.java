package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * What a complete list proves, together with the per-volume calls that followed it.
 *
 * @param driver what the driver supports
 * @param list the complete list
 * @param isListMainSource whether the poll's health comes mainly from the list, not from the calls
 * @param inDoubt the volumes that have no report in the list, and cannot be assumed healthy
 * @param audited the {@link CentralAudit}'s sample of the other unlisted volumes
 * @param responses the results of the calls for both sets of volumes
 * @param audit the result of the {@link CautiousAudit}
 */
record ListEvidence(
    ControllerFeatures driver,
    ListResult list,
    boolean isListMainSource,
    Set<String> inDoubt,
    Set<String> audited,
    GetResults<String> responses,
    CautiousAudit.Result audit) {

  /**
   * Returns the reports from the per-volume calls. Those of healthy audited volumes are left out,
   * so that the poll's result does not vary with the sample.
   */
  Map<String, VolumeHealthReport> followUpReports() {
    var reports = new HashMap<>(responses.reports());
    reports
        .entrySet()
        .removeIf(entry -> !inDoubt.contains(entry.getKey()) && entry.getValue().isHealthy());
    reports.putAll(audit.faults());
    return reports;
  }

  /**
   * Returns the volumes in doubt whose call returned {@code UNIMPLEMENTED}, so that only repeated
   * omission from the list can prove their recovery. If the driver lists healthy volumes too,
   * omission proves no recovery, and the result is empty.
   */
  Collection<String> unanswerable() {
    if (driver.listsAllVolumes()) {
      return List.of();
    }
    return Sets.difference(responses.unimplemented(), audited);
  }

  /**
   * Returns the volumes that have conditions, although a central controller's health list omits
   * them. The result is empty for other drivers, whose lists may omit such volumes.
   */
  Set<String> wronglyOmitted() {
    if (!driver.isCentralWithHealthList()) {
      return Set.of();
    }
    return Maps.filterValues(followUpReports(), report -> !report.faults().isEmpty()).keySet();
  }

  /**
   * Returns false if the driver has volumes, but its {@code ListVolumes} has no condition for any
   * of them. A health list without entries does carry health: it means that all are healthy.
   */
  boolean listCarriesHealth() {
    if (!driver.listsAllVolumes()) {
      return true;
    }
    return !list.reports().isEmpty() || !foundAnyVolume();
  }

  /**
   * Returns whether the list shows that the backend can still find volumes. Otherwise, {@code
   * NOT_FOUND} may come from an outage.
   */
  boolean listFindsVolumes() {
    if (driver.hasHealthList()) {
      // Only a healthy list entry counts. A driver whose backend is down may still list volumes,
      // with a condition that reports the outage.
      return list.reports().containsValue(VolumeHealthReport.HEALTHY);
    }
    return !list.isEmpty();
  }

  /**
   * Returns whether the calls show that the backend works. The cautious audit can only back up a
   * list that has entries, so that it leads to no deletion by itself.
   */
  boolean callsFindVolumes() {
    return responses.hasReports() || (!list.isEmpty() && audit.hasFoundHealthyVolume());
  }

  private boolean foundAnyVolume() {
    return !list.isEmpty() || responses.hasReports();
  }

  /**
   * Returns a test for whether the poll checked a volume successfully: the volume has a report, or
   * its omission from the list shows that it is healthy.
   *
   * @param reports the reports that the poll returns
   */
  Predicate<String> confirmedVolumes(Map<String, VolumeHealthReport> reports) {
    // A list that omits an unhealthy volume does not prove that the other omitted ones are healthy.
    boolean omissionMeansHealthy = !driver.listsAllVolumes() && wronglyOmitted().isEmpty();
    Set<String> needOwnReport = Sets.union(inDoubt, responses.notFound());
    return volume -> {
      if (reports.containsKey(volume) || responses.reports().containsKey(volume)) {
        return true;
      }
      return omissionMeansHealthy
          && !needOwnReport.contains(volume)
          && !audit.unfound().contains(volume);
    };
  }
}

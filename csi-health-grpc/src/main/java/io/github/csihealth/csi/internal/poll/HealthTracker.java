package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.RecoveryTracker;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiConsumer;

/**
 * Keeps the health that the polls have proven for a driver's volumes, and publishes it. It makes no
 * calls.
 *
 * <p>{@link RecoveryTracker} decides what each poll proves. Those reports normally replace all
 * earlier ones. If the list has failed, this class repeats the earlier reports, and adds to them.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>To <i>publish</i> a report is to pass it to the user's {@code onReport} callback. An
 *       exception from the callback becomes a problem of the poll, and the poll continues.
 *   <li>The <i>follow-up</i> is the per-volume calls after a complete list, for some of the volumes
 *       that it omits. The <i>fallback</i> is a call for each volume after failed lists.
 *   <li>An omitted volume is <i>unanswerable</i> if its follow-up call returns {@code
 *       UNIMPLEMENTED}. {@code RecoveryTracker} counts such a volume as healthy once two complete
 *       lists in a row have omitted it. Each poll without a complete list restarts that count.
 * </ul>
 *
 * <p>Each poll ends with one of the methods whose names start with {@code end}. That method
 * publishes the reports that were not published as they arrived, and returns all reports that are
 * safe to store, by volume handle.
 */
final class HealthTracker {

  private final RecoveryTracker recoveries = RecoveryTracker.of();
  private final MissingVolumes missing;
  private final BiConsumer<String, VolumeHealthReport> onReport;
  private final Problems problems;

  /** The result of the last poll, by volume handle. */
  private Map<String, VolumeHealthReport> reports = ImmutableMap.of();

  /** The volumes that had a report after the last poll whose list did not fail. */
  private Set<String> volumesOfLastCompletePoll = Set.of();

  HealthTracker(
      MissingVolumes missing, BiConsumer<String, VolumeHealthReport> onReport, Problems problems) {
    this.missing = missing;
    this.onReport = onReport;
    this.problems = problems;
  }

  /**
   * Discards any evidence that the volume was deleted, and then publishes its report. This order
   * ensures that a volume no longer counts as missing when the user gets its report. The per-volume
   * calls pass their reports here as they arrive.
   *
   * <p>A failed poll also passes the earlier reports that it repeats. Those discard no evidence,
   * because a volume that {@link MissingVolumes} suspects of being deleted has no report to repeat:
   * the poll that made it a suspect also dropped its report.
   */
  void recordAndPublish(String volume, VolumeHealthReport report) {
    missing.recordReport(volume);
    try {
      onReport.accept(volume, report);
    } catch (RuntimeException e) {
      problems.add("onReport", e, volume);
    }
  }

  void recordAndPublishAll(Map<String, VolumeHealthReport> found) {
    found.forEach(this::recordAndPublish);
  }

  /**
   * Records a failed list whose entries are not used, such as one that the poll is about to retry.
   * It changes no report, but the lists before and after it no longer count as two complete lists
   * in a row.
   */
  void recordFailedList() {
    recoveries.startPoll(List.of()).listFailed();
  }

  /** Ends a poll that had a complete list and its follow-up. */
  Map<String, VolumeHealthReport> endWithFollowUp(ListEvidence evidence) {
    Collection<String> unanswerable = evidence.unanswerable();
    endWithCompleteList(evidence.list(), evidence.followUpReports(), unanswerable);
    // The reports of the list and the calls are already published. That leaves the healthy reports
    // of the unanswerable volumes that two lists in a row have omitted.
    recordAndPublishAll(Maps.filterKeys(reports, unanswerable::contains));
    return reports;
  }

  /** Ends a poll that had a complete list of a driver without per-volume calls. */
  Map<String, VolumeHealthReport> endWithListAlone(ListResult list) {
    recordAndPublishAll(list.reports());
    endWithCompleteList(list, /* responses= */ Map.of(), /* unanswerable= */ List.of());
    return reports;
  }

  private void endWithCompleteList(
      ListResult list, Map<String, VolumeHealthReport> responses, Collection<String> unanswerable) {
    RecoveryTracker.Poll outcomes = recoveries.startPoll(unanswerable);
    outcomes.listed(list.reports());
    outcomes.pageEnded(/* nextToken= */ "");
    responses.forEach(outcomes::callSucceeded);
    // Omissions count only for the unanswerable volumes. Any other volume needs a response.
    for (String volume : outcomes.volumesToCall(/* storedFaults= */ List.of())) {
      if (!unanswerable.contains(volume)) {
        outcomes.callFailed(volume);
      }
    }
    replaceReports(outcomes.finish());
  }

  /**
   * Ends a poll that called each volume, and did not list. The reports of the calls, which were
   * published as they arrived, replace all earlier ones.
   */
  Map<String, VolumeHealthReport> endWithCalls(GetResults<String> responses) {
    RecoveryTracker.Poll outcomes = recoveries.startPoll(List.of());
    responses.reports().forEach(outcomes::callSucceeded);
    replaceReports(outcomes.finish());
    return reports;
  }

  /** Ends a poll that called each volume after its list had failed. Earlier reports are kept. */
  Map<String, VolumeHealthReport> endWithFallback(
      Poll poll, ListResult failedList, GetResults<String> responses) {
    Map<String, VolumeHealthReport> fresh = responses.reports();
    addToEarlierReports(poll, failedList.reports(), fresh);
    // The fresh reports were published as they arrived.
    recordAndPublishAll(Maps.filterKeys(reports, volume -> !fresh.containsKey(volume)));
    return reports;
  }

  /** Ends a poll that had only a failed list, whose conditions are added to the earlier reports. */
  Map<String, VolumeHealthReport> endWithFailedList(Poll poll, ListResult failedList) {
    addToEarlierReports(poll, failedList.reports(), /* responses= */ Map.of());
    recordAndPublishAll(reports);
    return reports;
  }

  /** Ends a poll whose capabilities call failed, and repeats the earlier reports. */
  Map<String, VolumeHealthReport> endWithoutCapabilities() {
    recordFailedList();
    recordAndPublishAll(reports);
    return reports;
  }

  /**
   * Adds the conditions of a failed list to the earlier reports, and puts the responses in place of
   * their volumes' reports.
   */
  private void addToEarlierReports(
      Poll poll, Map<String, VolumeHealthReport> part, Map<String, VolumeHealthReport> responses) {
    Set<String> unhealthy = new HashSet<>(poll.unhealthy());
    RecoveryTracker.Poll outcomes = recoveries.startPoll(List.of());
    var merged = new HashMap<>(reports);
    part.forEach((volume, entry) -> {
      VolumeHealthReport response = responses.get(volume);
      if (response != null && !response.isUnknown()) {
        return; // The response replaces the entry.
      }
      // An entry need not become partly unknown if there are no other stored conditions to keep,
      // or the earlier report has them.
      boolean mayLackStoredConditions = unhealthy.contains(volume) && !hasKnownReport(volume);
      if (mayLackStoredConditions || response != null) {
        outcomes.listed(volume, entry);
      } else if (!entry.faults().isEmpty()) {
        merged.merge(volume, entry, VolumeHealthReport::plus);
      }
    });
    outcomes.listFailed();
    responses.forEach(outcomes::callSucceeded);

    // Limit memory while lists keep failing. A report is still needed if its volume is polled, has
    // stored conditions, is in this partial list, or had a report after the last complete list.
    Set<String> polled = poll.volumes().toSet();
    merged
        .keySet()
        .removeIf(volume -> {
          boolean isStillNeeded =
              polled.contains(volume)
                  || unhealthy.contains(volume)
                  || part.containsKey(volume)
                  || volumesOfLastCompletePoll.contains(volume);
          return !isStillNeeded;
        });
    outcomes
        .finish()
        .forEach((volume, report) -> {
          if (responses.containsKey(volume)) {
            merged.put(volume, report);
          } else {
            merged.merge(volume, report, VolumeHealthReport::plus);
          }
        });
    setReports(merged);
  }

  private boolean hasKnownReport(String volume) {
    VolumeHealthReport report = reports.get(volume);
    return report != null && !report.isUnknown();
  }

  private void replaceReports(Map<String, VolumeHealthReport> next) {
    setReports(next);
    volumesOfLastCompletePoll = reports.keySet();
  }

  /** Sets the reports, but keeps the old instance if nothing has changed. */
  private void setReports(Map<String, VolumeHealthReport> next) {
    if (!next.equals(reports)) {
      reports = ImmutableMap.copyOf(next);
    }
  }
}

package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ProvenHealth;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;

/**
 * Keeps the health that the polls have proven for a driver's volumes, and publishes it. It makes no
 * calls.
 *
 * <p>{@link ProvenHealth} holds the reports. Its method {@code completed} replaces them all with
 * those of the current poll. Its method {@code failed} keeps the earlier reports, and adds what a
 * poll with a failed list has found.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>To <i>publish</i> a report is to pass it to the user's {@code onReport} callback. An
 *       exception from the callback becomes a problem of the poll, and the poll continues.
 *   <li>The <i>follow-up</i> is the per-volume calls after a complete list, for some of the volumes
 *       that it omits. The <i>fallback</i> is a call for each volume after failed lists.
 *   <li>An omitted volume is <i>unanswerable</i> if its follow-up call returns {@code
 *       UNIMPLEMENTED}. {@code ProvenHealth} counts such a volume as healthy once two complete
 *       lists in a row have omitted it. Each call of {@code failed} restarts that count.
 * </ul>
 *
 * <p>Each poll ends with one of the methods whose names start with {@code end}. That method
 * publishes the reports that were not published as they arrived, and returns all reports that are
 * safe to store, by volume handle.
 */
final class HealthTracker {

  /** Tells {@code ProvenHealth.failed} that there are no list entries to add. */
  private static final ImmutableMap<String, VolumeHealthReport> NO_PARTIAL_LIST = ImmutableMap.of();

  private final ProvenHealth provenHealth = new ProvenHealth();
  private final MissingVolumes missing;
  private final BiConsumer<String, VolumeHealthReport> onReport;
  private final Problems problems;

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

  void recordAndPublishAll(Map<String, VolumeHealthReport> reports) {
    reports.forEach(this::recordAndPublish);
  }

  /**
   * Records a failed list that the poll is about to retry. It changes no report, but the lists
   * before and after it no longer count as two complete lists in a row.
   */
  void recordListBeforeRetry(Poll poll) {
    provenHealth.failed(NO_PARTIAL_LIST, poll.unhealthy());
  }

  /** Ends a poll that had a complete list and its follow-up. */
  Map<String, VolumeHealthReport> endWithFollowUp(ListEvidence evidence) {
    Collection<String> unanswerable = evidence.unanswerable();
    Map<String, VolumeHealthReport> reports =
        provenHealth.completed(evidence.list().reports(), evidence.followUpReports(), unanswerable);
    // The reports of the list and the calls are already published. That leaves the healthy reports
    // of the unanswerable volumes that two lists in a row have omitted.
    recordAndPublishAll(Maps.filterKeys(reports, unanswerable::contains));
    return reports;
  }

  /** Ends a poll that had a complete list of a driver without per-volume calls. */
  Map<String, VolumeHealthReport> endWithListAlone(ListResult list) {
    recordAndPublishAll(list.reports());
    return provenHealth.completed(
        list.reports(), /* responses= */ Map.of(), /* unanswerable= */ List.of());
  }

  /**
   * Ends a poll that called each volume, and did not list. The reports of the calls, which were
   * published as they arrived, replace all earlier ones.
   */
  Map<String, VolumeHealthReport> endWithCalls(GetResults<String> responses) {
    return provenHealth.completed(
        /* list= */ ImmutableMap.of(), responses.reports(), /* unanswerable= */ List.of());
  }

  /** Ends a poll that called each volume after its list had failed. Earlier reports are kept. */
  Map<String, VolumeHealthReport> endWithFallback(
      Poll poll, ListResult failedList, GetResults<String> responses) {
    Map<String, VolumeHealthReport> fresh = responses.reports();
    Map<String, VolumeHealthReport> reports = addToEarlierReports(poll, failedList, fresh);
    // The fresh reports were published as they arrived.
    recordAndPublishAll(Maps.filterKeys(reports, volume -> !fresh.containsKey(volume)));
    return reports;
  }

  /** Ends a poll that had only a failed list, whose conditions are added to the earlier reports. */
  Map<String, VolumeHealthReport> endWithFailedList(Poll poll, ListResult failedList) {
    Map<String, VolumeHealthReport> reports =
        addToEarlierReports(poll, failedList, /* responses= */ Map.of());
    recordAndPublishAll(reports);
    return reports;
  }

  /**
   * Returns the earlier reports, with the conditions of a failed list added to them, and with the
   * responses in place of their volumes' reports.
   */
  private Map<String, VolumeHealthReport> addToEarlierReports(
      Poll poll, ListResult failedList, Map<String, VolumeHealthReport> responses) {
    return provenHealth.failed(
        failedList.reports(), responses, poll.volumes().toSet(), poll.unhealthy());
  }

  /** Ends a poll whose capabilities call failed, and repeats the earlier reports. */
  Map<String, VolumeHealthReport> endWithoutCapabilities(Collection<String> unhealthy) {
    Map<String, VolumeHealthReport> earlier = provenHealth.failed(NO_PARTIAL_LIST, unhealthy);
    recordAndPublishAll(earlier);
    return earlier;
  }
}

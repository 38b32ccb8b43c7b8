package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ProvenHealth;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Keeps what the polls have proven about a driver's volumes: their health, and which were deleted.
 * It makes no calls.
 *
 * <p>{@link ProvenHealth} holds the reports. Its method {@code completed} replaces them all with
 * those of the current poll. Its method {@code failed} keeps the earlier reports, and adds what a
 * poll with a failed list has found. {@link MissingVolumes} holds the evidence of deletions.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li>To <i>publish</i> a report is to pass it to the user's {@code onReport} callback.
 *   <li>A <i>suspect</i> is a volume that may have been deleted.
 *   <li>The <i>follow-up</i> is the per-volume calls after a complete list, for some of the volumes
 *       that it omits. The <i>fallback</i> is a call for each volume after failed lists.
 *   <li>An omitted volume is <i>unanswerable</i> if its follow-up call returns {@code
 *       UNIMPLEMENTED}. {@code ProvenHealth} counts such a volume as healthy once two complete
 *       lists in a row have omitted it. Each call of {@code failed} restarts that count.
 * </ul>
 *
 * <p>A poll first calls {@link #beginPoll}, and finally exactly one of the methods whose names
 * start with {@code end}. That method records the poll's evidence, publishes the reports that were
 * not published as they arrived, and returns all reports that are safe to store, by volume handle.
 * A poll whose capabilities call fails calls only {@link #endWithoutCapabilities}.
 */
final class HealthTracker {

  private final ProvenHealth provenHealth = new ProvenHealth();
  private final MissingVolumes missing = new MissingVolumes();
  private final ReportPublisher publisher;

  HealthTracker(ReportPublisher publisher) {
    this.publisher = publisher;
  }

  /** Returns the volumes whose deletion is proven. */
  Set<String> missingVolumes() {
    return missing.provenMissing();
  }

  /** Returns the volumes that may have been deleted, and that the last complete list omits. */
  Set<String> unlistedSuspects() {
    return missing.unlistedSuspects();
  }

  /**
   * Returns whether only a list is still needed to prove that one of the volumes that were not
   * found was deleted. Call it after {@link #endWithCalls} has recorded these responses.
   */
  boolean needsListAsProof(GetResults<String> responses) {
    return missing.needsListAsProof(responses.notFound());
  }

  /** Stops looking for the deletion of volumes that are no longer polled. */
  void beginPoll(Poll poll) {
    missing.retainOnly(poll.volumes());
  }

  /**
   * Discards any evidence that the volume was deleted, and then publishes its report. In that
   * order, the volume is never missing after the user has its report. The per-volume calls pass
   * their reports here as they arrive.
   *
   * <p>A failed poll also passes the earlier reports that it repeats. That discards no evidence,
   * because a suspect has no earlier report: a volume becomes a suspect only in a poll that
   * replaces all reports, and that has none for it.
   */
  void recordAndPublish(String volume, VolumeHealthReport report) {
    missing.recordReport(volume);
    publisher.publishReport(volume, report);
  }

  private void recordAndPublishAll(Map<String, VolumeHealthReport> reports) {
    reports.forEach(this::recordAndPublish);
  }

  /**
   * Records a failed list that the poll is about to retry. It changes no report, but the lists
   * before and after it no longer count as two complete lists in a row.
   */
  void recordListBeforeRetry(Poll poll) {
    provenHealth.failed(/* part= */ Map.of(), poll.unhealthy());
  }

  /**
   * Records a complete list, and publishes its reports. Call it before the follow-up, which needs
   * the updated {@link #unlistedSuspects}.
   */
  void recordListBeforeFollowUp(Poll poll, ListResult list) {
    missing.recordList(poll.volumes(), list, poll.driver());
    recordAndPublishAll(list.reports());
  }

  /** Ends a poll that had a complete list and its follow-up. */
  Map<String, VolumeHealthReport> endWithFollowUp(ListEvidence evidence) {
    missing.recordFollowUp(evidence);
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

  /** Ends a poll that called each volume, and did not list. */
  Map<String, VolumeHealthReport> endWithCalls(Poll poll, GetResults<String> responses) {
    missing.recordCalls(responses, poll.driver());
    return replaceReportsWith(responses);
  }

  /** Ends a poll that called each volume of a central controller that has no health list. */
  Map<String, VolumeHealthReport> endWithCentralCalls(GetResults<String> responses) {
    missing.recordCentralCalls(responses);
    return replaceReportsWith(responses);
  }

  /** Ends a poll that called each volume, and did not list because lists keep failing. */
  Map<String, VolumeHealthReport> endWithCallsWhileListsFail(
      Poll poll, GetResults<String> responses) {
    missing.recordCallsWhileListsFail(responses, poll.driver());
    return replaceReportsWith(responses);
  }

  /** Makes the reports of these calls the only ones. They were published as they arrived. */
  private Map<String, VolumeHealthReport> replaceReportsWith(GetResults<String> responses) {
    return provenHealth.completed(
        /* list= */ ImmutableMap.of(), responses.reports(), /* unanswerable= */ List.of());
  }

  /** Ends a poll that called each volume after its list had failed. Earlier reports are kept. */
  Map<String, VolumeHealthReport> endWithFallback(
      Poll poll, ListResult failedList, GetResults<String> responses) {
    missing.recordCallsWhileListsFail(responses, poll.driver());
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
    Map<String, VolumeHealthReport> earlier = provenHealth.failed(/* part= */ Map.of(), unhealthy);
    recordAndPublishAll(earlier);
    return earlier;
  }
}

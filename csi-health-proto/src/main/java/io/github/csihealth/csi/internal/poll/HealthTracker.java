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
 * <p>There is one {@code end} method for each way in which a poll can end, and a poll calls only
 * one. That method records the poll's evidence, publishes the reports that were not published as
 * they arrived, and returns all reports that are certain, by volume handle.
 */
final class HealthTracker {

  private final ProvenHealth health = new ProvenHealth();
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

  /** Returns whether, after these recorded responses, it takes a list to prove a deletion. */
  boolean needsListAsProof(GetResults<String> responses) {
    return missing.needsListAsProof(responses.notFound());
  }

  /** Stops looking for the deletion of volumes that are no longer polled. */
  void beginPoll(Poll poll) {
    missing.retainOnly(poll.volumes());
  }

  /**
   * Passes a report to the user. The per-volume calls pass theirs here as they arrive. The volume
   * first stops counting as missing, so that it is never missing after the user has its report.
   */
  void recordAndPublish(String volume, VolumeHealthReport report) {
    missing.recordReport(volume);
    publisher.publishReport(volume, report);
  }

  private void recordAndPublishAll(Map<String, VolumeHealthReport> reports) {
    reports.forEach(this::recordAndPublish);
  }

  /** Records a failed list that the poll is about to retry. It proves no health. */
  void recordListBeforeRetry(Poll poll) {
    interruptRunOfCompleteLists(poll.unhealthy());
  }

  /** Records and publishes a complete list. This updates the {@link #unlistedSuspects}. */
  void recordListBeforeFollowUp(Poll poll, ListResult list) {
    missing.recordList(poll.volumes(), list, poll.driver());
    recordAndPublishAll(list.reports());
  }

  /** Ends a poll that had a complete list, and then called the volumes that it left in doubt. */
  Map<String, VolumeHealthReport> endWithFollowUp(ListEvidence evidence) {
    missing.recordFollowUp(evidence);
    Collection<String> unanswerable = evidence.unanswerable();
    Map<String, VolumeHealthReport> reports =
        health.completed(evidence.list().reports(), evidence.followUpReports(), unanswerable);
    // An unanswerable volume has a report once repeated omission has proven its recovery.
    recordAndPublishAll(Maps.filterKeys(reports, unanswerable::contains));
    return reports;
  }

  /** Ends a poll that had a complete list of a driver without per-volume calls. */
  Map<String, VolumeHealthReport> endWithListAlone(ListResult list) {
    recordAndPublishAll(list.reports());
    return health.completed(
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

  private Map<String, VolumeHealthReport> replaceReportsWith(GetResults<String> responses) {
    return health.completed(
        /* list= */ ImmutableMap.of(), responses.reports(), /* unanswerable= */ List.of());
  }

  /** Ends a poll that called each volume after its list had failed. Earlier reports are kept. */
  Map<String, VolumeHealthReport> endWithFallback(
      Poll poll, ListResult failed, GetResults<String> responses) {
    missing.recordCallsWhileListsFail(responses, poll.driver());
    Map<String, VolumeHealthReport> fresh = responses.reports();
    Map<String, VolumeHealthReport> reports = addToEarlierReports(poll, failed, fresh);
    recordAndPublishAll(Maps.filterKeys(reports, volume -> !fresh.containsKey(volume)));
    return reports;
  }

  /** Ends a poll that had only a failed list, whose conditions are added to the earlier reports. */
  Map<String, VolumeHealthReport> endWithFailedList(Poll poll, ListResult failed) {
    Map<String, VolumeHealthReport> reports =
        addToEarlierReports(poll, failed, /* responses= */ Map.of());
    recordAndPublishAll(reports);
    return reports;
  }

  /**
   * Returns the earlier reports, with the conditions of a failed list added to them, and with the
   * responses in place of their volumes' reports.
   */
  private Map<String, VolumeHealthReport> addToEarlierReports(
      Poll poll, ListResult failed, Map<String, VolumeHealthReport> responses) {
    return health.failed(failed.reports(), responses, poll.volumes().toSet(), poll.unhealthy());
  }

  /** Ends a poll whose capabilities call failed, and repeats the earlier reports. */
  Map<String, VolumeHealthReport> endWithoutCapabilities(Collection<String> unhealthy) {
    Map<String, VolumeHealthReport> earlier = interruptRunOfCompleteLists(unhealthy);
    recordAndPublishAll(earlier);
    return earlier;
  }

  /**
   * Restarts the count of complete lists that proves a recovery by omission. Returns the earlier
   * reports, which stay as they are.
   */
  private Map<String, VolumeHealthReport> interruptRunOfCompleteLists(
      Collection<String> unhealthy) {
    return health.failed(/* part= */ Map.of(), unhealthy);
  }
}

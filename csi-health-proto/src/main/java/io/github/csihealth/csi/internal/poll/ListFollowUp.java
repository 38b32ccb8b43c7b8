package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ProvenHealth;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Finishes a poll whose list was complete, with per-volume calls for some of the volumes that the
 * list omits. {@link ListEvidence} decides what the list and those calls prove.
 */
final class ListFollowUp {

  private final ControllerGetCalls getCalls;
  private final ListSchedule listSchedule;
  private final MissingVolumes missing;
  private final ProvenHealth health;
  private final ReportPublisher publisher;
  private final Problems problems;
  private final Audit audit = new Audit();

  ListFollowUp(
      ControllerGetCalls getCalls,
      ListSchedule listSchedule,
      MissingVolumes missing,
      ProvenHealth health,
      ReportPublisher publisher,
      Problems problems) {
    this.getCalls = getCalls;
    this.listSchedule = listSchedule;
    this.missing = missing;
    this.health = health;
    this.publisher = publisher;
    this.problems = problems;
  }

  /** Publishes the list's reports, makes the follow-up calls, and returns the poll's result. */
  PollResult completePoll(Poll poll, ListResult list) {
    if (listSchedule.hasFallenBack()) {
      // An outage has ended. The backoff from its failed calls must not delay recoveries.
      getCalls.forgetEarlierCalls();
    }
    missing.recordList(poll.volumes(), list, poll.driver());
    publisher.recordAndPublishAll(list.reports());

    ListEvidence evidence = callUnlistedVolumes(poll, list);
    GetResults<String> responses = evidence.responses();
    listSchedule.recordCompleteList(evidence.listCarriesHealth());
    if (!responses.notFound().isEmpty()) {
      missing.recordNotFound(responses.notFound(), evidence.backendFindsVolumes());
    }

    Map<String, VolumeHealthReport> reports =
        health.completed(list.reports(), evidence.followUpReports(), evidence.unanswerable());
    // Only the recoveries that repeated omission has proven remain to be published.
    publisher.recordAndPublishAll(Maps.filterKeys(reports, responses.unimplemented()::contains));
    for (String volume : evidence.wronglyOmitted()) {
      problems.add("the list", "it omits an unhealthy volume", volume);
    }
    boolean needsListInterval = reliesOnList(poll, list, evidence.inDoubt());
    return new PollResult(reports, evidence.confirmedVolumes(reports), needsListInterval);
  }

  /** Calls the driver for the volumes in doubt, and for those that this poll audits. */
  private ListEvidence callUnlistedVolumes(Poll poll, ListResult list) {
    Set<String> inDoubt = volumesInDoubt(poll, list.reports());
    Set<String> audited = takeVolumesToAudit(poll, list.reports(), inDoubt);
    Duration spread = reliesOnList(poll, list, inDoubt) ? Duration.ZERO : poll.spread();
    GetResults<String> responses = getCalls.callVolumes(poll.driver(), inDoubt, audited, spread);
    audit.recordResponses(audited, responses);
    return new ListEvidence(poll.driver(), list, inDoubt, audited, responses);
  }

  /**
   * Returns the volumes that have no report in the list, and cannot be assumed healthy: those with
   * stored conditions, and those that may have been deleted. If the driver lists healthy volumes
   * too, no omitted volume can be assumed healthy.
   */
  private Set<String> volumesInDoubt(Poll poll, Map<String, VolumeHealthReport> listed) {
    Stream<String> suspects =
        poll.driver().listsAllVolumes() ? poll.streamVolumes() : missing.unlistedSuspects();
    return ImmutableSet.copyOf(
        Stream.concat(poll.unhealthy().stream(), suspects)
            .filter(volume -> !listed.containsKey(volume))
            .toList());
  }

  /** Takes the audit's next sample from the unlisted volumes that get no call anyway. */
  private Set<String> takeVolumesToAudit(
      Poll poll, Map<String, VolumeHealthReport> listed, Set<String> inDoubt) {
    if (!poll.driver().isCentralWithoutFullList()) {
      return Set.of();
    }
    return audit.takeNextSample(
        poll.streamVolumes()
            .filter(volume -> !listed.containsKey(volume) && !inDoubt.contains(volume)));
  }

  /**
   * Returns whether the list is the poll's main source of health. It is not for a driver that lists
   * all volumes, but reports the health of most of them only in per-volume calls.
   */
  private static boolean reliesOnList(Poll poll, ListResult list, Set<String> inDoubt) {
    return !poll.driver().listsAllVolumes() || inDoubt.size() <= list.reports().size();
  }
}

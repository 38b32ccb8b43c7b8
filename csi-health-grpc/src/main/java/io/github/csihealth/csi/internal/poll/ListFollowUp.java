package io.github.csihealth.csi.internal.poll;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Sets;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/**
 * Makes the per-volume calls that follow a complete list, for some of the volumes that the list
 * omits. {@link ListEvidence} decides what the list and those calls prove.
 */
final class ListFollowUp {

  private final ControllerGetCalls getCalls;
  private final CentralAudit centralAudit;
  private final CautiousAudit cautiousAudit;
  private final Rotation amongDeparted = new Rotation();

  ListFollowUp(
      ControllerGetCalls getCalls, CentralAudit centralAudit, CautiousAudit cautiousAudit) {
    this.getCalls = getCalls;
    this.centralAudit = centralAudit;
    this.cautiousAudit = cautiousAudit;
  }

  void recordFailedList(ListResult list) {
    cautiousAudit.recordFailedList(list);
  }

  /** Records the calls for all volumes that a poll has made in place of a list. */
  void recordCallsWithoutList(Poll poll, GetResults<String> responses) {
    if (hasCautiousAudit(poll)) {
      cautiousAudit.recordOtherCalls(responses);
    }
  }

  private static boolean hasCautiousAudit(Poll poll) {
    return poll.driver().hasHealthList() && !poll.driver().isCentral();
  }

  /**
   * Calls the driver for the volumes in doubt, and for those that this poll audits.
   *
   * @param unlistedSuspects the volumes that may have been deleted, and that this list omits
   * @param departed those of them that may need no call; see {@link DepartureSample}
   */
  ListEvidence callUnlistedVolumes(
      Poll poll, ListResult list, Set<String> unlistedSuspects, Set<String> departed) {
    var sample = DepartureSample.take(poll, list, departed, amongDeparted);
    Set<String> inDoubt = volumesInDoubt(poll, list.reports(), unlistedSuspects);
    Set<String> audited = takeVolumesToAudit(poll, list.reports(), inDoubt);
    boolean isListMainSource = isListMainSource(poll, list, inDoubt);
    // Calls are spread only if they are the poll's main source of health.
    Duration spread = isListMainSource ? Duration.ZERO : poll.spread();
    Set<String> toCall = Sets.difference(inDoubt, sample.deferred()).immutableCopy();
    GetResults<String> responses = getCalls.callVolumes(poll.driver(), toCall, audited, spread);
    centralAudit.recordResponses(audited, responses);
    CautiousAudit.Result audit = CautiousAudit.Result.NONE;
    if (hasCautiousAudit(poll)) {
      cautiousAudit.recordOtherCalls(responses);
      audit = cautiousAudit.run(poll, list, inDoubt);
    }
    Set<String> stillInDoubt = Sets.difference(inDoubt, sample.clearedBy(responses));
    return new ListEvidence(
        poll.driver(), list, isListMainSource, stillInDoubt, audited, responses, audit);
  }

  /**
   * Returns the volumes that have no report in the list, and cannot be assumed healthy: those with
   * stored conditions, and those that may have been deleted. If the driver lists healthy volumes
   * too, no omitted volume can be assumed healthy.
   */
  private static Set<String> volumesInDoubt(
      Poll poll, Map<String, VolumeHealthReport> listed, Set<String> unlistedSuspects) {
    Stream<String> suspects =
        poll.driver().listsAllVolumes() ? poll.streamVolumes() : unlistedSuspects.stream();
    return ImmutableSet.copyOf(
        Stream.concat(poll.unhealthy().stream(), suspects)
            .filter(volume -> !listed.containsKey(volume))
            .toList());
  }

  /** Takes the central audit's next sample from the unlisted volumes that get no call anyway. */
  private Set<String> takeVolumesToAudit(
      Poll poll, Map<String, VolumeHealthReport> listed, Set<String> inDoubt) {
    if (!poll.driver().isCentralWithHealthList()) {
      return Set.of();
    }
    return centralAudit.takeNextSample(
        poll.streamVolumes()
            .filter(volume -> !listed.containsKey(volume) && !inDoubt.contains(volume)));
  }

  /**
   * Returns whether the list is the poll's main source of health. A health list always is. A legacy
   * {@code ListVolumes} may lack the health of its volumes, so it is the main source only if it has
   * at least as many reports as there are volumes that need their own call.
   */
  private static boolean isListMainSource(Poll poll, ListResult list, Set<String> inDoubt) {
    if (!poll.driver().listsAllVolumes()) {
      return true;
    }
    return list.reports().size() >= inDoubt.size();
  }
}

package io.github.csihealth.csi.internal.poll;

import io.github.csihealth.csi.internal.poll.ListResult.Outcome;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/**
 * Decides which calls a poll of a controller plugin makes: a list, a call for each volume, or both.
 *
 * <p>Each kind of poll has one method. It makes the calls, and ends by passing their results to the
 * {@link HealthTracker}, which decides what they prove. The choice of a kind depends only on the
 * driver's features and on the {@link ListSchedule}, which no other class uses.
 */
final class PollStrategy {

  private final ListSchedule schedule = new ListSchedule();
  private final ListCalls listCalls;
  private final ControllerGetCalls getCalls;
  private final ListFollowUp followUp;
  private final HealthTracker tracker;
  private final Problems problems;

  PollStrategy(
      ListCalls listCalls, ControllerGetCalls getCalls, HealthTracker tracker, Problems problems) {
    this.listCalls = listCalls;
    this.getCalls = getCalls;
    this.followUp = new ListFollowUp(getCalls);
    this.tracker = tracker;
    this.problems = problems;
  }

  /** Polls a driver that {@linkplain ControllerFeatures#hasUsableHealthRpc can be polled}. */
  PollResult run(Poll poll) {
    tracker.beginPoll(poll);
    ControllerFeatures driver = poll.driver();
    if (!driver.canGet()) {
      return pollByListAlone(poll);
    }
    if (!driver.canList()) {
      boolean callsAloneProveDeletions = driver.isCentral() && !driver.isLegacy();
      return callsAloneProveDeletions ? pollCentralByGet(poll) : pollWithoutList(poll);
    }
    if (schedule.isListDue()) {
      return pollByListAndGet(poll);
    }
    schedule.recordSkippedList();
    return pollWithoutList(poll);
  }

  private PollResult pollWithoutList(Poll poll) {
    return schedule.hasFallenBack() ? pollByGetWhileListsFail(poll) : pollByGet(poll);
  }

  /** Calls each volume, because the driver cannot list or its list carries no health. */
  private PollResult pollByGet(Poll poll) {
    GetResults<String> responses = callAllVolumes(poll, poll.spread());
    Map<String, VolumeHealthReport> reports = tracker.endWithCalls(poll, responses);
    if (tracker.needsListAsProof(responses)) {
      schedule.listInNextPoll();
    }
    return PollResult.ofCalls(reports);
  }

  /** Calls each volume of a central controller that has no health list. */
  private PollResult pollCentralByGet(Poll poll) {
    GetResults<String> responses = callAllVolumes(poll, poll.spread());
    return PollResult.ofCalls(tracker.endWithCentralCalls(responses));
  }

  /** Calls each volume without trying a list, because the last lists have failed. */
  private PollResult pollByGetWhileListsFail(Poll poll) {
    GetResults<String> responses = callAllVolumes(poll, poll.spread());
    schedule.recordCallsInPlaceOfList(responses);
    return PollResult.ofCalls(tracker.endWithCallsWhileListsFail(poll, responses));
  }

  /** Lists the volumes of a legacy driver that has no per-volume call. */
  private PollResult pollByListAlone(Poll poll) {
    ListResult list = listOnce(poll, problems);
    if (!list.isComplete()) {
      return PollResult.ofFailedList(tracker.endWithFailedList(poll, list));
    }
    for (String volume : poll.volumes().filter(each -> !list.reports().containsKey(each)).toSet()) {
      problems.add("no report", "the driver lists none", volume);
    }
    return PollResult.ofListAlone(tracker.endWithListAlone(list));
  }

  /** Lists the volumes, and calls those that need it: all of them after two failed lists. */
  private PollResult pollByListAndGet(Poll poll) {
    ListResult list = schedule.hasFailed() ? listOnce(poll, problems) : listWithRetry(poll);
    if (list.isComplete()) {
      return followUpOnList(poll, list);
    }
    if (schedule.hasFailedTwice() && !isInterrupted()) {
      return fallBackToGet(poll, list);
    }
    return PollResult.ofFailedList(tracker.endWithFailedList(poll, list));
  }

  /** Continues after a complete list, with calls for the volumes that it leaves in doubt. */
  private PollResult followUpOnList(Poll poll, ListResult list) {
    if (schedule.hasFallenBack()) {
      // An outage has ended. The backoff from its failed calls must not delay recoveries.
      getCalls.forgetEarlierCalls();
    }
    tracker.recordListBeforeFollowUp(poll, list);
    ListEvidence evidence = followUp.callUnlistedVolumes(poll, list, tracker.unlistedSuspects());
    schedule.recordCompleteList(evidence.listCarriesHealth());
    Map<String, VolumeHealthReport> reports = tracker.endWithFollowUp(evidence);
    for (String volume : evidence.wronglyOmitted()) {
      problems.add("the list", "it omits an unhealthy volume", volume);
    }
    return PollResult.ofFollowUp(reports, evidence);
  }

  /** Continues after two failed lists in a row, with a call for each volume. */
  private PollResult fallBackToGet(Poll poll, ListResult failed) {
    schedule.recordFallback(failed.outcome());
    GetResults<String> responses = callAllVolumes(poll, schedule.spreadOfFallback(poll));
    schedule.recordCallsInPlaceOfList(responses);
    return PollResult.ofFallback(tracker.endWithFallback(poll, failed, responses), responses);
  }

  /**
   * Lists, and retries a failure at once, because a second list costs far less than a call for each
   * volume. A throttled list is left to the next poll. If both lists fail, the result has the
   * reports of both.
   */
  private ListResult listWithRetry(Poll poll) {
    var firstProblems = new Problems(); // They are dropped if the list is retried.
    ListResult first = listOnce(poll, firstProblems);
    if (first.isComplete() || first.outcome() == Outcome.THROTTLED || isInterrupted()) {
      problems.addAll(firstProblems);
      return first;
    }
    tracker.recordListBeforeRetry(poll);
    ListResult second = listOnce(poll, problems);
    return second.isComplete() ? second : second.mergedWithFailed(first);
  }

  /** Lists once, and counts a failure in the schedule. Every list goes through this method. */
  private ListResult listOnce(Poll poll, Problems problemsOfList) {
    ListResult list = listCalls.list(poll.driver().rpcs(), problemsOfList);
    if (!list.isComplete()) {
      schedule.recordFailedList();
    }
    return list;
  }

  private GetResults<String> callAllVolumes(Poll poll, Duration spread) {
    return getCalls.callVolumes(
        poll.driver(), poll.volumes().toSet(), /* audited= */ Set.of(), spread);
  }

  private static boolean isInterrupted() {
    return Thread.currentThread().isInterrupted();
  }
}

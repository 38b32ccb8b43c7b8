package io.github.csihealth.csi.internal.poll;

import io.github.csihealth.csi.internal.poll.ListResult.Outcome;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.Map;
import java.util.Set;

/**
 * Decides which calls a poll of a controller plugin makes: a list, a call for each volume, or both.
 *
 * <p>Each kind of poll has one method. It makes the calls, and passes their results to {@link
 * MissingVolumes} and the {@link HealthTracker}, which decide what they prove about deletions and
 * about health. The choice of a kind depends only on the driver's features and on the {@link
 * ListSchedule}, which no other class uses.
 *
 * <p>Terms:
 *
 * <ul>
 *   <li><i>Get</i> is the per-volume call: {@code ControllerGetVolumeHealth}, or {@code
 *       ControllerGetVolume} for a <i>legacy</i> driver, which is one from before CSI v1.13.
 *   <li>A list is <i>complete</i> if all of its pages were received, and has <i>failed</i>
 *       otherwise.
 *   <li>After two failed lists in a row, a poll <i>falls back</i> to a call for each volume. The
 *       schedule stays in that state until a list is complete again.
 *   <li>A <i>central</i> controller knows every polled volume, unlike one that runs on each node.
 * </ul>
 */
final class PollStrategy {

  private final ListSchedule schedule = new ListSchedule();
  private final ListCalls listCalls;
  private final ControllerGetCalls getCalls;
  private final ListFollowUp followUp;
  private final MissingVolumes missing;
  private final HealthTracker tracker;
  private final Problems problems;

  PollStrategy(
      ListCalls listCalls,
      ControllerGetCalls getCalls,
      ListFollowUp followUp,
      MissingVolumes missing,
      HealthTracker tracker,
      Problems problems) {
    this.listCalls = listCalls;
    this.getCalls = getCalls;
    this.followUp = followUp;
    this.missing = missing;
    this.tracker = tracker;
    this.problems = problems;
  }

  /** Polls a driver that {@linkplain ControllerFeatures#hasUsableHealthRpc can be polled}. */
  PollResult run(Poll poll) {
    missing.retainOnly(poll.volumes());
    ControllerFeatures driver = poll.driver();
    if (!driver.canGet()) {
      return pollByListAlone(poll);
    }
    if (driver.canList()) {
      if (schedule.isListDue()) {
        return pollByListAndGet(poll);
      }
      schedule.recordSkippedList();
    } else if (driver.isCentral() && !driver.isLegacy()) {
      return pollCentralByGet(poll);
    }
    // The driver cannot list, or this poll skips the list. Even a driver without a list can be in
    // the fallback, if it stopped advertising its list while lists were failing.
    if (schedule.hasFallenBack()) {
      return pollByGetWhileListsFail(poll);
    }
    return pollByGet(poll);
  }

  /**
   * Calls each volume, because the driver cannot list or its list carries no health. If only a list
   * is still needed to prove that a volume was deleted, the next poll does not skip its list.
   */
  private PollResult pollByGet(Poll poll) {
    GetResults<String> responses = callAllVolumes(poll, poll.spread());
    missing.proveWithEarlierList(responses);
    if (missing.needsListAsProof(responses.notFound())) {
      schedule.listInNextPoll();
    }
    return PollResult.ofCalls(tracker.endWithCalls(responses));
  }

  /**
   * Calls each volume of a central controller that has the health RPC, but cannot list. Unlike in
   * {@link #pollByGet}, repeated {@code NOT_FOUND} responses prove a deletion without a list.
   */
  private PollResult pollCentralByGet(Poll poll) {
    GetResults<String> responses = callAllVolumes(poll, poll.spread());
    missing.proveByCallsAlone(responses);
    return PollResult.ofCalls(tracker.endWithCalls(responses));
  }

  /**
   * Calls each volume without trying a list, because the last lists have failed. Unlike in {@link
   * #pollByGet}, {@code NOT_FOUND} responses do not count toward a deletion.
   */
  private PollResult pollByGetWhileListsFail(Poll poll) {
    GetResults<String> responses = callAllVolumes(poll, poll.spread());
    schedule.recordCallsInPlaceOfList(responses);
    return PollResult.ofCalls(tracker.endWithCalls(responses));
  }

  /** Lists the volumes of a legacy driver that has no per-volume call. */
  private PollResult pollByListAlone(Poll poll) {
    ListResult list = listAndCountFailure(poll, problems);
    if (!list.isComplete()) {
      return PollResult.ofFailedList(tracker.endWithFailedList(poll, list));
    }
    Set<String> withoutReport =
        poll.volumes().filter(volume -> !list.reports().containsKey(volume)).toSet();
    for (String volume : withoutReport) {
      problems.add("no report", "the driver lists none", volume);
    }
    return PollResult.ofListAlone(tracker.endWithListAlone(list));
  }

  /**
   * Lists the volumes, and calls those that need it.
   *
   * <p>Two failed lists in a row, in one poll or across two, cause the fallback to a call for each
   * volume. So a list is retried within the poll only if it is the first to fail.
   */
  private PollResult pollByListAndGet(Poll poll) {
    boolean hasPreviousListFailed = schedule.hasFailed();
    ListResult list =
        hasPreviousListFailed ? listAndCountFailure(poll, problems) : listWithRetry(poll);
    if (list.isComplete()) {
      return followUpOnList(poll, list);
    }
    // The schedule's count already includes the lists that have just failed.
    if (schedule.hasFailedTwice() && !isInterrupted()) {
      return fallBackToGet(poll, list);
    }
    // The poll was interrupted, or its only list was throttled and is left to the next poll.
    return PollResult.ofFailedList(tracker.endWithFailedList(poll, list));
  }

  /**
   * Continues after a complete list, with calls for the omitted volumes that cannot be assumed
   * healthy, such as those with stored conditions.
   */
  private PollResult followUpOnList(Poll poll, ListResult list) {
    if (schedule.hasFallenBack()) {
      // An outage has ended. The backoff from its failed calls must not delay recoveries.
      getCalls.forgetEarlierCalls();
    }
    missing.recordList(poll, list);
    tracker.recordAndPublishAll(list.reports());

    ListEvidence evidence =
        followUp.callUnlistedVolumes(
            poll, list, missing.unlistedSuspects(), missing.onlyDeparted());
    schedule.recordCompleteList(evidence.listCarriesHealth());
    missing.recordFound(poll, evidence.responses());
    missing.proveWithNewList(evidence);
    Map<String, VolumeHealthReport> reports = tracker.endWithFollowUp(evidence);
    for (String volume : evidence.wronglyOmitted()) {
      problems.add("the list", "it omits an unhealthy volume", volume);
    }
    return PollResult.ofFollowUp(reports, evidence);
  }

  /** Continues after two failed lists in a row, with a call for each volume. */
  private PollResult fallBackToGet(Poll poll, ListResult failed) {
    schedule.recordFallback(failed.outcome());
    Duration spread = schedule.spreadOfFallback(poll); // It depends on the fallback just recorded.
    GetResults<String> responses =
        getCalls.callAfterFailedList(poll.driver(), poll.volumes().toSet(), failed, spread);
    missing.recordFound(poll, responses);
    followUp.recordCallsWithoutList(poll, responses);
    schedule.recordCallsInPlaceOfList(responses);
    return PollResult.ofFallback(tracker.endWithFallback(poll, failed, responses), responses);
  }

  /**
   * Lists, and retries a failure at once, because a second list costs far less than a call for each
   * volume. A throttled list is left to the next poll. If both lists fail, the result has the
   * reports of both.
   */
  private ListResult listWithRetry(Poll poll) {
    // The first list's problems are collected apart, and are reported only if it is not retried.
    var firstProblems = new Problems();
    ListResult first = listAndCountFailure(poll, firstProblems);
    if (first.isComplete() || first.outcome() == Outcome.THROTTLED || isInterrupted()) {
      problems.addAll(firstProblems);
      return first;
    }
    tracker.recordFailedList();
    ListResult second = listAndCountFailure(poll, problems);
    return second.isComplete() ? second : second.mergedWithFailed(first);
  }

  /** Lists once, and counts a failure in the schedule. Every list goes through this method. */
  private ListResult listAndCountFailure(Poll poll, Problems problemsOfList) {
    ListResult list = listCalls.list(poll.driver().rpcs(), problemsOfList);
    if (!list.isComplete()) {
      schedule.recordFailedList();
      followUp.recordFailedList(list);
    }
    return list;
  }

  /**
   * Calls each polled volume, with the calls spread over the given time, and records which were
   * found. None is audited, because an audit is for volumes that get no call otherwise.
   */
  private GetResults<String> callAllVolumes(Poll poll, Duration spread) {
    GetResults<String> responses =
        getCalls.callVolumes(
            poll.driver(), poll.volumes().toSet(), /* audited= */ Set.of(), spread);
    missing.recordFound(poll, responses);
    followUp.recordCallsWithoutList(poll, responses);
    return responses;
  }

  private static boolean isInterrupted() {
    return Thread.currentThread().isInterrupted();
  }
}

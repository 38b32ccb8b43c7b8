package io.github.csihealth.csi.internal.poll;

import com.google.common.math.IntMath;
import io.github.csihealth.csi.internal.poll.ListResult.Outcome;
import java.time.Duration;

/**
 * Tracks how recent lists have ended, and decides which polls skip the list because it times out or
 * carries no health. Lists are in one of three states:
 *
 * <ul>
 *   <li>Working: the last list was complete.
 *   <li>Failed: a list has failed since then, so {@link #hasFailed} is true.
 *   <li>Fallen back: another list has failed, and a poll has called each volume instead, so {@link
 *       #hasFallenBack} is true too. A list that keeps timing out now skips 1, 3 and then 7 polls.
 * </ul>
 *
 * <p>For a legacy driver that only lists, a complete list does not reset the state.
 */
final class ListSchedule {

  /**
   * How many polls skip the list after one that carried no health. Listing then resumes, because an
   * upgraded driver may list health, and a new volume must be listed once before its deletion can
   * be detected.
   */
  private static final int SKIPS_WITHOUT_HEALTH = 60;

  /** How many lists have failed since the last complete one. */
  private int failuresInARow;

  /** How many polls have fallen back to per-volume calls since the last complete list. */
  private int fallbacksInARow;

  /** How many more polls skip the list. */
  private int skipsLeft;

  boolean isListDue() {
    return skipsLeft == 0;
  }

  /** Returns whether a list has failed since the last complete one. */
  boolean hasFailed() {
    return failuresInARow > 0;
  }

  /** Returns whether at least two lists have failed since the last complete one. */
  boolean hasFailedTwice() {
    return failuresInARow > 1;
  }

  /** Returns whether a poll has fallen back to per-volume calls since the last complete list. */
  boolean hasFallenBack() {
    return fallbacksInARow > 0;
  }

  /** Records a poll that did not list, because no list was due. */
  void recordSkippedList() {
    skipsLeft--;
  }

  void recordCompleteList(boolean carriesHealth) {
    failuresInARow = 0;
    fallbacksInARow = 0;
    skipsLeft = carriesHealth ? 0 : SKIPS_WITHOUT_HEALTH;
  }

  void recordFailedList() {
    failuresInARow = IntMath.saturatedAdd(failuresInARow, 1);
  }

  /**
   * Records that a poll falls back to per-volume calls after a list with this outcome. Lists back
   * off only after a timeout, which delays the poll. Any other failed list costs little, and only a
   * list can end the per-volume calls.
   */
  void recordFallback(Outcome outcome) {
    fallbacksInARow = IntMath.saturatedAdd(fallbacksInARow, 1);
    skipsLeft = outcome == Outcome.TIMED_OUT ? PollOrder.skipsAfter(fallbacksInARow) : 0;
  }

  /**
   * Returns the time over which to spread the calls of the fallback that was just recorded.
   *
   * <p>It is half the usual time if an earlier poll fell back too, and the list has failed again
   * although the caller paused. The polls may then be in step with the time window of a quota, and
   * a shorter poll moves the next list to another place in that window.
   */
  Duration spreadOfFallback(Poll poll) {
    boolean hasFailedDespitePause = fallbacksInARow > 1 && poll.followsPause();
    return hasFailedDespitePause ? poll.spread().dividedBy(2) : poll.spread();
  }

  /**
   * Records the per-volume calls that replaced a failing list. If none succeeded, the next poll
   * lists, because lists back off only while those calls work.
   */
  void recordCallsInPlaceOfList(GetResults<String> responses) {
    if (!responses.hasReports()) {
      listInNextPoll();
    }
  }

  void listInNextPoll() {
    skipsLeft = 0;
  }
}

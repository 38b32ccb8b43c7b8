package io.github.csihealth.csi.internal.poll;

import com.google.common.math.IntMath;

/**
 * Decides which polls skip the list, because it times out or carries no health. While the
 * per-volume calls work, a list that keeps timing out skips 1, 3 and then 7 polls.
 */
final class ListSchedule {

  /**
   * How many polls skip the list after one that carried no health. Listing then resumes, because an
   * upgraded driver may list health, and a new volume must be listed once before its deletion can
   * be detected.
   */
  private static final int SKIPS_WITHOUT_HEALTH = 60;

  private boolean hasFailedBefore;

  /** How many polls in a row have fallen back to per-volume calls after their list. */
  private int failures;

  private int skips;

  /** Begins a poll, and returns whether it lists. */
  boolean next() {
    boolean isDue = skips == 0;
    skips = Math.max(0, skips - 1);
    return isDue;
  }

  void completed(boolean carriesHealth) {
    hasFailedBefore = false;
    failures = 0;
    skips = carriesHealth ? 0 : SKIPS_WITHOUT_HEALTH;
  }

  void attemptFailed() {
    hasFailedBefore = true;
  }

  /** Whether a list has failed since the last complete one. */
  boolean hasFailedBefore() {
    return hasFailedBefore;
  }

  /**
   * Backs off only after a timeout, which delays the poll. Any other failed list costs little, and
   * only a list can end the per-volume calls.
   */
  void fellBack(boolean hasTimedOut) {
    failures = IntMath.saturatedAdd(failures, 1);
    skips = hasTimedOut ? PollOrder.skipsAfter(failures) : 0;
  }

  boolean isFailing() {
    return failures > 0;
  }

  void listInNextPoll() {
    skips = 0;
  }
}

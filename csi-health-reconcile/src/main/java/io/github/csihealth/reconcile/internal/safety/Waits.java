package io.github.csihealth.reconcile.internal.safety;

import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import java.time.Duration;
import java.util.Optional;

/**
 * Builds and recognizes the waits whose reason does not show whether they need a person. {@code
 * STALE}, for example, covers both the wait for the next poll and a dead monitor.
 *
 * <p>Callers rely on the existing reasons, so each method here marks its decision with a phrase or
 * a delay, and {@link #isOrdinary} looks for that mark. Each phrase is a whole sentence, so that it
 * does not match a user's own message that begins with the same words.
 */
public final class Waits {
  private static final String AWAITS_POLL =
      "Waiting for the next poll of the health monitor to confirm the failure";
  private static final String AWAITS_HEARTBEAT =
      "Waiting for the next heartbeat, which shows that the monitor still runs";
  private static final String AWAITS_WATCH =
      "Waiting for the watch of PVCs to catch up with the API server";
  private static final String NOTHING_IS_DUE = "No replacement is known to be due for this PVC";
  private static final String OTHER_IS_STALLED = "That replacement shows no recent progress";

  private static final Duration CONFLICT_DELAY = Duration.ofSeconds(1);

  /** An {@code INCOMPLETE_VIEW} with a delay below this counts as a retry after a conflict. */
  private static final Duration CONFLICT_DELAY_LIMIT = Duration.ofSeconds(2);

  /** The ordinary wait for the next poll of a monitor that works. */
  public static final Decision FOR_POLL = Decisions.soon(Reason.STALE, AWAITS_POLL);

  /** The ordinary wait for the next heartbeat of a monitor that works. */
  public static final Decision FOR_HEARTBEAT = Decisions.soon(Reason.STALE, AWAITS_HEARTBEAT);

  /** The ordinary wait for a watch that is only a moment behind. */
  public static final Decision FOR_WATCH = Decisions.soon(Reason.INCOMPLETE_VIEW, AWAITS_WATCH);

  private Waits() {}

  /** Returns the ordinary wait for a list, while no replacement is known to be due. */
  public static Decision forListWithNothingDue(String message) {
    return Decisions.soon(Reason.INCOMPLETE_VIEW, message + ". " + NOTHING_IS_DUE);
  }

  /** Returns the ordinary wait before a retry, if an object has changed since it was read. */
  public static Decision afterConflict(String message) {
    return Decisions.waitFor(CONFLICT_DELAY, Reason.INCOMPLETE_VIEW, message);
  }

  /** Returns the ordinary wait for another replacement that is making progress. */
  public static Decision forReplacement(String message) {
    return Decisions.of(Reason.OTHER_REPLACEMENT, message);
  }

  /** Returns the wait for another replacement that has passed its deadline. It needs a person. */
  public static Decision forStalledReplacement(String message) {
    return Decisions.of(Reason.OTHER_REPLACEMENT, message + ". " + OTHER_IS_STALLED);
  }

  /** Whether a wait before the start of a replacement ends by itself. */
  public static boolean isOrdinary(Reason reason, String message, Optional<Duration> delay) {
    return switch (reason) {
      case SAFE, NOT_FAILED, TOO_EARLY, SETTLING, NO_CLAIM -> true;
      case STALE -> message.contains(AWAITS_POLL) || message.contains(AWAITS_HEARTBEAT);
      case INCOMPLETE_VIEW ->
          message.contains(AWAITS_WATCH)
              || message.contains(NOTHING_IS_DUE)
              || isConflictDelay(delay);
      case OTHER_REPLACEMENT -> !message.contains(OTHER_IS_STALLED);
      default -> false;
    };
  }

  private static boolean isConflictDelay(Optional<Duration> delay) {
    return delay.isPresent() && delay.get().compareTo(CONFLICT_DELAY_LIMIT) < 0;
  }
}

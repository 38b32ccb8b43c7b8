package io.github.csihealth.reconcile.internal.safety;

/**
 * The messages by which {@code ReplacementStep.needsAttention} distinguishes an ordinary wait from
 * one that needs a person.
 *
 * <p>The reason alone cannot show that: {@code STALE}, for example, covers both a wait for the next
 * poll and a dead monitor. Callers rely on the existing reasons and delays, so only the message
 * differs. Each constant is a whole sentence, so that it does not match a user's own message that
 * begins with the same words.
 *
 * <p>One ordinary wait has no phrase: the retry after a conflict is recognized by its delay, {@link
 * Decisions#AFTER_A_CONFLICT}.
 */
public final class WaitPhrases {
  /** The monitor works, and its next poll ends the wait. */
  public static final String AWAITS_POLL =
      "Waiting for the next poll of the health monitor to confirm the failure";

  /** The monitor works, and its next heartbeat ends the wait. */
  public static final String AWAITS_HEARTBEAT =
      "Waiting for the next heartbeat, which shows that the monitor still runs";

  /** The watch works, and is only a moment behind. */
  public static final String AWAITS_WATCH =
      "Waiting for the watch of PVCs to catch up with the API server";

  /** A list is in progress, and the PVC is not known to have failed for the minimum age. */
  public static final String NOTHING_IS_DUE = "No replacement is known to be due for this PVC";

  /** The replacement that this one waits for has passed its deadline. */
  public static final String OTHER_IS_STALLED = "That replacement shows no recent progress";

  private WaitPhrases() {}
}

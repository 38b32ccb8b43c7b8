package io.github.csihealth.reconcile.internal.safety;

/**
 * The phrases that tell an ordinary wait from one that needs a person.
 *
 * <p>Some reasons cover both, and callers rely on the reasons and delays as they are. Only the
 * message differs, so those messages are built from these phrases.
 */
public final class WaitPhrases {
  /** The monitor works, and its next poll or heartbeat ends the wait. */
  public static final String AWAITS_MONITOR = "Waiting for the next";

  /** The watch works, and is only a moment behind. */
  public static final String AWAITS_WATCH = "Waiting for the watch of PVCs";

  /** The replacement that this one waits for has passed its deadline. */
  public static final String OTHER_IS_STALLED = "That replacement shows no recent progress";

  private WaitPhrases() {}
}

package io.github.csihealth.reconcile.internal.claims;

/**
 * Whether the last poll vouches for the {@link DesiredHealth} of one PVC. Each poll gives or
 * withholds the confirmation. Between two polls it can only be revoked.
 */
final class Confirmation {
  private final DesiredHealth desired;
  private boolean isConfirmed;

  Confirmation(DesiredHealth desired) {
    this.desired = desired;
  }

  /** Records whether a poll has a result for the volume, and returns whether that is a change. */
  boolean recordPoll(boolean hasResult) {
    boolean isChange = isConfirmed != hasResult;
    isConfirmed = hasResult;
    return isChange;
  }

  /**
   * Ends the confirmation until the next poll, because a check has failed since, or because the PVC
   * no longer has the volume or the health that the poll confirmed.
   */
  void revoke() {
    isConfirmed = false;
  }

  /** Whether the last poll found the desired health, be it healthy or not. */
  boolean foundDesiredHealth() {
    return isConfirmed && !desired.mayBeLeftOver();
  }

  /** Whether the last poll found the volume accessible and intact. */
  boolean foundUsable() {
    return isConfirmed && desired.isKnownUsable();
  }
}

package io.github.csihealth.runtime.internal.election;

import com.google.common.base.Ticker;
import com.google.errorprone.annotations.concurrent.GuardedBy;

/**
 * The time until which a replica may act as leader, as a reading of a ticker. It starts out as
 * passed, until {@link #extendTo} moves it. This class is thread-safe.
 */
final class RenewDeadline {
  private final Ticker ticker;

  @GuardedBy("this")
  private long deadline;

  @GuardedBy("this")
  private long extensionCount;

  private volatile boolean hasLed;

  RenewDeadline(Ticker ticker) {
    this.ticker = ticker;
    deadline = ticker.read();
  }

  /** Records that the replica leads. From now on, a deadline that passes is missed for good. */
  void beginLeadership() {
    hasLed = true;
  }

  /**
   * Moves the deadline to a later time. A missed deadline stays, because another thread may have
   * acted on the loss already.
   */
  synchronized void extendTo(long next) {
    boolean isLater = next - deadline > 0; // Subtracts, because a ticker's readings may overflow.
    if (!isMissed() && isLater) {
      deadline = next;
      extensionCount++;
    }
  }

  /** Whether the replica has led, and the deadline has passed. */
  boolean isMissed() {
    return hasLed && nanosLeft() <= 0;
  }

  synchronized long nanosLeft() {
    return deadline - ticker.read();
  }

  /** Returns how often the deadline has been moved. */
  synchronized long extensionCount() {
    return extensionCount;
  }
}

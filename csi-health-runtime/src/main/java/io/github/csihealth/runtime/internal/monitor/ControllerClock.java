package io.github.csihealth.runtime.internal.monitor;

import com.google.common.base.Ticker;
import com.google.common.collect.Comparators;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.reconcile.ClaimHealthController;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/**
 * Keeps the time of a controller current, although its dispatcher sleeps. A controller reads no
 * clock, so in methods that take no time, such as {@code observe}, it uses the last time that it
 * was given. This class is thread-safe.
 */
final class ControllerClock {
  private final ClaimHealthController controller;
  private final InstantSource clock;
  private final Ticker ticker;

  @GuardedBy("this")
  private Instant lastTime;

  @GuardedBy("this")
  private long lastNanos;

  ControllerClock(ClaimHealthController controller, InstantSource clock, Ticker ticker) {
    this.controller = controller;
    this.clock = clock;
    this.ticker = ticker;
    lastTime = clock.instant();
    lastNanos = ticker.read();
  }

  /**
   * Advances the controller to the current time, and returns that time. If the clock was set back
   * since the last call, the time that has really passed still counts for the controller's delays.
   */
  @CanIgnoreReturnValue
  synchronized Instant advance() {
    Instant now = clock.instant();
    long nanos = ticker.read();
    Instant nowWithoutJump = lastTime.plusNanos(nanos - lastNanos);
    lastTime = now;
    lastNanos = nanos;
    // An empty report has no other effect than to pass the time.
    controller.reportMissing(List.of(), Comparators.max(now, nowWithoutJump));
    return now;
  }
}

package io.github.csihealth.runtime.internal.monitor;

import com.google.common.base.Ticker;
import com.google.common.collect.Comparators;
import io.github.csihealth.reconcile.ClaimHealthController;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/**
 * Passes the time to a controller whose dispatcher may sleep for long. If the clock is set back, a
 * controller continues from the last time that it was given. It would therefore miss the whole
 * sleep, and its retries and rate limits would be late by that much.
 *
 * <p>One thread at a time uses it: the dispatcher's thread, or the one that closes the dispatcher.
 */
final class ControllerClock {
  private final ClaimHealthController controller;
  private final InstantSource clock;
  private final Ticker ticker;

  private Instant lastTime;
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
  Instant advance() {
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

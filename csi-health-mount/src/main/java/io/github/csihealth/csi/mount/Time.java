package io.github.csihealth.csi.mount;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Ticker;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The clock and the timers of the checks. Tests override them. */
class Time extends Ticker {

  @Override
  public long read() {
    return System.nanoTime();
  }

  /** Returns the wall-clock time, for a comparison with the times of files. */
  Instant now() {
    return Instant.now();
  }

  /** Whether this much time has passed since an earlier value of {@link #read}. */
  boolean hasPassed(Duration duration, long sinceNanos) {
    return Duration.ofNanos(read() - sinceNanos).compareTo(duration) >= 0;
  }

  /** Returns a future that completes after the delay, without holding a thread. */
  CompletableFuture<Void> after(Duration delay) {
    return CompletableFuture.runAsync(
        () -> {},
        CompletableFuture.delayedExecutor(NANOSECONDS.convert(delay), NANOSECONDS, Runnable::run));
  }

  /** Returns the timer for the timeouts of system calls. */
  Watchdog.Timer callTimer() {
    return Watchdog.REAL_TIMER;
  }

  /** Runs a task in the background after a delay. No check waits for it. */
  void schedule(Duration delay, Supplier<CompletableFuture<?>> task) {
    var _ = after(delay).thenCompose(elapsed -> task.get());
  }
}

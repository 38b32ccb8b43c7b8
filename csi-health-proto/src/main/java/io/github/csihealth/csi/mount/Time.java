package io.github.csihealth.csi.mount;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** The ticker of the checks, and their ways to wait. Tests override them. */
class Time extends Ticker {

  @Override
  public long read() {
    return System.nanoTime();
  }

  CompletableFuture<Void> after(Duration delay) {
    return CompletableFuture.runAsync(
        () -> {},
        CompletableFuture.delayedExecutor(NANOSECONDS.convert(delay), NANOSECONDS, Runnable::run));
  }

  /** Starts a task later, for which no check waits. */
  void schedule(Duration delay, Supplier<CompletableFuture<?>> task) {
    var unused = after(delay).thenCompose(elapsed -> task.get());
  }
}

package io.github.csihealth.csi.mount;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Ticker;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;

/** The ticker of the checks, and their way to wait. Tests override both. */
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
}

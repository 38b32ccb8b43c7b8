package io.github.csihealth.testkit.support;

import java.time.Duration;
import java.util.function.BooleanSupplier;

/** Waits for what other threads and processes do. */
public final class Eventually {

  /** It only limits how long a failing test takes, on a machine with much else to do. */
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private Eventually() {}

  /** Returns as soon as the condition is true. */
  public static void eventually(String what, BooleanSupplier isSo) {
    long end = System.nanoTime() + PATIENCE.toNanos();
    while (!isSo.getAsBoolean()) {
      if (System.nanoTime() - end > 0) {
        throw new AssertionError("did not happen: " + what);
      }
      try {
        Thread.sleep(5);
      } catch (InterruptedException e) {
        throw new AssertionError(what, e);
      }
    }
  }
}

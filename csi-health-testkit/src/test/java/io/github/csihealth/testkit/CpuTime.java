package io.github.csihealth.testkit;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.function.IntConsumer;

/** Compares the CPU time of the calling thread, which depends little on the machine's load. */
public final class CpuTime {
  /** Covers the resolution of the timer, which is 16 ms on Windows. */
  private static final Duration TOLERANCE = Duration.ofMillis(50);

  /** Equal work varies threefold with caches and the JIT compiler. A scan costs far more. */
  private static final int MAX_RATIO = 10;

  private CpuTime() {}

  /** Repeats an action, passing it the number of the repetition, and returns the total CPU time. */
  public static Duration of(int repetitions, IntConsumer action) {
    var threads = ManagementFactory.getThreadMXBean();
    long start = threads.getCurrentThreadCpuTime();
    for (int i = 0; i < repetitions; i++) {
      action.accept(i);
    }
    return Duration.ofNanos(threads.getCurrentThreadCpuTime() - start);
  }

  /** Measure the control first, so that it pays for the warm-up of the JVM. */
  public static void assertSimilar(Duration control, Duration measured) {
    assertThat(measured).isLessThan(control.multipliedBy(MAX_RATIO).plus(TOLERANCE));
  }
}

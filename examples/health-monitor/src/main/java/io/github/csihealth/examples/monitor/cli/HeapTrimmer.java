package io.github.csihealth.examples.monitor.cli;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.examples.monitor.base.NativeBinary;
import java.time.Duration;

/**
 * Collects the old generation whenever the heap has grown by a third. The serial collector of Java
 * 25 collects it only at the maximum heap size, which is half of the node's memory if the container
 * has no limit.
 */
final class HeapTrimmer {

  /**
   * The system property that enables trimming. jvm.options sets it along with the serial collector.
   */
  private static final String PROPERTY = "health-monitor.trimHeap";

  /**
   * The least growth that triggers a collection. It exceeds the young generation, whose usage
   * fluctuates.
   */
  private static final long MIN_GROWTH_BYTES = 24 * 1024 * 1024;

  private static final Duration INTERVAL = Duration.ofSeconds(5);

  private HeapTrimmer() {}

  static void start() {
    // The native binary always trims: it has a serial collector too, but reads no jvm.options.
    if (NativeBinary.isRunning() || Boolean.getBoolean(PROPERTY)) {
      var thread = new Thread(HeapTrimmer::run, "heap-trimmer");
      thread.setDaemon(true);
      thread.start();
    }
  }

  private static void run() {
    long bytesAfterGc = usedBytes();
    while (true) {
      Uninterruptibles.sleepUninterruptibly(INTERVAL);
      long growth = usedBytes() - bytesAfterGc;
      if (growth > Math.max(MIN_GROWTH_BYTES, bytesAfterGc / 3)) {
        System.gc();
        bytesAfterGc = usedBytes();
      }
    }
  }

  private static long usedBytes() {
    Runtime jvm = Runtime.getRuntime();
    return jvm.totalMemory() - jvm.freeMemory();
  }
}

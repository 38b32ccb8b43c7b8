package io.github.csihealth.examples.monitor.cli;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.examples.monitor.base.Loggers;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import org.slf4j.Logger;

/** Turns SIGTERM into an interrupt of a command that runs until it is stopped. */
final class Termination {

  private static final Logger LOG = Loggers.forCommand(Termination.class);

  interface Work {
    void run() throws Exception;
  }

  private Termination() {}

  /**
   * Runs the work on the current thread. SIGTERM interrupts the work, which then has the grace
   * period to clean up.
   */
  static void runUntilSigterm(Work work, Duration gracePeriod) throws Exception {
    Thread worker = Thread.currentThread();
    var workEnded = new CountDownLatch(1);
    Runtime.getRuntime()
        .addShutdownHook(new Thread(() -> interruptAndAwait(worker, workEnded, gracePeriod)));
    try {
      work.run();
    } catch (InterruptedException e) {
      LOG.info("stopped");
    } finally {
      workEnded.countDown();
    }
  }

  private static void interruptAndAwait(
      Thread worker, CountDownLatch workEnded, Duration gracePeriod) {
    // Interrupt only while the work is running. Afterwards, the worker is the thread that exits the
    // process, and interrupting it would crash the native binary.
    if (workEnded.getCount() > 0) {
      worker.interrupt();
    }
    var _ = Uninterruptibles.awaitUninterruptibly(workEnded, gracePeriod);
  }
}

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

  /** Runs the work, and gives it this long to clean up after the interrupt. */
  static void await(Work work, Duration grace) throws Exception {
    Thread worker = Thread.currentThread();
    var ended = new CountDownLatch(1);
    Runtime.getRuntime()
        .addShutdownHook(
            new Thread(
                () -> {
                  // After its work, the worker is the thread that exits, and an interrupt would
                  // crash the native binary.
                  if (ended.getCount() > 0) {
                    worker.interrupt();
                  }
                  var unused = Uninterruptibles.awaitUninterruptibly(ended, grace);
                }));
    try {
      work.run();
    } catch (InterruptedException e) {
      LOG.info("stopped");
    } finally {
      ended.countDown();
    }
  }
}

package io.github.csihealth.examples.controller;

import com.google.common.collect.Comparators;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.RequestSender;
import java.time.Duration;
import java.time.Instant;

/**
 * Polls and sends requests on one thread, with any Kubernetes client.
 *
 * @param poll passes reports to the controller. No request is sent meanwhile, so it needs a timeout
 */
record HealthLoop(ClaimHealthController controller, Runnable poll, Duration interval) {

  /** Informers can make a request due at any time. */
  private static final Duration TICK = Duration.ofMillis(100);

  static HealthLoop of(String driver, VendorApi vendor, Duration interval) {
    var controller =
        ClaimHealthController.builder(driver).log(System.getLogger("health")::log).build();
    return new HealthLoop(
        controller, () -> controller.report(vendor.health(), Instant.now()), interval);
  }

  /** Runs until the thread is interrupted. */
  void run(RequestSender sender) throws InterruptedException {
    long nextPoll = System.nanoTime();
    while (true) {
      if (controller.isReadyToPoll() && System.nanoTime() - nextPoll >= 0) {
        poll.run();
        nextPoll = System.nanoTime() + interval.toNanos();
      }
      controller.sendDue(sender, Instant::now);
      Thread.sleep(Comparators.min(TICK, interval).toMillis());
    }
  }
}

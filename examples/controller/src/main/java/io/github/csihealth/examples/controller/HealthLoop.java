package io.github.csihealth.examples.controller;

import com.google.common.base.Stopwatch;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.RequestSender;
import java.time.Duration;
import java.time.Instant;
import java.util.function.Supplier;

/**
 * Polls and sends requests on one thread, with any Kubernetes client.
 *
 * @param poll passes reports to the controller. No request is sent meanwhile, so it needs a timeout
 */
record HealthLoop(ClaimHealthController controller, Runnable poll, Duration interval) {

  static HealthLoop of(String driver, VendorApi vendor, Duration interval) {
    var controller =
        ClaimHealthController.builder(driver).log(System.getLogger("health")::log).build();
    return new HealthLoop(
        controller, () -> controller.report(vendor.health(), Instant.now()), interval);
  }

  /** Runs until the thread is interrupted. The suppliers return the JSON of all cached objects. */
  void run(Supplier<String> claims, Supplier<String> volumes, RequestSender sender)
      throws InterruptedException {
    controller.sendDue(sender, Instant::now); // Lists earlier Events.
    while (true) {
      controller.observeAll(
          Claim.parseList(claims.get()), PersistentVolume.parseList(volumes.get()));
      poll.run();
      var sincePoll = Stopwatch.createStarted();
      do {
        controller.sendDue(sender, Instant::now);
        Thread.sleep(20);
      } while (sincePoll.elapsed().compareTo(interval) < 0);
    }
  }
}

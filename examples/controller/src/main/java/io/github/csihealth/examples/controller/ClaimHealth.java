package io.github.csihealth.examples.controller;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ClaimHealthWriter;
import io.github.csihealth.reconcile.PatchSender;
import io.github.csihealth.reconcile.Plan;
import io.github.csihealth.reconcile.Plan.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicReference;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Writes reported health to one PVC at a time, for a framework that has its own work queue. */
final class ClaimHealth {

  private static final Logger LOG = LoggerFactory.getLogger(ClaimHealth.class);

  private final ClaimHealthWriter writer;
  private final PatchSender client;

  /**
   * The last reason that concerned all PVCs, or STORED. It keeps a problem from being logged twice.
   */
  private final AtomicReference<Reason> known = new AtomicReference<>(Reason.STORED);

  ClaimHealth(String driver, PatchSender client) {
    this.writer = ClaimHealthWriter.forDriver(driver);
    this.client = client;
  }

  /**
   * Updates the health of a PVC. Returns the delay after which to requeue it, if that is needed.
   */
  Optional<Duration> reconcile(
      String claimJson, String volumeJson, Map<String, VolumeHealthReport> reports) {
    Plan plan = writer.plan(claimJson, volumeJson, reports, Instant.now()).sendInline(client);
    boolean isNews = !plan.reason().concernsAllClaims() || known.get() != plan.reason();
    if (plan.problem().isPresent() && isNews) {
      LOG.warn("health is not written: {}", plan.problem().get());
    }
    if (plan.reason().concernsAllClaims() || plan.reason() == Reason.STORED) {
      known.set(plan.reason());
    }
    return plan.lookAgain();
  }
}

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
   * The reason of the last problem that concerned all PVCs, so that such a problem is logged only
   * once. A successful write resets it to STORED. All of the framework's worker threads share it.
   */
  private final AtomicReference<Reason> lastSharedReason = new AtomicReference<>(Reason.STORED);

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
    logProblem(plan);
    return plan.lookAgain();
  }

  private void logProblem(Plan plan) {
    Reason reason = plan.reason();
    boolean isRepeat = reason.concernsAllClaims() && reason == lastSharedReason.get();
    if (plan.problem().isPresent() && !isRepeat) {
      LOG.warn("health is not written: {}", plan.problem().get());
    }
    if (reason.concernsAllClaims() || reason == Reason.STORED) {
      lastSharedReason.set(reason);
    }
  }
}

package io.github.csihealth.reconcile;

import com.google.common.annotations.VisibleForTesting;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.claims.ClaimPatch;
import io.github.csihealth.reconcile.internal.claims.ClaimStorage;
import io.github.csihealth.reconcile.internal.claims.ClaimWriter;
import io.github.csihealth.reconcile.internal.claims.TimedReport;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.queue.Timeline;
import io.github.csihealth.reconcile.internal.write.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Plans the writes that bring reported health into claims. It sends nothing and reads no clock, so
 * it works with any Kubernetes client:
 *
 * <pre>{@code
 * Plan plan = writer.plan(claimJson, volumeJson, reports, now).sendInline(patch -> answerTo(patch));
 * return plan.lookAgain();
 * }</pre>
 *
 * <p>The writer checks that claim and volume are bound to each other, and writes only what changes.
 * It paces changes of messages, waits after failures, and finds out with few writes whether the API
 * server's feature gate is enabled.
 *
 * <p>{@link ClaimHealthController} adds the queue, Events and metrics. Use the writer alone if your
 * framework schedules the work.
 *
 * <p>It is safe for use by many threads. While one of them writes a claim, the others are told to
 * look again.
 */
public final class ClaimHealthWriter {

  private static final Duration BETWEEN_SWEEPS = Duration.ofMinutes(1);

  /** How metadata.managedFields names the health that somebody has written to the status. */
  private static final String OWNED_HEALTH = "\"f:healthStatus\"";

  /** By PVC UID; only for some minutes after a write. */
  @VisibleForTesting final Map<String, ClaimWriter> writers = new HashMap<>();

  private ClaimStorage storage;
  private Instant nextSweep = Instant.MIN;

  ClaimHealthWriter(String driver, boolean annotates, boolean isExplicit) {
    storage = new ClaimStorage(driver, annotates, isExplicit, new Timeline(false));
  }

  /** A writer for the volumes of this CSI driver. */
  public static ClaimHealthWriter forDriver(String name) {
    return new ClaimHealthWriter(Objects.requireNonNull(name, "name"), false, false);
  }

  /**
   * A writer that also works where the API server does not store health in the status. Then it goes
   * to {@link HealthAnnotation}, and from there to the status as soon as that is possible. This
   * needs the right to patch claims.
   */
  public ClaimHealthWriter withAnnotations() {
    return new ClaimHealthWriter(storage.driver, true, storage.isExplicit);
  }

  /**
   * A writer that also stores Healthy and Unknown in the status, as Kubernetes v1.38 allows. This
   * costs one {@linkplain ClaimWrite#isLowPriority low-priority} write per PVC, and one after each
   * recovery. If the API server rejects or drops them, one plan has a problem, and the writer
   * stores only adverse conditions until an hourly retry succeeds.
   */
  public ClaimHealthWriter withExplicitHealth() {
    return new ClaimHealthWriter(storage.driver, storage.annotates, true);
  }

  /**
   * Whether the PVC would be marked Healthy, given a report. A driver's list omits healthy volumes,
   * so pass these to the poller along with the unhealthy ones.
   */
  public synchronized boolean awaitsHealthyReport(Claim claim, Instant now) {
    advance(now);
    return storage.awaitsHealthyReport(claim);
  }

  /**
   * Plans what to do about a claim.
   *
   * @param claimJson the claim as the caller knows it
   * @param volumeJson the persistent volume that the claim names
   * @param reports what the driver reports, by volume handle. The health of a volume without a
   *     report stays as it is
   * @throws IllegalArgumentException if the claim or the volume is not JSON
   */
  public Plan plan(
      String claimJson, String volumeJson, Map<String, VolumeHealthReport> reports, Instant now) {
    Claim claim = Claim.parse(claimJson);
    boolean mayLackHealth = !ClaimStorage.hasStatus(claim) && claimJson.contains(OWNED_HEALTH);
    return plan(claim, mayLackHealth, PersistentVolume.parse(volumeJson), reports, now);
  }

  /** The same for a caller who has parsed the JSON already. */
  public Plan plan(
      Claim claim, PersistentVolume volume, Map<String, VolumeHealthReport> reports, Instant now) {
    return plan(claim, false, volume, reports, now);
  }

  private synchronized Plan plan(
      Claim claim,
      boolean mayLackHealth,
      PersistentVolume volume,
      Map<String, VolumeHealthReport> reports,
      Instant now) {
    Optional<Reason> mismatch = storage.mismatch(claim, volume);
    VolumeHealthReport report = mismatch.isPresent() ? null : reports.get(volume.volumeHandle());
    if (report == null) {
      return Plan.done(mismatch.orElse(Reason.NO_REPORT));
    }
    advance(now);
    ClaimWriter writer = writers.computeIfAbsent(claim.uid(), uid -> new ClaimWriter(storage, uid));
    writer.observe(claim, mayLackHealth);
    writer.want(new TimedReport(report, now, false), HealthPlace.NONE);
    return toPlan(writer, writer.next());
  }

  private void advance(Instant now) {
    if (now.plus(BETWEEN_SWEEPS).isBefore(storage.time.now())) {
      // The clock was set back, so no time that was noted means anything now.
      writers.clear();
      storage =
          new ClaimStorage(
              storage.driver, storage.annotates, storage.isExplicit, new Timeline(false));
      nextSweep = Instant.MIN;
    }
    storage.time.advance(now);
    if (storage.time.hasReached(nextSweep)) {
      nextSweep = storage.time.after(BETWEEN_SWEEPS);
      writers.values().stream().filter(ClaimWriter::isIdle).toList().forEach(this::forget);
    }
  }

  private void forget(ClaimWriter writer) {
    writer.forget();
    writers.remove(writer.observed().uid(), writer);
  }

  synchronized Plan completed(ClaimWrite sent, Response response) {
    return toPlan(sent.writer, sent.writer.completed(sent.write, response));
  }

  synchronized void postponed(ClaimWrite sent) {
    sent.writer.release(sent.write);
    sent.writer.endTrial(sent.write);
  }

  private Plan toPlan(ClaimWriter writer, Step<ClaimPatch> step) {
    if (step.reason() == Reason.GONE || (step.reason() == Reason.UP_TO_DATE && writer.isIdle())) {
      forget(writer);
    }
    var write = step.write().map(patch -> new ClaimWrite(this, writer, patch));
    return new Plan(write, step.lookAgain(), step.problem(), step.reason());
  }
}

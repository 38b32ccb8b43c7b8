package io.github.csihealth.reconcile.internal.claims;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.HealthChange;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.write.AdverseHealth;
import io.github.csihealth.reconcile.internal.write.ObjectId;
import io.github.csihealth.reconcile.internal.write.ObjectWriter;
import io.github.csihealth.reconcile.internal.write.Step;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Decides which patches bring a report into the status or the annotation of one PVC. */
public final class ClaimWriter extends ObjectWriter<Claim, ClaimPatch> {
  /**
   * How long the cached PVC may be older than the last response. After this time the PVC is read,
   * because the cluster was restored from a backup or the cache is stale.
   */
  private static final Duration MAX_CACHE_LAG = Duration.ofMinutes(1);

  /**
   * How long to keep the writer of a PVC that is no longer planned, if the writer knows something
   * that the cached PVC does not show.
   */
  private static final Duration MAX_IDLE = Duration.ofDays(1);

  private static final VolumeHealthStatus NONE = VolumeHealthStatus.ABSENT;

  private static final String CLIENT_PROBLEM =
      "the Kubernetes client drops status.healthStatus from PVCs, or its cache is stale: use an API that keeps the API server's JSON, such as DynamicKubernetesApi of the official client";

  private static final String EXPLICIT_PROBLEM =
      "cannot store Healthy or Unknown, which needs Kubernetes v1.38 with the CSIVolumeHealth feature gate; falling back to adverse conditions only, and retrying hourly: ";

  private final ClaimStorage storage;
  private @Nullable TimedReport report;
  private HealthPlace obsolete = HealthPlace.NONE;
  private boolean mayLackHealth;
  private String respondedVersion = "";
  private Instant observedAt = Instant.MIN;
  private @Nullable VolumeHealthStatus lastSent;

  public ClaimWriter(ClaimStorage storage, String uid) {
    super(
        uid,
        new Claim("", "", uid, "", "", false, NONE, List.of()),
        storage.time,
        MAX_CACHE_LAG,
        ClaimWriter::isIncomplete);
    this.storage = storage;
  }

  /**
   * Records a copy of the PVC. Set {@code mayLackHealth} if the copy has no health, although its
   * managedFields say that some was written.
   */
  public void observe(Claim claim, boolean mayLackHealth) {
    observe(claim.uid(), claim.resourceVersion(), claim);
    this.mayLackHealth = mayLackHealth;
    observedAt = time.now();
  }

  /** Sets the report to store, if any, and a place whose health is no longer maintained. */
  public void want(@Nullable TimedReport next, HealthPlace obsolete) {
    if (next == null) {
      forget();
    } else if (report != null && next.isExplicitTransitionFrom(report)) {
      transitioned();
    }
    report = next;
    this.obsolete = obsolete;
  }

  @Override
  protected List<ClaimPatch> missingWrites() {
    var writes = new ArrayList<ClaimPatch>(2);
    if (report != null && mustRead()) {
      writes.add(new ClaimPatch(observed(), NONE, NONE, HealthPlace.NONE, NONE));
    } else if (report != null) {
      writes.addAll(writesFor(report));
    }
    if (obsolete != HealthPlace.NONE) {
      writes.add(new ClaimPatch(newest(), ClaimStorage.visible(newest()), NONE, obsolete, NONE));
    }
    return writes;
  }

  /** Whether the PVC must be read first, because the cache is stale or may have dropped health. */
  private boolean mustRead() {
    if (!isCacheCurrent()) {
      return cacheLagLeft().isZero();
    }
    String version = observed().resourceVersion();
    return mayLackHealth && (version.isEmpty() || !version.equals(respondedVersion));
  }

  private boolean isCacheCurrent() {
    return observed().resourceVersion().equals(newest().resourceVersion());
  }

  /**
   * Returns the patches that the report still needs. A patch of Healthy or Unknown comes only after
   * all others.
   */
  private List<ClaimPatch> writesFor(TimedReport report) {
    ClaimPatch status = adverseStatus(report);
    if (!hasSent(status.health())) {
      transitioned();
    }
    if (!status.isFirst()) {
      storage.gate.forget(status.claim());
    }
    List<ClaimPatch> adverse = adverseWrites(status);
    if (adverse.isEmpty() && storage.isExplicit) {
      return explicitWrites(report, status.stored());
    }
    return adverse;
  }

  /** The patch that brings the report's adverse conditions into the status. It may be a no-op. */
  private ClaimPatch adverseStatus(TimedReport report) {
    Claim claim = newest();
    VolumeHealthStatus stored = storage.maintained(claim);
    VolumeHealthStatus next = report.applyTo(stored, KubernetesVersion.V1_37);
    if (!report.report().isUnknown()) {
      next = withoutRestoredTime(claim, next);
    }
    return ClaimPatch.toStatus(claim, stored, next);
  }

  /**
   * Gives confirmed conditions a new transition time if the stored one came with a restore of the
   * PVC, so that readers trust the health.
   */
  private VolumeHealthStatus withoutRestoredTime(Claim claim, VolumeHealthStatus confirmed) {
    Instant created = claim.healthNotBefore();
    if (created == null || !TimedReport.isOlder(confirmed, created)) {
      return confirmed;
    }
    return confirmed.since(Comparators.max(time.wall(), created));
  }

  /** Chooses between the status and the annotation for the health of this status patch. */
  private List<ClaimPatch> adverseWrites(ClaimPatch status) {
    if (!storage.annotates) {
      return status.health().equals(status.stored()) ? List.of() : List.of(status);
    }
    if (status.isFirst()) {
      return firstWrites(status);
    }
    if (status.isRemoval() || !storage.gate.isPaused(status.claim())) {
      return nextStepOfMove(status, status.clearing(HealthPlace.ANNOTATION));
    }
    return nextStepOfMove(status.toAnnotation(), status.clearing(HealthPlace.STATUS));
  }

  /**
   * Returns the status patch, followed by a patch of the annotation if the feature gate is expected
   * to drop the status.
   */
  private List<ClaimPatch> firstWrites(ClaimPatch status) {
    if (storage.gate.drops(status.claim())) {
      ClaimPatch annotation = status.toAnnotation();
      if (annotation.changesSomething()) {
        return List.of(status, annotation);
      }
    }
    return List.of(status);
  }

  /** Writes health to its new place before it clears the old one, so readers always see it. */
  private static List<ClaimPatch> nextStepOfMove(ClaimPatch writeNew, ClaimPatch clearOld) {
    if (writeNew.changesSomething()) {
      return List.of(writeNew);
    }
    if (clearOld.changesSomething()) {
      return List.of(clearOld);
    }
    return List.of();
  }

  /** The patch that stores Healthy or Unknown, unless it would change no more than a message. */
  private List<ClaimPatch> explicitWrites(TimedReport report, VolumeHealthStatus stored) {
    VolumeHealthStatus next = report.applyTo(stored, KubernetesVersion.V1_38);
    ClaimPatch patch = ClaimPatch.toStatus(newest(), stored, next);
    if (patch.isExplicit() && patch.change() != HealthChange.MESSAGES) {
      return List.of(patch);
    }
    return List.of();
  }

  @Override
  protected Step<ClaimPatch> onReadyToSend(ClaimPatch write) {
    Duration delay = gateDelay(write);
    if (delay.isZero()) {
      if (!write.isRead()) {
        lastSent = write.health();
      }
      return Step.send(write);
    }
    if (write.isExplicit() || storage.gate.drops(write.claim())) {
      return Step.after(delay, storage.annotates ? Reason.UP_TO_DATE : Reason.GATE_CLOSED);
    }
    storage.explicitWaitsUntil = time.after(delay.multipliedBy(2));
    return Step.after(delay, Reason.BUSY);
  }

  /** How long a write that the feature gate may drop must wait for its turn. */
  private Duration gateDelay(ClaimPatch write) {
    if (write.isExplicit()) {
      Duration behindAdverse = time.until(storage.explicitWaitsUntil);
      return behindAdverse.isZero() ? storage.explicitGate.delay(write.claim()) : behindAdverse;
    }
    if (write.isFirst()) {
      return storage.gate.delay(write.claim());
    }
    return Duration.ZERO;
  }

  @Override
  protected Step<ClaimPatch> onUpToDate() {
    if (isCacheCurrent() && isIncomplete(observed(), newest())) {
      return withProblemOnce(Step.done(Reason.CLIENT_DROPS_HEALTH), CLIENT_PROBLEM, "");
    }
    if (report == null) {
      return Step.done(Reason.UP_TO_DATE);
    }
    Reason reason = report.report().isUnknown() ? Reason.UNKNOWN_STATUS : Reason.UP_TO_DATE;
    if (hasSameHealth(newest(), observed())) {
      return Step.done(reason);
    }
    return Step.after(cacheLagLeft(), reason);
  }

  private boolean hasSameHealth(Claim one, Claim other) {
    return storage.maintained(one).equals(storage.maintained(other));
  }

  @Override
  protected Step<ClaimPatch> onAccepted(ClaimPatch write, Claim response) {
    respondedVersion = response.resourceVersion();
    if (write.isRead()) {
      return afterRead(write.claim(), response);
    }
    VolumeHealthStatus kept = response.healthIn(write.place());
    if (write.isExplicit() && kept.state() != write.health().state()) {
      storage.explicitGate.dropped(write.claim());
      return fallBack(write, "the API server dropped it");
    }
    if (!write.isRemoval() && kept.equals(NONE)) {
      return dropped(write);
    }
    if (write.isExplicit() || write.isFirst()) {
      gateOf(write).stored(response);
    }
    boolean needsMore =
        (storage.isExplicit && write.isRemoval() && !write.isExplicit())
            || (storage.annotates && response.annotations().containsKey(HealthAnnotation.HEALTH));
    return needsMore ? Step.after(Duration.ZERO, Reason.STORED) : Step.done(Reason.STORED);
  }

  /**
   * Requests another plan at once. Reports a problem with the client if its cached PVC had other
   * health than the response.
   */
  private Step<ClaimPatch> afterRead(Claim cached, Claim response) {
    if (hasSameHealth(response, cached)) {
      return Step.after(Duration.ZERO, Reason.BUSY);
    }
    return withProblemOnce(
        Step.after(Duration.ZERO, Reason.CLIENT_DROPS_HEALTH), CLIENT_PROBLEM, "");
  }

  private Step<ClaimPatch> dropped(ClaimPatch write) {
    if (write.place() == HealthPlace.ANNOTATION) {
      return backOffAfterDrop(write)
          .withProblem("the API server dropped the annotation " + HealthAnnotation.HEALTH);
    }
    storage.gate.dropped(write.claim());
    if (storage.annotates) {
      return Step.after(Duration.ZERO, Reason.GATE_CLOSED); // The annotation comes next.
    }
    return Step.<ClaimPatch>after(ClaimStorage.BETWEEN_TRIALS, Reason.GATE_CLOSED)
        .withProblem(
            "the API server dropped the health: enable its feature gate CSIVolumeHealth (alpha), or look for a mutating admission webhook with older API types");
  }

  @Override
  protected Step<ClaimPatch> onFailed(ClaimPatch write, Reason reason, Response response) {
    endTrial(write);
    boolean isCleanup = write.place() == obsolete && !write.isRead();
    boolean isForbidden = reason == Reason.FORBIDDEN && (isCleanup || write.isExplicit());
    if (reason != Reason.REFUSED && !isForbidden) {
      return super.onFailed(write, reason, response);
    }
    if (write.isExplicit()) {
      if (response.hasCause("reason", "FieldValueNotSupported")) {
        storage.explicitGate.rejectedAsUnsupported(write.claim());
      } else {
        storage.explicitGate.dropped(write.claim());
      }
      return fallBack(write, id().problem(write, response));
    }
    Step<ClaimPatch> step = backOff(write, reason, response, ClaimStorage.AFTER_REJECTION);
    if (isCleanup) {
      return step.withProblem(
          "cannot remove its unmaintained health: " + step.problem().orElseThrow());
    }
    return step;
  }

  /** Falls back to adverse conditions only, because Healthy or Unknown was not stored. */
  private Step<ClaimPatch> fallBack(ClaimPatch write, String cause) {
    Reason reason = write.health().isHealthy() ? Reason.UP_TO_DATE : Reason.UNKNOWN_STATUS;
    return withProblemOnce(
        Step.after(ClaimStorage.AFTER_REJECTION, reason), EXPLICIT_PROBLEM, cause);
  }

  /** Adds a problem that concerns all PVCs to the step, unless it was reported before. */
  private Step<ClaimPatch> withProblemOnce(Step<ClaimPatch> step, String problem, String cause) {
    return storage.reported.add(problem) ? step.withProblem(problem + cause) : step;
  }

  /** Takes back a patch that was planned, but will not be sent. */
  public void cancel(ClaimPatch write) {
    release(write);
    endTrial(write);
  }

  /** Lets another PVC try the feature gate, because this write has failed or was not sent. */
  public void endTrial(ClaimPatch write) {
    if (write.isExplicit() || write.isFirst()) {
      gateOf(write).failed(write.claim());
    }
  }

  private FeatureGate gateOf(ClaimPatch write) {
    return write.isExplicit() ? storage.explicitGate : storage.gate;
  }

  /** Removes the PVC from the evidence about the feature gate. */
  public void forget() {
    storage.gate.forget(observed());
    storage.explicitGate.forget(observed());
  }

  /** Whether this writer can be discarded without losing state. */
  public boolean isIdle() {
    boolean knowsMore =
        mayLackHealth
            || (ClaimStorage.hasStatus(newest()) && !newest().equals(observed()))
            || storage.gate.hasDropped(observed())
            || storage.explicitGate.hasDropped(observed());
    return isAtRest() && (!knowsMore || time.hasReached(observedAt.plus(MAX_IDLE)));
  }

  /**
   * Whether the last patch had these conditions, in which case they are not from another writer.
   */
  boolean hasSent(VolumeHealthStatus health) {
    return lastSent != null && AdverseHealth.isSame(health, lastSent);
  }

  private static boolean isIncomplete(Claim copy, Claim response) {
    return !copy.resourceVersion().isEmpty()
        && ClaimStorage.hasStatus(response)
        && !ClaimStorage.hasStatus(copy);
  }

  @Override
  protected Claim read(JsonNode json) {
    return Claim.fromTree(json);
  }

  @Override
  protected ObjectId id() {
    return new ObjectId("PVC", "persistentvolumeclaims", observed().namespace(), observed().name());
  }
}

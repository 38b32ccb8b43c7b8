package io.github.csihealth.reconcile.internal.claims;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthStatus;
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

/**
 * Writes the reported health to one PVC. {@link PatchPlanner} computes the patches, and {@link
 * ObjectWriter} paces and retries them. This class adds what is special about PVCs: the API server
 * may accept a patch but drop its health. So it lets such a patch wait for the {@link FeatureGate},
 * and checks in each response what was stored.
 *
 * <p>There are four kinds of patch:
 *
 * <ul>
 *   <li>A <b>read</b> changes nothing. It comes first if the cached PVC cannot be trusted.
 *   <li>An <b>adverse</b> patch stores or clears conditions, in the status or the annotation.
 *   <li>An <b>explicit</b> patch stores Healthy or Unknown. It is optional: if the API server does
 *       not store it, the PVC still counts as up to date.
 *   <li>A <b>cleanup</b> removes health from a place that is no longer maintained.
 * </ul>
 */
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

  private static final String CLIENT_PROBLEM =
      "the Kubernetes client drops status.healthStatus from PVCs, or its cache is stale: use an API that keeps the API server's JSON, such as DynamicKubernetesApi of the official client";

  private static final String EXPLICIT_PROBLEM =
      "cannot store Healthy or Unknown, which needs Kubernetes v1.38 with the CSIVolumeHealth feature gate; falling back to adverse conditions only, and retrying hourly: ";

  private final SharedWriterState shared;

  /** The report to store; null if there is none. */
  private @Nullable TimedReport report;

  /** The place to clean up; {@link HealthPlace#NONE} if there is none. */
  private HealthPlace obsoletePlace = HealthPlace.NONE;

  /** Whether the Kubernetes client may have dropped the health from the observed PVC. */
  private boolean mayLackHealth;

  private Instant observedAt = Instant.MIN;

  /** The resourceVersion in the last response; null before the first. */
  private @Nullable String respondedVersion;

  private @Nullable VolumeHealthStatus lastSentHealth;

  public ClaimWriter(SharedWriterState shared, String uid) {
    super(uid, placeholder(uid), shared.time(), MAX_CACHE_LAG, ClaimWriter::lacksHealthOf);
    this.shared = shared;
  }

  /** Returns a PVC of which only the UID is known. */
  private static Claim placeholder(String uid) {
    return new Claim(
        /* namespace= */ "",
        /* name= */ "",
        uid,
        /* resourceVersion= */ "",
        /* volumeName= */ "",
        /* isBound= */ false,
        VolumeHealthStatus.ABSENT,
        /* problems= */ List.of());
  }

  /** Whether an observed PVC lacks the health status of a response with the same version. */
  private static boolean lacksHealthOf(Claim observed, Claim response) {
    return !observed.resourceVersion().isEmpty()
        && StoredHealth.isInStatus(response)
        && !StoredHealth.isInStatus(observed);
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

  /** Sets the report to store. With null, the stored health is left as it is. */
  public void setReport(@Nullable TimedReport next) {
    if (next == null) {
      withdrawGateEvidence();
    } else if (report != null && next.flipsHealthyAndUnknown(report)) {
      transitioned();
    }
    report = next;
  }

  /** Sets the place whose health is to be removed, or {@link HealthPlace#NONE}. */
  void setObsoletePlace(HealthPlace place) {
    obsoletePlace = place;
  }

  /**
   * Plans the patches for the report and the cleanup. Planning also calls {@link #onDesiredStatus}.
   */
  @Override
  protected List<ClaimPatch> planWrites() {
    var writes = new ArrayList<ClaimPatch>(2);
    if (report != null && mustRead()) {
      writes.add(ClaimPatch.read(observed()));
    } else if (report != null) {
      ClaimPatch status = shared.planner().adverseStatusPatch(newest(), report);
      onDesiredStatus(status);
      writes.addAll(shared.planner().missingPatches(report, status));
    }
    if (obsoletePlace != HealthPlace.NONE) {
      writes.add(ClaimPatch.removal(newest(), obsoletePlace));
    }
    return writes;
  }

  /** Discards the backoff and the evidence that no longer apply to the desired status. */
  private void onDesiredStatus(ClaimPatch status) {
    if (!hasSent(status.health())) {
      transitioned();
    }
    if (!status.addsFirstStatus()) {
      shared.statusGate().forget(status.claim());
    }
  }

  /** Whether the PVC must be read first, because the cache is stale or may have dropped health. */
  private boolean mustRead() {
    if (!isCacheCurrent()) {
      return cacheLagLeft().isZero();
    }
    String version = observed().resourceVersion();
    boolean isKnownFromResponse = !version.isEmpty() && version.equals(respondedVersion);
    return mayLackHealth && !isKnownFromResponse;
  }

  private boolean isCacheCurrent() {
    return observed().resourceVersion().equals(newest().resourceVersion());
  }

  /** Makes a patch that the feature gate may drop wait for its turn. */
  @Override
  protected Step<ClaimPatch> onReadyToSend(ClaimPatch write) {
    if (write.storesHealthyOrUnknown()) {
      return trySendExplicit(write);
    }
    if (write.addsFirstStatus()) {
      return trySendFirstStatus(write);
    }
    return send(write);
  }

  private Step<ClaimPatch> trySendExplicit(ClaimPatch write) {
    Duration hold = shared.explicitHoldLeft();
    if (!hold.isZero()) {
      return waitForGate(hold);
    }
    Duration delay = shared.explicitGate().tryAcquireTrial(write.claim());
    return delay.isZero() ? send(write) : waitForGate(delay);
  }

  private Step<ClaimPatch> trySendFirstStatus(ClaimPatch write) {
    Duration delay = shared.statusGate().tryAcquireTrial(write.claim());
    if (delay.isZero()) {
      return send(write);
    }
    if (shared.statusGate().isExpectedToDrop(write.claim())) {
      return waitForGate(delay);
    }
    // The trial of another PVC is in flight, and this write will probably follow it soon.
    shared.holdExplicitWritesBehind(delay);
    return Step.after(delay, Reason.BUSY);
  }

  private Step<ClaimPatch> send(ClaimPatch write) {
    if (!write.isRead()) {
      lastSentHealth = write.health();
    }
    return Step.send(write);
  }

  /** Waits for the next trial. That is no problem if the annotation holds the health meanwhile. */
  private Step<ClaimPatch> waitForGate(Duration delay) {
    return Step.after(delay, shared.options().annotates() ? Reason.UP_TO_DATE : Reason.GATE_CLOSED);
  }

  @Override
  protected Step<ClaimPatch> onUpToDate() {
    if (isCacheCurrent() && lacksHealthOf(observed(), newest())) {
      return reportClientProblemOnce(Step.done(Reason.CLIENT_DROPS_HEALTH));
    }
    if (report == null) {
      return Step.done(Reason.UP_TO_DATE);
    }
    Reason reason = report.isUnknown() ? Reason.UNKNOWN_STATUS : Reason.UP_TO_DATE;
    if (hasSameHealth(newest(), observed())) {
      return Step.done(reason);
    }
    // The cache does not show the last write yet. Check later that it has caught up.
    return Step.after(cacheLagLeft(), reason);
  }

  private boolean hasSameHealth(Claim one, Claim other) {
    WriteOptions options = shared.options();
    return options.maintainedHealth(one).equals(options.maintainedHealth(other));
  }

  @Override
  protected Step<ClaimPatch> onAccepted(ClaimPatch write, Claim response) {
    respondedVersion = response.resourceVersion();
    if (write.isRead()) {
      return onReadAccepted(write.claim(), response);
    }
    if (write.storesHealthyOrUnknown()) {
      return onExplicitAccepted(write, response);
    }
    return onAdverseOrCleanupAccepted(write, response);
  }

  /**
   * Requests another plan at once. Reports a problem with the client if its cached PVC had other
   * health than the response.
   */
  private Step<ClaimPatch> onReadAccepted(Claim cached, Claim response) {
    if (hasSameHealth(response, cached)) {
      return Step.after(Duration.ZERO, Reason.BUSY);
    }
    return reportClientProblemOnce(Step.after(Duration.ZERO, Reason.CLIENT_DROPS_HEALTH));
  }

  private Step<ClaimPatch> onExplicitAccepted(ClaimPatch write, Claim response) {
    if (response.healthIn(write.place()).state() != write.health().state()) {
      shared.explicitGate().recordDropped(write.claim());
      return fallBackToAdverseOnly(write, "the API server dropped it");
    }
    shared.explicitGate().recordStored(response);
    return stepAfterStored(hasAnnotationToClear(response));
  }

  private Step<ClaimPatch> onAdverseOrCleanupAccepted(ClaimPatch write, Claim response) {
    boolean isPlaceEmpty = response.healthIn(write.place()).equals(VolumeHealthStatus.ABSENT);
    if (isPlaceEmpty && !write.hasNoConditions()) {
      return onConditionsDropped(write);
    }
    if (write.addsFirstStatus()) {
      shared.statusGate().recordStored(response);
    }
    boolean awaitsHealthyWrite = shared.options().storesExplicitHealth() && write.hasNoConditions();
    return stepAfterStored(awaitsHealthyWrite || hasAnnotationToClear(response));
  }

  /** Whether the PVC has the annotation, which the next plan clears if the status replaces it. */
  private boolean hasAnnotationToClear(Claim response) {
    return shared.options().annotates()
        && response.annotations().containsKey(HealthAnnotation.HEALTH);
  }

  private static Step<ClaimPatch> stepAfterStored(boolean mayNeedAnotherPatch) {
    return mayNeedAnotherPatch
        ? Step.after(Duration.ZERO, Reason.STORED)
        : Step.done(Reason.STORED);
  }

  private Step<ClaimPatch> onConditionsDropped(ClaimPatch write) {
    if (write.place() == HealthPlace.ANNOTATION) {
      return backOffAfterDrop(write)
          .withProblem("the API server dropped the annotation " + HealthAnnotation.HEALTH);
    }
    shared.statusGate().recordDropped(write.claim());
    if (shared.options().annotates()) {
      return Step.after(Duration.ZERO, Reason.GATE_CLOSED); // The annotation comes next.
    }
    return Step.<ClaimPatch>after(SharedWriterState.BETWEEN_TRIALS, Reason.GATE_CLOSED)
        .withProblem(
            "the API server dropped the health: enable its feature gate CSIVolumeHealth (alpha), or look for a mutating admission webhook with older API types");
  }

  /**
   * Retries a rejected patch only after an hour. If a permission is missing, an adverse patch or a
   * read gets the normal backoff, while the less important kinds wait an hour too.
   */
  @Override
  protected Step<ClaimPatch> onFailed(ClaimPatch write, Reason reason, Response response) {
    endTrial(write);
    boolean isDenied = reason == Reason.REFUSED || reason == Reason.FORBIDDEN;
    boolean isCleanup = !write.isRead() && write.place() == obsoletePlace;
    if (isDenied && write.storesHealthyOrUnknown()) {
      return onExplicitDenied(write, response);
    }
    if (isDenied && isCleanup) {
      Step<ClaimPatch> wait = backOff(write, reason, response, SharedWriterState.AFTER_REJECTION);
      return wait.withProblem(
          "cannot remove its unmaintained health: " + wait.problem().orElseThrow());
    }
    if (reason == Reason.REFUSED) {
      return backOff(write, reason, response, SharedWriterState.AFTER_REJECTION);
    }
    return super.onFailed(write, reason, response);
  }

  private Step<ClaimPatch> onExplicitDenied(ClaimPatch write, Response response) {
    if (response.hasCause("reason", "FieldValueNotSupported")) {
      shared.explicitGate().recordUnsupported(write.claim());
    } else {
      shared.explicitGate().recordDropped(write.claim());
    }
    return fallBackToAdverseOnly(write, id().problem(write, response));
  }

  /** Counts the PVC as up to date although Healthy or Unknown was not stored. */
  private Step<ClaimPatch> fallBackToAdverseOnly(ClaimPatch write, String cause) {
    Reason reason = write.health().isHealthy() ? Reason.UP_TO_DATE : Reason.UNKNOWN_STATUS;
    Step<ClaimPatch> wait = Step.after(SharedWriterState.AFTER_REJECTION, reason);
    boolean isNewProblem = shared.markReported(EXPLICIT_PROBLEM);
    return isNewProblem ? wait.withProblem(EXPLICIT_PROBLEM + cause) : wait;
  }

  private Step<ClaimPatch> reportClientProblemOnce(Step<ClaimPatch> step) {
    boolean isNewProblem = shared.markReported(CLIENT_PROBLEM);
    return isNewProblem ? step.withProblem(CLIENT_PROBLEM) : step;
  }

  /** Takes back a patch that was planned, but will not be sent. */
  public void cancel(ClaimPatch write) {
    release(write);
    endTrial(write);
  }

  /** Lets another PVC try the feature gate, because this write has failed or was not sent. */
  private void endTrial(ClaimPatch write) {
    if (write.storesHealthyOrUnknown()) {
      shared.explicitGate().endTrial(write.claim());
    } else if (write.addsFirstStatus()) {
      shared.statusGate().endTrial(write.claim());
    }
  }

  /** Removes the PVC from the evidence about the feature gate. */
  public void withdrawGateEvidence() {
    shared.statusGate().forget(observed());
    shared.explicitGate().forget(observed());
  }

  /** Whether this writer can be discarded without losing state. */
  public boolean isIdle() {
    return isAtRest() && (!knowsMoreThanCache() || time.hasReached(observedAt.plus(MAX_IDLE)));
  }

  private boolean knowsMoreThanCache() {
    boolean hasStatusFromResponse =
        StoredHealth.isInStatus(newest()) && !newest().equals(observed());
    return mayLackHealth
        || hasStatusFromResponse
        || shared.statusGate().hasDroppedWriteTo(observed())
        || shared.explicitGate().hasDroppedWriteTo(observed());
  }

  /**
   * Whether the last patch had these conditions, in which case they are not from another writer.
   */
  boolean hasSent(VolumeHealthStatus health) {
    return lastSentHealth != null && AdverseHealth.isSame(health, lastSentHealth);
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

package io.github.csihealth.reconcile.internal.claims;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.internal.claims.ClaimPatch.Kind;
import io.github.csihealth.reconcile.internal.queue.Response;
import io.github.csihealth.reconcile.internal.write.AdverseHealth;
import io.github.csihealth.reconcile.internal.write.ObjectId;
import io.github.csihealth.reconcile.internal.write.ObjectWriter;
import io.github.csihealth.reconcile.internal.write.Step;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The {@link ObjectWriter} of one PVC. It stores a {@linkplain #setReport report}, and removes the
 * health from an {@linkplain #setObsoletePlace obsolete place}.
 *
 * <p>Each patch goes through these steps:
 *
 * <ol>
 *   <li>{@link #prepareWrites} gets it from the {@link PatchPlanner}. If the {@link CacheCheck}
 *       distrusts the cached PVC, a read comes first.
 *   <li>{@link #onReadyToSend} lets {@link GatedPatches} delay it, if the cluster may drop it.
 *   <li>{@link #onAccepted} or {@link #onFailed} turns the response into the next step.
 * </ol>
 */
public final class ClaimWriter extends ObjectWriter<Claim, ClaimPatch> {
  /** The time until a patch is retried that the API server has rejected. */
  private static final Duration AFTER_REJECTION = Duration.ofHours(1);

  private static final String CLIENT_PROBLEM =
      "the Kubernetes client drops status.healthStatus from PVCs, or its cache is stale: use an API that keeps the API server's JSON, such as DynamicKubernetesApi of the official client";

  private final SharedWriterState shared;
  private final CacheCheck cache;

  /** The report to store; null if there is none. */
  private @Nullable TimedReport report;

  /** The place to clean up; {@link HealthPlace#NONE} if there is none. */
  private HealthPlace obsoletePlace = HealthPlace.NONE;

  /**
   * The {@link ClaimPatch#health} of the last patch that was sent, whatever its outcome; null
   * before the first. Reads do not count. The removal of obsolete health does, as {@code ABSENT}.
   */
  private @Nullable VolumeHealthStatus lastSentHealth;

  public ClaimWriter(SharedWriterState shared, String uid) {
    super(uid, placeholder(uid), shared.time(), CacheCheck.MAX_LAG, CacheCheck::lacksHealthOf);
    this.shared = shared;
    cache = new CacheCheck(copies(), time);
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

  /**
   * Records a copy of the PVC. Set {@code mayLackHealth} if the copy has no health, although its
   * managedFields say that some was written.
   */
  public void observe(Claim claim, boolean mayLackHealth) {
    observe(claim.uid(), claim.resourceVersion(), claim);
    cache.recordObserved(mayLackHealth);
  }

  /**
   * Sets the report to store. With null, the stored health is left as it is, and the PVC no longer
   * counts as evidence about the feature gate.
   */
  public void setReport(@Nullable TimedReport next) {
    if (next == null) {
      withdrawGateEvidence();
    } else if (report != null && next.flipsHealthyAndUnknown(report)) {
      // This transition changes no adverse condition, so discardStateOutdatedBy would miss it.
      resetRewriteBackoff();
    }
    report = next;
  }

  /** Sets the place whose health is to be removed, or {@link HealthPlace#NONE}. */
  void setObsoletePlace(HealthPlace place) {
    obsoletePlace = place;
  }

  /**
   * Discards the backoff and the evidence that the report has made obsolete, and returns the
   * patches for the report and the cleanup.
   */
  @Override
  protected List<ClaimPatch> prepareWrites() {
    var writes = new ArrayList<ClaimPatch>(2);
    if (report != null && cache.mustRead()) {
      writes.add(ClaimPatch.read(observed()));
    } else if (report != null) {
      ClaimPatch statusPatch = shared.planner().adverseStatusPatch(newest(), report);
      discardStateOutdatedBy(statusPatch);
      writes.addAll(shared.planner().missingPatches(report, statusPatch));
    }
    if (obsoletePlace != HealthPlace.NONE) {
      writes.add(ClaimPatch.removal(newest(), obsoletePlace));
    }
    return writes;
  }

  private void discardStateOutdatedBy(ClaimPatch statusPatch) {
    if (!hasSent(statusPatch.health())) {
      resetRewriteBackoff(); // These conditions are new, so nobody has undone them.
    }
    if (!statusPatch.addsFirstStatus()) {
      // The PVC needs no further trial, so its dropped patches must not keep other PVCs paused.
      shared.statusGate().forget(statusPatch.claim());
    }
  }

  /** Whether the last patch, other than a read, was for these adverse conditions. */
  boolean hasSent(VolumeHealthStatus health) {
    return lastSentHealth != null && AdverseHealth.isSame(health, lastSentHealth);
  }

  @Override
  protected Step<ClaimPatch> onReadyToSend(ClaimPatch write) {
    Step<ClaimPatch> step = shared.gates().trySend(write);
    if (step.write().isPresent() && write.kind() != Kind.READ) {
      lastSentHealth = write.health();
    }
    return step;
  }

  @Override
  protected Step<ClaimPatch> onUpToDate() {
    if (cache.isHealthDroppedByClient()) {
      return reportClientProblemOnce(Step.done(Reason.CLIENT_DROPS_HEALTH));
    }
    if (report == null) {
      return Step.done(Reason.UP_TO_DATE);
    }
    Reason reason = report.isUnknown() ? Reason.UNKNOWN_STATUS : Reason.UP_TO_DATE;
    if (shared.options().haveSameHealth(newest(), observed())) {
      return Step.done(reason);
    }
    // The cache does not show the last write yet. Check later that it has caught up.
    return Step.after(cache.lagLeft(), reason);
  }

  @Override
  protected Step<ClaimPatch> onAccepted(ClaimPatch write, Claim response) {
    cache.recordResponse(response);
    if (write.kind() == Kind.READ) {
      return onRead(write.claim(), response);
    }
    return write.isDroppedFrom(response) ? onDropped(write) : onStored(write, response);
  }

  /**
   * Requests another plan at once. Reports a problem with the client if its cached PVC had other
   * health than the response.
   */
  private Step<ClaimPatch> onRead(Claim cached, Claim response) {
    if (shared.options().haveSameHealth(response, cached)) {
      return Step.after(Duration.ZERO, Reason.BUSY);
    }
    return reportClientProblemOnce(Step.after(Duration.ZERO, Reason.CLIENT_DROPS_HEALTH));
  }

  private Step<ClaimPatch> reportClientProblemOnce(Step<ClaimPatch> step) {
    boolean isFirstReport = shared.markClientProblemReported();
    return isFirstReport ? step.withProblem(CLIENT_PROBLEM) : step;
  }

  private Step<ClaimPatch> onDropped(ClaimPatch write) {
    if (write.kind() == Kind.EXPLICIT) {
      return shared.gates().onExplicitDropped(write);
    }
    if (write.place() == HealthPlace.STATUS) {
      return shared.gates().onStatusDropped(write);
    }
    return backOffAfterDrop(write)
        .withProblem("the API server dropped the annotation " + HealthAnnotation.HEALTH);
  }

  /** Requests another plan at once if a further patch may follow the stored one. */
  private Step<ClaimPatch> onStored(ClaimPatch write, Claim response) {
    shared.gates().recordStored(write, response);
    if (shared.planner().mayNeedPatchAfter(write, response)) {
      return Step.after(Duration.ZERO, Reason.STORED);
    }
    return Step.done(Reason.STORED);
  }

  /**
   * Retries a rejected patch only after an hour. A missing permission gets the normal backoff,
   * except that explicit patches and cleanups, which matter less, then wait an hour too.
   */
  @Override
  protected Step<ClaimPatch> onFailed(ClaimPatch write, Reason reason, Response response) {
    shared.gates().endTrial(write);
    boolean isDenied = reason == Reason.REFUSED || reason == Reason.FORBIDDEN;
    if (isDenied && write.kind() == Kind.EXPLICIT) {
      return shared.gates().onExplicitDenied(write, response, id().problem(write, response));
    }
    if (isDenied && isObsolete(write.place())) {
      Step<ClaimPatch> wait = backOff(write, reason, response, AFTER_REJECTION);
      return wait.withProblem(
          "cannot remove its unmaintained health: " + wait.problem().orElseThrow());
    }
    if (reason == Reason.REFUSED) {
      return backOff(write, reason, response, AFTER_REJECTION);
    }
    return super.onFailed(write, reason, response);
  }

  /** Whether the place is to be cleaned up now, so that the retry of a patch to it is a cleanup. */
  private boolean isObsolete(HealthPlace place) {
    return obsoletePlace != HealthPlace.NONE && place == obsoletePlace;
  }

  /** Takes back a patch that was planned, but will not be sent. */
  public void cancel(ClaimPatch write) {
    release(write);
    shared.gates().endTrial(write);
  }

  /** Removes the PVC from the evidence about the feature gate. */
  public void withdrawGateEvidence() {
    shared.gates().forget(observed());
  }

  /** Whether this writer can be discarded, because it holds no state that is still needed. */
  public boolean isIdle() {
    if (!isAtRest()) {
      return false;
    }
    boolean knowsMoreThanCache =
        cache.dependsOnResponse() || shared.gates().hasEvidenceFrom(observed());
    return !knowsMoreThanCache || cache.isAbandoned();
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

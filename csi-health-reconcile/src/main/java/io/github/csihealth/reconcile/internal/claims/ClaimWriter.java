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
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Decides which patches bring a report into the status or the annotation of one PVC. */
public final class ClaimWriter extends ObjectWriter<Claim, ClaimPatch> {
  /** After this, the PVC is read: the cluster was restored from a backup, or the cache is stale. */
  private static final Duration MAX_CACHE_LAG = Duration.ofMinutes(1);

  /** How long to remember a PVC that is no longer planned, and whose copies do not show it all. */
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
    super(uid, new Claim("", "", uid, "", "", false, NONE, List.of()), storage.time, MAX_CACHE_LAG);
    this.storage = storage;
  }

  /**
   * A copy may lack health if it has none, although its managedFields say that some was written.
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
      addWrites(report, writes);
    }
    if (obsolete != HealthPlace.NONE) {
      writes.add(new ClaimPatch(newest(), ClaimStorage.visible(newest()), NONE, obsolete, NONE));
    }
    return writes;
  }

  private boolean mustRead() {
    String version = observed().resourceVersion();
    return version.equals(newest().resourceVersion())
        ? mayLackHealth && (version.isEmpty() || !version.equals(respondedVersion))
        : cacheLagLeft().isZero();
  }

  private void addWrites(TimedReport report, List<ClaimPatch> writes) {
    Claim claim = newest();
    VolumeHealthStatus stored = storage.maintained(claim);
    VolumeHealthStatus next = report.applyTo(stored, KubernetesVersion.V1_37);
    var status =
        ClaimPatch.toStatus(claim, stored, report.report().isUnknown() ? next : asOwn(claim, next));
    if (!hasSent(status.health())) {
      transitioned();
    }
    if (!status.isFirst()) {
      storage.gate.forget(claim);
    }
    if (!storage.annotates) {
      writes.addAll(status.health().equals(stored) ? List.of() : List.of(status));
    } else if (status.isFirst()) {
      writes.add(status);
      if (storage.gate.drops(claim)) {
        Stream.of(status.toAnnotation()).filter(ClaimPatch::changesSomething).forEach(writes::add);
      }
    } else {
      // Health goes to its new place before it leaves the old one, so readers always see it.
      Stream<ClaimPatch> move =
          status.isRemoval() || !storage.gate.isPaused(claim)
              ? Stream.of(status, status.clearing(HealthPlace.ANNOTATION))
              : Stream.of(status.toAnnotation(), status.clearing(HealthPlace.STATUS));
      move.filter(ClaimPatch::changesSomething).limit(1).forEach(writes::add);
    }
    if (storage.isExplicit && writes.isEmpty()) {
      var explicit =
          ClaimPatch.toStatus(claim, stored, report.applyTo(stored, KubernetesVersion.V1_38));
      if (explicit.isExplicit() && explicit.change() != HealthChange.MESSAGES) {
        writes.add(explicit);
      }
    }
  }

  /**
   * Confirmed conditions whose time came with a restore get a new one, so that readers trust it.
   */
  private VolumeHealthStatus asOwn(Claim claim, VolumeHealthStatus confirmed) {
    Instant created = claim.healthNotBefore();
    return created != null && TimedReport.isOlder(confirmed, created)
        ? confirmed.since(Comparators.max(time.wall(), created))
        : confirmed;
  }

  @Override
  protected Step<ClaimPatch> admit(ClaimPatch write) {
    Claim claim = write.claim();
    Duration delay = Duration.ZERO;
    if (write.isExplicit()) {
      delay = time.until(storage.explicitWaitsUntil);
      delay = delay.isZero() ? storage.explicitGate.delay(claim) : delay;
    } else if (write.isFirst()) {
      delay = storage.gate.delay(claim);
    }
    if (delay.isZero()) {
      lastSent = write.isRead() ? lastSent : write.health();
      return Step.send(write);
    } else if (write.isExplicit() || storage.gate.drops(claim)) {
      return Step.after(delay, storage.annotates ? Reason.UP_TO_DATE : Reason.GATE_CLOSED);
    }
    storage.explicitWaitsUntil = time.after(delay.multipliedBy(2));
    return Step.after(delay, Reason.BUSY);
  }

  @Override
  protected Step<ClaimPatch> upToDate() {
    if (observed().resourceVersion().equals(newest().resourceVersion())
        && isIncomplete(observed(), newest())) {
      return once(Step.done(Reason.CLIENT_DROPS_HEALTH), CLIENT_PROBLEM, "");
    }
    Reason reason =
        report != null && report.report().isUnknown() ? Reason.UNKNOWN_STATUS : Reason.UP_TO_DATE;
    return report == null || storage.maintained(newest()).equals(storage.maintained(observed()))
        ? Step.done(reason)
        : Step.after(cacheLagLeft(), reason);
  }

  @Override
  protected Step<ClaimPatch> accepted(ClaimPatch write, Claim response) {
    respondedVersion = response.resourceVersion();
    VolumeHealthStatus kept = response.healthIn(write.place());
    if (write.isRead()) {
      return storage.maintained(response).equals(storage.maintained(write.claim()))
          ? Step.after(Duration.ZERO, Reason.BUSY)
          : once(Step.after(Duration.ZERO, Reason.CLIENT_DROPS_HEALTH), CLIENT_PROBLEM, "");
    } else if (write.isExplicit() && kept.state() != write.health().state()) {
      return fallBack(write, false, "the API server dropped it");
    } else if (!write.isRemoval() && kept.equals(NONE)) {
      return dropped(write);
    } else if (write.isExplicit() || write.isFirst()) {
      gateOf(write).stored(response);
    }
    boolean needsMore =
        (storage.isExplicit && write.isRemoval() && !write.isExplicit())
            || (storage.annotates && response.annotations().containsKey(HealthAnnotation.HEALTH));
    return needsMore ? Step.after(Duration.ZERO, Reason.STORED) : Step.done(Reason.STORED);
  }

  private Step<ClaimPatch> dropped(ClaimPatch write) {
    if (write.place() == HealthPlace.ANNOTATION) {
      return backOff(write, Reason.REFUSED, Response.none(""), Duration.ZERO)
          .because("the API server dropped the annotation " + HealthAnnotation.HEALTH);
    }
    storage.gate.dropped(write.claim(), false);
    return storage.annotates
        ? Step.after(Duration.ZERO, Reason.GATE_CLOSED) // The annotation comes next.
        : Step.<ClaimPatch>after(ClaimStorage.BETWEEN_TRIALS, Reason.GATE_CLOSED)
            .because(
                "the API server dropped the health: enable its feature gate CSIVolumeHealth (alpha), or look for a mutating admission webhook with older API types");
  }

  @Override
  protected Step<ClaimPatch> failed(ClaimPatch write, Reason reason, Response response) {
    endTrial(write);
    boolean isCleanup = write.place() == obsolete && !write.isRead();
    boolean isForbidden = reason == Reason.FORBIDDEN && (isCleanup || write.isExplicit());
    if (reason != Reason.REFUSED && !isForbidden) {
      return super.failed(write, reason, response);
    } else if (write.isExplicit()) {
      boolean isUnsupported = response.hasCause("reason", "FieldValueNotSupported");
      return fallBack(write, isUnsupported, id().problem(write, response));
    }
    Step<ClaimPatch> step = backOff(write, reason, response, ClaimStorage.AFTER_REJECTION);
    return isCleanup
        ? step.because("cannot remove its unmaintained health: " + step.problem().orElseThrow())
        : step;
  }

  private Step<ClaimPatch> fallBack(ClaimPatch write, boolean isConclusive, String cause) {
    storage.explicitGate.dropped(write.claim(), isConclusive);
    Reason reason = write.health().isHealthy() ? Reason.UP_TO_DATE : Reason.UNKNOWN_STATUS;
    return once(Step.after(ClaimStorage.AFTER_REJECTION, reason), EXPLICIT_PROBLEM, cause);
  }

  private Step<ClaimPatch> once(Step<ClaimPatch> step, String problem, String cause) {
    return storage.reported.add(problem) ? step.because(problem + cause) : step;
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

  /** Whether nothing is lost if this writer is forgotten. */
  public boolean isIdle() {
    boolean knowsMore =
        mayLackHealth
            || (ClaimStorage.hasStatus(newest()) && !newest().equals(observed()))
            || storage.gate.hasDropped(observed())
            || storage.explicitGate.hasDropped(observed());
    return isAtRest() && (!knowsMore || time.hasReached(observedAt.plus(MAX_IDLE)));
  }

  /** Whether the last patch had these conditions, so that they are not another writer's. */
  boolean hasSent(VolumeHealthStatus health) {
    return lastSent != null && AdverseHealth.isSame(health, lastSent);
  }

  @Override
  protected boolean isIncomplete(Claim copy, Claim response) {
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

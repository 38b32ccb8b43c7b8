package io.github.csihealth.reconcile;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.CheckReturnValue;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthPatch;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.internal.objects.ClaimAnnotation;
import io.github.csihealth.reconcile.internal.objects.StoredHealth;
import io.github.csihealth.reconcile.internal.objects.StoredTimes;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Computes the status to store from the stored status and a new report. Its methods are pure
 * functions.
 *
 * <pre>{@code
 * VolumeHealthStatus next = HealthReconciler.reconcile(stored, report, now);
 * if (!next.equals(stored)) {
 *   write(next);
 * }
 * }</pre>
 *
 * <p>Use it directly only if you store health in your own resource, or send and retry patches
 * entirely by yourself. It does not check that a volume is bound, rate-limit or retry. To write to
 * PersistentVolumeClaims (PVCs), use {@code HealthMonitor} in {@code csi-health-runtime}, {@link
 * ClaimHealthController} or {@link ClaimHealthWriter}, which all apply these rules.
 *
 * <p>A report's conditions replace the stored ones, so a healthy report clears them. An unknown
 * report clears no adverse condition, because it does not show that the volume has recovered, but
 * it removes a stored {@code Healthy}, which is no longer known to be true. A report that is
 * unknown only in part adds its adverse conditions to the stored ones.
 *
 * <p>For a PVC, {@link #patchFor} goes from a report to the patch of the status, and {@link
 * #annotationPatchFor} covers clusters that drop that patch. For a pod or a CSINode, pass the
 * status to {@link HealthPatch} with the same {@link KubernetesVersion}. For your own resource, use
 * {@link KubernetesVersion#V1_38}, because the v1.37 form cannot express unknown health.
 */
@CheckReturnValue
@SuppressWarnings("exports") // Users need not have the annotation.
public final class HealthReconciler {

  /** How far a stored time may be in the future because of clock skew. A later one is an error. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);

  private HealthReconciler() {}

  /**
   * Returns the patch that stores a report in the status of a PVC, or empty if there is nothing to
   * write. It follows the rules of {@link #reconcile(VolumeHealthStatus, VolumeHealthReport,
   * Instant, KubernetesVersion) reconcile}. If the API server responds with 409 Conflict, get the
   * PVC again and repeat this call.
   *
   * <p>Health in an annotation is never copied to the status, because tenants can write
   * annotations. A recovery removes the {@link HealthAnnotation}, and an unknown report gives no
   * patch that would hide a worse fault in an annotation. If the report confirms a fault that
   * {@linkplain Claim#mayHaveCopiedHealth came with a restore} of the PVC, the patch renews its
   * time, so that readers trust it.
   *
   * <p>A cluster without the {@code CSIVolumeHealth} feature gate accepts the patch, but drops the
   * health. To store it there too, call {@link #annotationPatchFor} next. This method has no state,
   * so it returns the dropped patch again in each poll, whereas {@link ClaimHealthWriter} backs
   * off.
   *
   * @param claim the PVC that is bound to the report's volume, as the API server returned it
   * @param now the time of the report
   * @param version the version of your cluster
   * @throws IllegalArgumentException if the PVC has no name, as when it was parsed from an error
   *     response
   */
  public static Optional<HealthPatch> patchFor(
      Claim claim, VolumeHealthReport report, Instant now, KubernetesVersion version) {
    checkHasName(claim);
    VolumeHealthStatus stored = claim.healthIn(HealthPlace.STATUS);
    VolumeHealthStatus next = nextHealthIn(HealthPlace.STATUS, claim, report, now, version);
    boolean clearsAnnotation =
        report.isHealthy() && !claim.healthIn(HealthPlace.ANNOTATION).isHealthy();
    if (next.equals(stored) && !clearsAnnotation) {
      return Optional.empty();
    }
    if (report.isUnknown() && hidesFault(next, claim.health())) {
      return Optional.empty();
    }
    return Optional.of(HealthPatch.ofClaim(claim, next, version));
  }

  /**
   * Returns the patch that stores a report in the {@link HealthAnnotation} of a PVC, or empty if
   * there is nothing to write. Call it after {@link #patchFor}, so that health is also stored on a
   * cluster without the {@code CSIVolumeHealth} feature gate. It needs no further permission.
   *
   * <pre>{@code
   * var statusPatch = HealthReconciler.patchFor(claim, report, now, KubernetesVersion.V1_37);
   * if (statusPatch.isPresent()) {
   *   claim = Claim.parse(send(statusPatch.get())); // The response is the patched PVC.
   * }
   * HealthReconciler.annotationPatchFor(claim, report, now).ifPresent(this::send);
   * }</pre>
   *
   * <p>If the PVC has health in its status, the patch removes the annotation instead. It also
   * replaces or removes an annotation that was copied from another PVC. Messages are omitted if the
   * PVC's annotations would exceed their limit of 256 KiB. If the API server responds with 409
   * Conflict, get the PVC again and repeat both calls.
   *
   * @param claim the PVC in the response to the patch of {@link #patchFor}. If there was no such
   *     patch, pass the same PVC as to that method
   * @param now the time of the report
   * @throws IllegalArgumentException if the PVC has no name, as when it was parsed from an error
   *     response
   */
  public static Optional<HealthPatch> annotationPatchFor(
      Claim claim, VolumeHealthReport report, Instant now) {
    checkHasName(claim);
    // The annotation has only adverse conditions, as the status has in v1.37.
    VolumeHealthStatus next =
        nextHealthIn(HealthPlace.ANNOTATION, claim, report, now, KubernetesVersion.V1_37);
    boolean isReplacedByStatus = StoredHealth.isInStatus(claim);
    return ClaimAnnotation.patchIfNeeded(
        claim, isReplacedByStatus ? VolumeHealthStatus.ABSENT : next);
  }

  private static void checkHasName(Claim claim) {
    requireNonNull(claim, "claim");
    checkArgument(
        !claim.name().isEmpty(),
        "the PVC has no metadata.name; pass it as the API server sent it %s",
        claim.problems());
  }

  private static VolumeHealthStatus nextHealthIn(
      HealthPlace place,
      Claim claim,
      VolumeHealthReport report,
      Instant now,
      KubernetesVersion version) {
    VolumeHealthStatus next = reconcile(claim.healthIn(place), report, now, version);
    if (report.isUnknown()) {
      return next; // An unknown report confirms no stored condition, so it renews no time.
    }
    return StoredTimes.withTimeAfterCreation(claim, next, now);
  }

  /** Whether readers, who prefer the status to annotations, would see less than they do now. */
  private static boolean hidesFault(VolumeHealthStatus next, VolumeHealthStatus visible) {
    return visible.state() == HealthState.UNHEALTHY
        && !next.hasAtLeast(visible.worst().orElseThrow().status());
  }

  /**
   * Returns the status to store for a PVC or a pod's volume on Kubernetes v1.37, which has only
   * adverse conditions. This is {@link #reconcile(VolumeHealthStatus, VolumeHealthReport, Instant,
   * KubernetesVersion)} with {@link KubernetesVersion#V1_37}; see there for the rules.
   *
   * @param stored the current status; {@link VolumeHealthStatus#ABSENT} if there is none
   * @param now the time of the report, which becomes the transition time if a condition is added or
   *     removed
   * @return the same instance as {@code stored} if there is nothing to write
   */
  public static VolumeHealthStatus reconcile(
      VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
    return reconcile(stored, report, now, KubernetesVersion.V1_37);
  }

  /**
   * Returns the status to store for a PVC or a pod's volume. The report's conditions replace the
   * stored ones, except that an unknown report clears no adverse condition.
   *
   * <p>The transition time becomes {@code now} when a condition is added or removed, and stays when
   * only messages change. To tolerate clock skew, a stored time that is up to 5 minutes after
   * {@code now} is kept. One that is further ahead counts as an error, so the next transition moves
   * it back to {@code now}.
   *
   * @param stored the current status; {@link VolumeHealthStatus#ABSENT} if there is none
   * @param now the time of the report
   * @param version the form to store. From v1.38 on, a healthy report gives {@code Healthy}, and an
   *     unknown one gives {@code Unknown} unless adverse conditions are stored. For v1.37 neither
   *     is added, but a healthy report keeps a stored {@code Healthy}, and a wholly unknown one
   *     keeps stored unknown conditions
   * @return the same instance as {@code stored} if there is nothing to write
   */
  public static VolumeHealthStatus reconcile(
      VolumeHealthStatus stored,
      VolumeHealthReport report,
      Instant now,
      KubernetesVersion version) {
    requireNonNull(stored, "stored");
    requireNonNull(report, "report");
    requireNonNull(now, "now");
    requireNonNull(version, "version");
    var conditions =
        conditionsToStore(stored, report, version, HealthReconciler::withoutStatusText);
    boolean isHealthy = storesHealthy(stored, report, version);
    HealthChange change =
        isHealthy == stored.isReportedHealthy()
            ? HealthChange.between(stored.conditions(), conditions)
            : HealthChange.CONDITIONS;
    return switch (change) {
      case NONE -> stored;
      case MESSAGES -> new VolumeHealthStatus(conditions, stored.lastTransitionTime());
      case CONDITIONS, RECOVERED ->
          new VolumeHealthStatus(
              conditions, transitionTime(stored.lastTransitionTime(), now), isHealthy);
    };
  }

  /**
   * Replaces the name of an unrecognized status, which the API server would reject, with Unknown.
   */
  private static VolumeHealthCondition withoutStatusText(VolumeHealthCondition unknown) {
    return new VolumeHealthCondition(unknown.status(), unknown.reason(), unknown.message());
  }

  /**
   * The conditions to store, sorted.
   *
   * @param storable turns an unknown condition into one that the API server accepts
   */
  private static <C extends HealthCondition<C>> List<C> conditionsToStore(
      Health<C> stored,
      HealthReport<C> report,
      KubernetesVersion version,
      UnaryOperator<C> storable) {
    if (!report.isUnknown()) {
      return report.faults();
    }
    if (report.outcome() == HealthReport.Outcome.PARTLY_UNKNOWN) {
      return report.addedTo(stored.conditions());
    }
    // The report is wholly unknown. v1.37 cannot store that, and it clears no adverse condition.
    if (version == KubernetesVersion.V1_37 || stored.state() == HealthState.UNHEALTHY) {
      return stored.conditions();
    }
    return List.copyOf(new TreeSet<>(report.conditions().stream().map(storable).toList()));
  }

  /** Whether to store an explicit {@code Healthy}. For v1.37 it is kept, but never added. */
  private static boolean storesHealthy(
      Health<?> stored, Health<?> report, KubernetesVersion version) {
    return report.isHealthy()
        && (version != KubernetesVersion.V1_37 || stored.state() == HealthState.REPORTED_HEALTHY);
  }

  /** The time of a transition that happens now. Clock skew does not move a stored time back. */
  private static Instant transitionTime(@Nullable Instant stored, Instant now) {
    if (stored != null && isAheadWithinSkew(stored, now)) {
      return stored;
    }
    return now;
  }

  private static boolean isAheadWithinSkew(Instant time, Instant now) {
    return time.isAfter(now) && !time.isAfter(now.plus(MAX_CLOCK_SKEW));
  }

  /**
   * Returns the status to store for a storage backend on Kubernetes v1.37, which has only adverse
   * conditions. This is {@link #reconcile(StorageHealthStatus, StorageHealthReport, Instant,
   * KubernetesVersion)} with {@link KubernetesVersion#V1_37}; see there for the rules.
   *
   * @param stored the current status; {@link StorageHealthStatus#ABSENT} if there is none
   * @param now the time of the report, which becomes the transition time of each new condition
   * @return the same instance as {@code stored} if there is nothing to write
   */
  public static StorageHealthStatus reconcile(
      StorageHealthStatus stored, StorageHealthReport report, Instant now) {
    return reconcile(stored, report, now, KubernetesVersion.V1_37);
  }

  /**
   * Returns the status to store for a storage backend. The report's conditions replace the stored
   * ones, except that an unknown report clears no adverse condition. Each condition has its own
   * transition time, which it keeps for as long as it is reported.
   *
   * @param stored the current status; {@link StorageHealthStatus#ABSENT} if there is none
   * @param now the time of the report, which becomes the transition time of each new condition
   * @param version the form to store. From v1.38 on, a healthy report gives {@code StorageHealthy},
   *     and an unknown one gives {@code StorageHealthUnknown} unless adverse conditions are stored
   * @return the same instance as {@code stored} if there is nothing to write
   */
  public static StorageHealthStatus reconcile(
      StorageHealthStatus stored,
      StorageHealthReport report,
      Instant now,
      KubernetesVersion version) {
    requireNonNull(stored, "stored");
    requireNonNull(report, "report");
    requireNonNull(now, "now");
    requireNonNull(version, "version");
    var conditions = conditionsToStore(stored, report, version, HealthReconciler::storable);
    boolean isHealthy = storesHealthy(stored, report, version);
    if (isHealthy == stored.isReportedHealthy()
        && HealthChange.between(stored.conditions(), conditions) == HealthChange.NONE) {
      return stored;
    }
    return new StorageHealthStatus(
        conditions.stream()
            .map(condition -> condition.since(keptTransitionTime(stored, condition, now)))
            .toList(),
        isHealthy,
        now);
  }

  /** Returns an unknown condition without the values that the API server would reject. */
  private static StorageHealthCondition storable(StorageHealthCondition unknown) {
    return new StorageHealthCondition(
        StorageHealthStatusType.UNKNOWN,
        unknown.reason(),
        unknown.message(),
        unknown.accessMode() == AccessMode.UNKNOWN ? null : unknown.accessMode(),
        unknown.volumeMode() == VolumeMode.UNKNOWN ? null : unknown.volumeMode(),
        /* lastTransitionTime= */ null);
  }

  /**
   * The transition time of the stored condition with the same key; {@code now} if there is none.
   */
  private static Instant keptTransitionTime(
      StorageHealthStatus stored, StorageHealthCondition condition, Instant now) {
    int index = Collections.binarySearch(stored.conditions(), condition);
    Instant time = index < 0 ? null : stored.conditions().get(index).lastTransitionTime();
    return time == null ? now : time;
  }
}

package io.github.csihealth.reconcile;

import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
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
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Decides which health to store after a report.
 *
 * <pre>{@code
 * VolumeHealthStatus next = HealthReconciler.reconcile(stored, report, now);
 * if (next != stored) {
 *   write(next);
 * }
 * }</pre>
 *
 * <p>The conditions of the report replace those that are stored. An unknown report clears no
 * adverse condition, since it does not say that the volume has recovered, but it does end a stored
 * Healthy.
 */
public final class HealthReconciler {

  /** A stored time further ahead than this is an error, not another machine's clock. */
  private static final Duration MAX_CLOCK_SKEW = Duration.ofMinutes(5);

  private HealthReconciler() {}

  /**
   * The health to store for a claim, or for a volume of a pod.
   *
   * <p>The transition time moves to {@code now} when a condition comes or goes. It stays when only
   * messages change, and it never goes back.
   *
   * @return {@code stored} itself if there is nothing to write
   */
  public static VolumeHealthStatus reconcile(
      VolumeHealthStatus stored, VolumeHealthReport report, Instant now) {
    return reconcile(stored, report, now, KubernetesVersion.V1_37);
  }

  /** The same for a version of Kubernetes. From v1.38 on, the result can be Healthy or Unknown. */
  public static VolumeHealthStatus reconcile(
      VolumeHealthStatus stored,
      VolumeHealthReport report,
      Instant now,
      KubernetesVersion version) {
    var conditions =
        conditions(
            stored,
            report,
            version,
            unknown ->
                new VolumeHealthCondition(unknown.status(), unknown.reason(), unknown.message()));
    boolean isHealthy = saysHealthy(stored, report, version);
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
   * The conditions to store, sorted.
   *
   * @param storable turns an unknown condition into one that the API server accepts
   */
  private static <C extends HealthCondition<C>> List<C> conditions(
      Health<C> stored,
      HealthReport<C> report,
      KubernetesVersion version,
      UnaryOperator<C> storable) {
    if (!report.isUnknown()) {
      return report.conditions();
    }
    if (!report.conditions().isEmpty()) {
      return report.addedTo(stored.conditions());
    }
    return version == KubernetesVersion.V1_37 || stored.state() == HealthState.UNHEALTHY
        ? stored.conditions()
        : List.copyOf(new TreeSet<>(report.unknownConditions().stream().map(storable).toList()));
  }

  private static boolean saysHealthy(
      Health<?> stored, Health<?> report, KubernetesVersion version) {
    return report.isHealthy()
        && (version != KubernetesVersion.V1_37 || stored.state() == HealthState.REPORTED_HEALTHY);
  }

  private static Instant transitionTime(@Nullable Instant stored, Instant now) {
    return stored != null && stored.isAfter(now) && !stored.isAfter(now.plus(MAX_CLOCK_SKEW))
        ? stored
        : now;
  }

  /**
   * The health to store for a storage backend. Each condition has a transition time of its own,
   * which it keeps as long as it is reported.
   *
   * @return {@code stored} itself if there is nothing to write
   */
  public static StorageHealthStatus reconcile(
      StorageHealthStatus stored, StorageHealthReport report, Instant now) {
    return reconcile(stored, report, now, KubernetesVersion.V1_37);
  }

  /**
   * The same for a version of Kubernetes. From v1.38 on, the result can be StorageHealthy or
   * StorageHealthUnknown.
   */
  public static StorageHealthStatus reconcile(
      StorageHealthStatus stored,
      StorageHealthReport report,
      Instant now,
      KubernetesVersion version) {
    var conditions = conditions(stored, report, version, HealthReconciler::storable);
    boolean isHealthy = saysHealthy(stored, report, version);
    if (isHealthy == stored.isReportedHealthy()
        && HealthChange.between(stored.conditions(), conditions) == HealthChange.NONE) {
      return stored;
    }
    return new StorageHealthStatus(
        conditions.stream()
            .map(condition -> condition.since(transitionTime(stored, condition, now)))
            .toList(),
        isHealthy,
        now);
  }

  private static StorageHealthCondition storable(StorageHealthCondition unknown) {
    return new StorageHealthCondition(
        StorageHealthStatusType.UNKNOWN,
        unknown.reason(),
        unknown.message(),
        unknown.accessMode() == AccessMode.UNKNOWN ? null : unknown.accessMode(),
        unknown.volumeMode() == VolumeMode.UNKNOWN ? null : unknown.volumeMode(),
        null);
  }

  private static Instant transitionTime(
      StorageHealthStatus stored, StorageHealthCondition condition, Instant now) {
    int index = Collections.binarySearch(stored.conditions(), condition);
    Instant time = index < 0 ? null : stored.conditions().get(index).lastTransitionTime();
    return time == null ? now : time;
  }
}

package io.github.csihealth.testkit.internal.reconciler;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.StorageHealthStatusType.UNKNOWN;

import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The health of a storage backend, whose conditions have modes and a transition time each. */
public enum StorageKind implements HealthKind<StorageHealthCondition> {
  STORAGE;

  /**
   * Where the conditions with modes begin in the pool. They come early, because {@link
   * ReconcilerInputs} builds its longer statuses from the start of the pool.
   */
  private static final int INDEX_OF_MODES = 3;

  /**
   * Returns conditions with the reasons and messages of the pool for volumes, and conditions that
   * differ only in their modes.
   */
  @Override
  public List<StorageHealthCondition> defaultPool() {
    var pool = new ArrayList<StorageHealthCondition>();
    for (VolumeHealthCondition ofVolume : VolumeKind.VOLUME.defaultPool()) {
      switch (ofVolume.status()) {
        case DEGRADED ->
            pool.add(
                new StorageHealthCondition(
                    STORAGE_DEGRADED, ofVolume.reason(), ofVolume.message()));
        case INACCESSIBLE ->
            pool.add(
                new StorageHealthCondition(
                    STORAGE_UNREACHABLE, ofVolume.reason(), ofVolume.message()));
        default -> {} // Storage health has no status for data loss.
      }
    }
    pool.addAll(
        INDEX_OF_MODES,
        List.of(
            slow(AccessMode.READ_WRITE_ONCE, VolumeMode.BLOCK),
            slow(AccessMode.READ_WRITE_ONCE, VolumeMode.FILESYSTEM),
            slow(AccessMode.READ_WRITE_MANY, VolumeMode.BLOCK),
            slow(AccessMode.READ_WRITE_ONCE_POD, VolumeMode.FILESYSTEM),
            slow(AccessMode.READ_ONLY_MANY, /* volumeMode= */ null),
            slow(/* accessMode= */ null, VolumeMode.BLOCK)));
    return pool;
  }

  private static StorageHealthCondition slow(
      @Nullable AccessMode accessMode, @Nullable VolumeMode volumeMode) {
    return new StorageHealthCondition(
        STORAGE_DEGRADED, "Slow", "m1", accessMode, volumeMode, /* lastTransitionTime= */ null);
  }

  @Override
  public StorageHealthReport report(List<StorageHealthCondition> conditions) {
    return StorageHealthReport.of(conditions);
  }

  @Override
  public StorageHealthReport failedCheck() {
    return StorageHealthReport.UNKNOWN;
  }

  @Override
  public StorageHealthReport withFailedCheck(List<StorageHealthCondition> conditions) {
    return StorageHealthReport.combine(List.of(report(conditions), failedCheck()));
  }

  /**
   * Makes each condition a minute older than the previous condition, to detect a function that
   * mixes up their times.
   */
  @Override
  public StorageHealthStatus status(
      List<StorageHealthCondition> conditions, @Nullable Instant time) {
    if (time == null) {
      return new StorageHealthStatus(conditions);
    }
    var stored = new ArrayList<StorageHealthCondition>();
    for (StorageHealthCondition condition : conditions) {
      stored.add(condition.since(time.minus(Duration.ofMinutes(stored.size()))));
    }
    return new StorageHealthStatus(stored);
  }

  @Override
  public StorageHealthStatus reportedHealthy(@Nullable Instant time) {
    return StorageHealthStatus.reportedHealthy(time);
  }

  @Override
  public StorageHealthCondition unrecognized() {
    return new StorageHealthCondition(
        UNKNOWN,
        "NewThing",
        "m1",
        /* accessMode= */ null,
        /* volumeMode= */ null,
        /* lastTransitionTime= */ null,
        /* statusText= */ "Melted");
  }

  @Override
  public StorageHealthCondition withoutStatusText(StorageHealthCondition condition) {
    return new StorageHealthCondition(
        condition.status(),
        condition.reason(),
        condition.message(),
        condition.accessMode(),
        condition.volumeMode(),
        condition.lastTransitionTime());
  }

  @Override
  public VolumeHealthStatusType severityOf(StorageHealthCondition condition) {
    return condition.status().severity();
  }

  @Override
  public List<StorageHealthCondition> conditionsOf(Health<StorageHealthCondition> status) {
    return status.conditions().stream().map(condition -> condition.since(null)).toList();
  }

  @Override
  public boolean lacksTime(Health<StorageHealthCondition> status) {
    return status.conditions().stream().anyMatch(each -> each.lastTransitionTime() == null);
  }

  @Override
  public String describe(Health<StorageHealthCondition> health) {
    var status = (StorageHealthStatus) health;
    if (status.isReportedHealthy()) {
      return "StorageHealthy" + HealthKind.since(status.healthySince());
    }
    return status.conditions().stream()
        .map(condition -> condition + HealthKind.since(condition.lastTransitionTime()))
        .toList()
        .toString();
  }
}

package io.github.csihealth.model;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import java.util.Map;

/**
 * What is wrong with a storage backend now. It is made valid when it is created, just as a {@link
 * VolumeHealthReport}.
 */
public final class StorageHealthReport extends HealthReport<StorageHealthCondition> {

  /** Nothing is wrong. */
  public static final StorageHealthReport HEALTHY = of();

  /** The health cannot be determined now. Stored adverse conditions stay. */
  public static final StorageHealthReport UNKNOWN =
      of(new StorageHealthCondition(StorageHealthStatusType.UNKNOWN, "HealthUnknown", ""));

  private StorageHealthReport(List<StorageHealthCondition> conditions) {
    super(conditions);
  }

  private StorageHealthReport(List<StorageHealthCondition> all, List<String> problems) {
    super(all, problems);
  }

  /** A report of these conditions, in any order. None means healthy. */
  public static StorageHealthReport of(StorageHealthCondition... conditions) {
    return of(List.of(conditions));
  }

  /** A report of these conditions, in any order. None means healthy. */
  public static StorageHealthReport of(List<StorageHealthCondition> conditions) {
    return new StorageHealthReport(conditions);
  }

  /**
   * The result of several checks. If one is unknown, so is the result: it adds the conditions that
   * the others found, and clears none. Without any check it is unknown too.
   */
  public static StorageHealthReport combine(List<StorageHealthReport> checks) {
    return checks.isEmpty()
        ? UNKNOWN
        : HealthReport.<StorageHealthCondition, StorageHealthReport>combine(
            checks, StorageHealthReport::new);
  }

  /**
   * What is known after this report. If it is unknown, even in part, the conditions of the earlier
   * report stay. Otherwise it replaces them.
   */
  public StorageHealthReport after(StorageHealthReport earlier) {
    return isUnknown()
        ? combine(List.of(of(addedTo(earlier.conditions())), of(unknownConditions())))
        : this;
  }

  /** Whether one of the {@link #conditions} or {@link #unknownConditions} has this status. */
  public boolean has(StorageHealthStatusType status) {
    return all().stream().anyMatch(condition -> condition.status() == status);
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static StorageHealthReport fromJackson(Map<String, Object> json) {
    JsonPart report = MappedJson.storage(json);
    var status = StorageHealthStatus.read(report);
    // The problem of UNKNOWN was worded differently when earlier releases stored it.
    return status.state() == HealthState.NOT_REPORTED || status.conditions().equals(UNKNOWN.all())
        ? UNKNOWN
        : new StorageHealthReport(status.conditions(), report.strings("problems"));
  }

  @JsonValue
  JsonShapes.StorageReport shape() {
    return new JsonShapes.StorageReport(
        new StorageHealthStatus(all(), true, null).shape().healthConditions(), problems());
  }
}

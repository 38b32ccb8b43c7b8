package io.github.csihealth.model;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import java.util.Map;

/**
 * What is wrong with a volume now.
 *
 * <p>A report is made valid when it is created, so it can always be written: duplicates are merged,
 * reasons that the API server refuses are rewritten, long messages are cut, and of more than 16
 * conditions the worst are kept. {@link #problems()} lists every change. Of duplicates, the one
 * with the bytewise smallest message stays.
 */
public final class VolumeHealthReport extends HealthReport<VolumeHealthCondition> {

  /** Nothing is wrong. */
  public static final VolumeHealthReport HEALTHY = new VolumeHealthReport(List.of());

  /** Nobody can tell now. It never means healthy: stored adverse conditions stay. */
  public static final VolumeHealthReport UNKNOWN =
      of(new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "HealthUnknown", ""));

  private VolumeHealthReport(List<VolumeHealthCondition> conditions) {
    super(conditions);
  }

  private VolumeHealthReport(List<VolumeHealthCondition> all, List<String> problems) {
    super(all, problems);
  }

  private VolumeHealthReport(VolumeHealthReport one, VolumeHealthReport other) {
    super(one, other);
  }

  /** A report of these conditions, in any order. None means healthy. */
  public static VolumeHealthReport of(VolumeHealthCondition... conditions) {
    return of(List.of(conditions));
  }

  /** A report of these conditions, in any order. None means healthy. */
  public static VolumeHealthReport of(List<VolumeHealthCondition> conditions) {
    return conditions.isEmpty() ? HEALTHY : new VolumeHealthReport(conditions);
  }

  /**
   * Two parts of one report, such as the entries of a volume on two pages: what is wrong in one of
   * them is wrong. As within a single report, what is unknown is ignored beside known conditions.
   * So use {@link #combine} for separate checks, or a failed one would clear what it found earlier.
   */
  public VolumeHealthReport plus(VolumeHealthReport other) {
    return new VolumeHealthReport(this, other);
  }

  /**
   * The result of several checks. If one is unknown, so is the result: it adds the conditions that
   * the others found, and clears none. Without any check it is unknown too.
   */
  public static VolumeHealthReport combine(List<VolumeHealthReport> checks) {
    return checks.isEmpty()
        ? UNKNOWN
        : HealthReport.<VolumeHealthCondition, VolumeHealthReport>combine(
            checks, VolumeHealthReport::new);
  }

  /**
   * What is known after this report. If it is unknown, even in part, the conditions of the earlier
   * report stay. Otherwise it replaces them.
   */
  public VolumeHealthReport after(VolumeHealthReport earlier) {
    return isUnknown()
        ? combine(List.of(of(addedTo(earlier.conditions())), of(unknownConditions())))
        : this;
  }

  /** Whether one of the {@link #conditions} or {@link #unknownConditions} has this status. */
  public boolean has(VolumeHealthStatusType status) {
    return all().stream().anyMatch(condition -> condition.status() == status);
  }

  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static VolumeHealthReport fromJackson(Map<String, Object> json) {
    JsonPart report = MappedJson.volume(json);
    var status = VolumeHealthStatus.read(report);
    return status.state() == HealthState.NOT_REPORTED
        ? UNKNOWN
        : new VolumeHealthReport(status.conditions(), report.strings("problems"));
  }

  @JsonValue
  JsonShapes.VolumeReport shape() {
    return new JsonShapes.VolumeReport(
        new VolumeHealthStatus(all(), null, true).shape().healthConditions(), problems());
  }
}

package io.github.csihealth.model;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.annotation.JsonCreator;
import com.fasterxml.jackson.annotation.JsonValue;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The health of a storage backend as a driver reports it now.
 *
 * <pre>{@code
 * StorageHealthReport report =
 *     StorageHealthReport.of(
 *         new StorageHealthCondition(
 *             StorageHealthStatusType.STORAGE_DEGRADED, "PathLost", "1 of 2 paths is down"));
 * System.out.println(report.state()); // UNHEALTHY
 * System.out.println(StorageHealthReport.UNKNOWN.isHealthy()); // false
 * }</pre>
 *
 * <p>Use {@link #HEALTHY}, {@link #of(StorageHealthCondition...) of} with the conditions that you
 * found, or {@link #UNKNOWN} if the check failed.
 *
 * <p>A report is immutable. It is repaired at creation by the same rules as a {@link
 * VolumeHealthReport}, so that the API server accepts it, and {@link #problems()} lists the
 * repairs. For example, an {@linkplain StorageHealthCondition invalid reason} is rewritten, and a
 * message is truncated to the 1,024 bytes that Kubernetes stores.
 *
 * <p>When a CSI driver sends a report with {@code HealthService} or {@code HealthResponses}, each
 * message and reason is truncated further, to CSI's limit of <b>128 bytes</b>. {@link #problems()}
 * does not list that.
 *
 * <p>{@link #equals} also compares the {@link #problems()}, so a repaired report does not equal one
 * that was created from the repaired conditions. To ignore repairs, compare {@link #conditions()}.
 */
public final class StorageHealthReport extends HealthReport<StorageHealthCondition> {

  /** The report for a healthy backend. It clears all stored conditions. */
  public static final StorageHealthReport HEALTHY = of();

  /**
   * The report for a backend whose health cannot be determined now. It is not healthy, and stored
   * adverse conditions stay.
   */
  public static final StorageHealthReport UNKNOWN =
      of(
          new StorageHealthCondition(
              StorageHealthStatusType.UNKNOWN, FAILED_CHECK_REASON, /* message= */ ""));

  private StorageHealthReport(
      List<StorageHealthCondition> faults,
      List<StorageHealthCondition> unknown,
      List<String> problems) {
    super(faults, unknown, problems);
  }

  /** Returns a report of these conditions, by the rules of {@link #of(List)}. */
  public static StorageHealthReport of(StorageHealthCondition... conditions) {
    requireNonNull(conditions, "conditions");
    return of(List.of(conditions));
  }

  /**
   * Returns a report of these conditions, which may be in any order. For an empty list, it is
   * healthy. If all have an unknown status or mode, it is {@linkplain #isUnknown unknown}.
   *
   * <p>Beside a fault, the effect of an unknown condition depends on its {@link
   * StorageHealthCondition#statusText statusText}:
   *
   * <ul>
   *   <li>With the status {@code UNKNOWN} and no text of its own, it stands for a failed check. The
   *       report is then partly unknown: it adds its faults to the stored ones, and clears none.
   *   <li>An unrecognized status or mode is ignored, so the report replaces the stored faults.
   * </ul>
   */
  public static StorageHealthReport of(List<StorageHealthCondition> conditions) {
    requireNonNull(conditions, "conditions");
    return ofOneCheck(conditions, StorageHealthReport::new);
  }

  /**
   * Returns one report for several separate checks of a backend, with the conditions of all of
   * them. If any check is unknown, so is the result: it adds the conditions that the others found,
   * but clears no stored one.
   *
   * @param checks the result of each check; pass {@link #UNKNOWN} for one that failed. An empty
   *     list gives {@link #UNKNOWN}
   */
  public static StorageHealthReport combine(List<StorageHealthReport> checks) {
    requireNonNull(checks, "checks");
    if (checks.isEmpty()) {
      return UNKNOWN;
    }
    return HealthReport.combine(checks, StorageHealthReport::new);
  }

  /**
   * Returns what is known if this report follows an earlier one. Normally that is this report. If
   * it is {@linkplain #isUnknown unknown}, even in part, the result is unknown too, and keeps the
   * earlier faults. If there are more than 16 in all, the most severe stay, and {@link #problems}
   * says so.
   */
  public StorageHealthReport after(@Nullable StorageHealthReport earlier) {
    if (!isUnknown() || earlier == null) {
      return this;
    }
    return withEarlierFaults(this, earlier, StorageHealthReport::new);
  }

  /** Returns whether any condition has exactly this status. See also {@link #hasAtLeast}. */
  public boolean has(StorageHealthStatusType status) {
    requireNonNull(status, "status");
    return conditions().stream().anyMatch(condition -> condition.status() == status);
  }

  /**
   * Returns whether any fault has this severity or a worse one. Unknown health is not a fault, so
   * false does not mean {@linkplain #isHealthy healthy}.
   *
   * @throws IllegalArgumentException if {@code severity} is {@code UNKNOWN}
   */
  public boolean hasAtLeast(StorageHealthStatusType severity) {
    StorageHealthStatusType.checkIsSeverity(severity);
    return faults().stream().anyMatch(condition -> condition.status().isAtLeast(severity));
  }

  @Override
  StorageHealthCondition failedCheck() {
    return UNKNOWN.conditions().getFirst();
  }

  /**
   * Reads the JSON that {@link #shape} writes. JSON that is not a report gives {@link #UNKNOWN}.
   */
  @JsonCreator(mode = JsonCreator.Mode.DELEGATING)
  static StorageHealthReport fromJackson(Map<String, Object> json) {
    JsonPart report = MappedJson.storage(json);
    if (!HealthJson.hasConditionList(report)) {
      // The JSON is not a serialized report. Do not read on, because an unrelated field "status"
      // would be mistaken for a condition.
      return UNKNOWN;
    }
    var status = StorageHealthStatus.read(report);
    if (status.state() == HealthState.NOT_REPORTED) {
      // The list of conditions is empty. That does not mean healthy, because shape() writes one
      // condition even for a healthy report.
      return UNKNOWN;
    }
    return ofAllConditions(
        status.conditions(), report.strings("problems"), StorageHealthReport::new);
  }

  /** Serializes the conditions as a status does, with StorageHealthy if there are none. */
  @JsonValue
  JsonShapes.StorageReport shape() {
    var asStatus =
        new StorageHealthStatus(
            all(), /* isReportedHealthy= */ isHealthy(), /* healthySince= */ null);
    return new JsonShapes.StorageReport(asStatus.shape().healthConditions(), problems());
  }
}

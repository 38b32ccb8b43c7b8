package io.github.csihealth.testkit.internal.reconciler;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import io.github.csihealth.model.Health;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.internal.HealthSchema;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The health of a volume, whose conditions share one transition time. */
public enum VolumeKind implements HealthKind<VolumeHealthCondition> {
  VOLUME;

  private static final int MAX_REASON_LENGTH = 256;
  private static final int MAX_MESSAGE_LENGTH = 1024;

  /**
   * Each status with reasons that differ in all letters, in case or by a suffix, and two conditions
   * with the longest texts, whose reasons differ only at the end.
   */
  @Override
  public List<VolumeHealthCondition> defaultPool() {
    var pool = new ArrayList<VolumeHealthCondition>();
    for (String reason : List.of("Slow", "PathDown", "SLOW", "Slow2", "raid:5,disk_")) {
      // One reason gets a message with white space, quotes and characters outside ASCII.
      String message = reason.equals("Slow2") ? " \"sda\" für 5 s 💾\n" : "m1";
      for (VolumeHealthStatusType status : HealthSchema.defaultStatuses()) {
        pool.add(new VolumeHealthCondition(status, reason, message));
      }
    }
    for (String end : List.of("a", "b")) {
      String longestReason = "R".repeat(MAX_REASON_LENGTH - 1) + end;
      pool.add(new VolumeHealthCondition(DEGRADED, longestReason, "m".repeat(MAX_MESSAGE_LENGTH)));
    }
    return pool;
  }

  @Override
  public VolumeHealthReport report(List<VolumeHealthCondition> conditions) {
    return VolumeHealthReport.of(conditions);
  }

  @Override
  public VolumeHealthReport failedCheck() {
    return VolumeHealthReport.UNKNOWN;
  }

  @Override
  public VolumeHealthReport withFailedCheck(List<VolumeHealthCondition> conditions) {
    return VolumeHealthReport.combine(List.of(report(conditions), failedCheck()));
  }

  @Override
  public VolumeHealthStatus status(List<VolumeHealthCondition> conditions, @Nullable Instant time) {
    return new VolumeHealthStatus(conditions, time);
  }

  @Override
  public VolumeHealthStatus reportedHealthy(@Nullable Instant time) {
    return VolumeHealthStatus.reportedHealthy(time);
  }

  @Override
  public VolumeHealthCondition unrecognized() {
    return new VolumeHealthCondition(UNKNOWN, "NewThing", "m1", /* statusText= */ "Melted");
  }

  @Override
  public VolumeHealthCondition withoutStatusText(VolumeHealthCondition condition) {
    return new VolumeHealthCondition(condition.status(), condition.reason(), condition.message());
  }

  @Override
  public VolumeHealthStatusType severityOf(VolumeHealthCondition condition) {
    return condition.status();
  }

  @Override
  public List<VolumeHealthCondition> conditionsOf(Health<VolumeHealthCondition> status) {
    return status.conditions();
  }

  @Override
  public boolean lacksTime(Health<VolumeHealthCondition> status) {
    return ((VolumeHealthStatus) status).lastTransitionTime() == null;
  }

  @Override
  public String describe(Health<VolumeHealthCondition> health) {
    var status = (VolumeHealthStatus) health;
    String since = HealthKind.since(status.lastTransitionTime());
    if (status.isReportedHealthy()) {
      return "Healthy" + since;
    }
    return status.conditions() + since;
  }
}

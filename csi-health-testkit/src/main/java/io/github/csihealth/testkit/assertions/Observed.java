package io.github.csihealth.testkit.assertions;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.VolumeHealth;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The health in a status, report or response, in one shape.
 *
 * @param conditions the recognized and the unrecognized ones
 * @param problems what is unreadable or invalid
 * @param time the transition time of the whole status
 */
record Observed<C extends HealthCondition<C>>(
    HealthState state, List<C> conditions, List<String> problems, @Nullable Instant time) {

  Observed {
    state = conditions.isEmpty() && !problems.isEmpty() ? HealthState.UNKNOWN : state;
  }

  static Observed<VolumeHealthCondition> of(VolumeHealthStatus status, List<String> problems) {
    return new Observed<>(
        status.state(), status.conditions(), problems, status.lastTransitionTime());
  }

  static Observed<StorageHealthCondition> of(StorageHealthStatus status, List<String> problems) {
    return new Observed<>(status.state(), status.conditions(), problems, status.healthySince());
  }

  static <C extends HealthCondition<C>> Observed<C> of(HealthReport<C> report) {
    return new Observed<>(report.state(), all(report).toList(), report.problems(), null);
  }

  /** Maps each entry separately, so that none is repaired, merged or dropped. */
  static Observed<VolumeHealthCondition> of(VolumeHealth health) {
    var conditions = new ArrayList<VolumeHealthCondition>();
    for (var entry : health.getHealthStatusesList()) {
      var single = VolumeHealth.newBuilder().addHealthStatuses(entry).build();
      all(HealthMapping.toReport(single))
          .forEach(c -> conditions.add(c.with(entry.getReason(), entry.getMessage())));
    }
    var report = HealthMapping.toReport(health);
    return new Observed<>(
        report.state(),
        conditions,
        health.getVolumeId().isEmpty()
            ? List.of("volume_health or its volume_id is absent")
            : report.problems(),
        null);
  }

  static Observed<StorageHealthCondition> of(NodeGetStorageHealthResponse response) {
    var conditions = new ArrayList<StorageHealthCondition>();
    for (var entry : response.getBackendHealthList()) {
      var single = NodeGetStorageHealthResponse.newBuilder().addBackendHealth(entry).build();
      all(HealthMapping.toReport(single))
          .forEach(c -> conditions.add(c.with(entry.getReason(), entry.getMessage())));
    }
    var report = HealthMapping.toReport(response);
    return new Observed<>(report.state(), conditions, report.problems(), null);
  }

  private static <C extends HealthCondition<C>> Stream<C> all(HealthReport<C> report) {
    return Stream.concat(report.conditions().stream(), report.unknownConditions().stream());
  }

  /** Whether a missing condition is known to be absent. */
  boolean isCertain() {
    return problems.isEmpty() && conditions.stream().allMatch(C::isKnown);
  }

  boolean isHealthy() {
    return conditions.isEmpty() && isCertain();
  }

  @Override
  public String toString() {
    return state
        + (time == null ? "" : " since " + time)
        + ConditionText.lines("", conditions)
        + problems.stream().map(problem -> "\n  problem: " + problem).collect(Collectors.joining());
  }
}

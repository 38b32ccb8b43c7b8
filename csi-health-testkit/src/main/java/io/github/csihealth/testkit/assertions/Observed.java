package io.github.csihealth.testkit.assertions;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.internal.mapping.VolumeEntries;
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
import org.jspecify.annotations.Nullable;

/**
 * The health in a status, report or response, in the common form that the assertions check.
 *
 * @param conditions all conditions, including the unrecognized ones
 * @param problems what is unreadable or invalid
 * @param time the transition time of the whole status; null if it has none, as in a report or
 *     response
 */
record Observed<C extends HealthCondition<C>>(
    HealthState state, List<C> conditions, List<String> problems, @Nullable Instant time) {

  Observed {
    // Unreadable health without conditions counts as unknown, whatever state the source gives.
    if (conditions.isEmpty() && !problems.isEmpty()) {
      state = HealthState.UNKNOWN;
    }
  }

  static Observed<VolumeHealthCondition> of(VolumeHealthStatus status, List<String> problems) {
    return new Observed<>(
        status.state(), status.conditions(), problems, status.lastTransitionTime());
  }

  static Observed<StorageHealthCondition> of(StorageHealthStatus status, List<String> problems) {
    return new Observed<>(status.state(), status.conditions(), problems, status.healthySince());
  }

  static <C extends HealthCondition<C>> Observed<C> of(HealthReport<C> report) {
    return new Observed<>(report.state(), report.conditions(), report.problems(), /* time= */ null);
  }

  /**
   * Reads a message as the driver sent it. A report repairs, merges and drops conditions, so each
   * entry is mapped on its own, and then gets its original reason and message back.
   */
  static Observed<VolumeHealthCondition> of(VolumeHealth health) {
    var conditions = new ArrayList<VolumeHealthCondition>();
    for (var entry : health.getHealthStatusesList()) {
      var single = VolumeHealth.newBuilder().addHealthStatuses(entry).build();
      VolumeEntries.toReport(single)
          .conditions()
          .forEach(c -> conditions.add(c.with(entry.getReason(), entry.getMessage())));
    }
    var report = VolumeEntries.toReport(health);
    List<String> problems =
        health.getVolumeId().isEmpty()
            ? List.of("volume_health or its volume_id is absent")
            : report.problems();
    return new Observed<>(report.state(), conditions, problems, /* time= */ null);
  }

  /** Reads a response as the driver sent it, in the same way as {@link #of(VolumeHealth)}. */
  static Observed<StorageHealthCondition> of(NodeGetStorageHealthResponse response) {
    var conditions = new ArrayList<StorageHealthCondition>();
    for (var entry : response.getBackendHealthList()) {
      var single = NodeGetStorageHealthResponse.newBuilder().addBackendHealth(entry).build();
      HealthMapping.toReport(single)
          .conditions()
          .forEach(c -> conditions.add(c.with(entry.getReason(), entry.getMessage())));
    }
    var report = HealthMapping.toReport(response);
    return new Observed<>(report.state(), conditions, report.problems(), /* time= */ null);
  }

  /** Whether nothing is unreadable or unknown, so that the list of conditions is complete. */
  boolean isCertain() {
    return problems.isEmpty() && conditions.stream().allMatch(HealthCondition::isKnown);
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

package io.github.csihealth.model;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class WorkloadHealthTest {
  private static final Instant THEN = Instant.parse("2026-03-01T10:00:00Z");
  private static final Instant NOW = Instant.parse("2026-03-01T10:01:00.500Z");
  private static final int GENERATION = 3;
  private static final PodStorageHealth HEALTHY =
      new PodStorageHealth("a", List.of(), /* isReportedHealthy= */ true, null);
  private static final PodStorageHealth SILENT =
      new PodStorageHealth("b", List.of(), /* isReportedHealthy= */ false, null);

  private static PodStorageHealth podWith(
      VolumeHealthStatusType status, String reason, String message) {
    return podWith(status, reason, message, THEN);
  }

  private static PodStorageHealth podWith(
      VolumeHealthStatusType status, String reason, String message, Instant since) {
    var condition = new VolumeHealthCondition(status, reason, message);
    var finding = new Finding("data", "data", Source.NODE_AGENT, status, condition, since, null);
    return new PodStorageHealth("c", List.of(finding), /* isReportedHealthy= */ false, null);
  }

  private static StatusCondition firstCondition(PodStorageHealth... pods) {
    return conditionAfter(null, pods);
  }

  /** The condition at {@link #NOW} of a workload whose pods are named db-0, db-1 and so on. */
  private static StatusCondition conditionAfter(
      StatusCondition previous, PodStorageHealth... pods) {
    var byName = new HashMap<String, PodStorageHealth>();
    List.of(pods).forEach(pod -> byName.put("db-" + byName.size(), pod));
    return new WorkloadHealth(byName, Map.of(), NOW)
        .toCondition("StorageHealthy", GENERATION, previous);
  }

  private static String statusAndReason(PodStorageHealth... pods) {
    return firstCondition(pods).status() + "/" + firstCondition(pods).reason();
  }

  @Test
  void onlyEvidenceMakesItTrue() {
    var unknown = podWith(UNKNOWN, "Odd", "");
    var slow = podWith(DEGRADED, "Slow", "");
    assertThat(statusAndReason(HEALTHY, HEALTHY)).isEqualTo("True/Healthy");
    assertThat(statusAndReason()).isEqualTo("Unknown/NoVolumes");
    assertThat(statusAndReason(HEALTHY, SILENT)).isEqualTo("Unknown/NotReported");
    assertThat(statusAndReason(HEALTHY, unknown)).isEqualTo("Unknown/Odd");
    assertThat(statusAndReason(unknown, slow)).isEqualTo("False/Slow");
    assertThat(statusAndReason(slow, podWith(DATA_LOSS, "Lost", ""))).isEqualTo("False/Lost");
  }

  @Test
  void theTimeMovesOnlyWithTheStatus() {
    StatusCondition first = firstCondition(podWith(DEGRADED, "Slow", ""));
    assertThat(first.lastTransitionTime()).isEqualTo("2026-03-01T10:00:00Z");
    assertThat(conditionAfter(first, podWith(INACCESSIBLE, "Gone", "")).lastTransitionTime())
        .isEqualTo(first.lastTransitionTime());
    assertThat(conditionAfter(first, HEALTHY).lastTransitionTime())
        .isEqualTo("2026-03-01T10:01:00Z");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "not valid", "1st", "Größe", "Ends:"})
  void whatTenantsWriteCannotMakeItInvalid(String reason) {
    var pods = new PodStorageHealth[100];
    Arrays.fill(pods, podWith(DEGRADED, reason, "x".repeat(100_000)));
    assertThat(firstCondition(pods).reason()).isEqualTo("Degraded");
    assertThat(firstCondition(pods).message()).hasSizeLessThan(2000).endsWith("; and 97 more");
  }

  @Test
  void theMessageNamesTheThreeWorstFindings() {
    var slow = podWith(DEGRADED, "Slow", "");
    var lost = podWith(DATA_LOSS, "Lost", "2 blocks");
    String three =
        "pod db-2, volume data: DataLoss/Lost: 2 blocks; pod db-0, volume data: Degraded/Slow;"
            + " pod db-1, volume data: Degraded/Slow";
    assertThat(firstCondition(slow, slow, lost).message()).isEqualTo(three);
    assertThat(firstCondition(slow, slow, lost, slow).message()).isEqualTo(three + "; and 1 more");
  }

  @Test
  void theMessageNamesAPvcThatNoPodUses() {
    var health = new WorkloadHealth(Map.of(), Map.of("data", podWith(DEGRADED, "Slow", "")), NOW);
    assertThat(health.toCondition("StorageHealthy", GENERATION, null).message())
        .isEqualTo("PVC data: Degraded/Slow");
  }

  @Test
  void anUnusedPvcCountsBesideAPodOfTheSameName() {
    var lost = podWith(DATA_LOSS, "Lost", "");
    var health = new WorkloadHealth(Map.of("db", HEALTHY), Map.of("db", lost), NOW);
    assertThat(health.state()).isEqualTo(HealthState.UNHEALTHY);
    assertThat(health.worst()).isEqualTo(lost.worst());
    assertThat(health.since()).contains(THEN);
  }

  @Test
  void unusedPvcsAloneDecideTheCondition() {
    var recovered = new PodStorageHealth("", List.of(), /* isReportedHealthy= */ true, THEN);
    var healthy = new WorkloadHealth(Map.of(), Map.of("data", recovered), NOW);
    assertThat(healthy.toCondition("StorageHealthy", GENERATION, null).status()).isEqualTo("True");
    assertThat(healthy.since()).contains(THEN);

    var silent = new WorkloadHealth(Map.of(), Map.of("data", SILENT), NOW);
    assertThat(silent.toCondition("StorageHealthy", GENERATION, null).reason())
        .isEqualTo("NotReported");
  }

  @Test
  void withoutFindingsTheMessageExplainsTheStatus() {
    assertThat(firstCondition(HEALTHY).message()).contains("are healthy");
    assertThat(firstCondition(HEALTHY, SILENT).message()).contains("Nothing reports");
    assertThat(firstCondition().message()).contains("No pod");
  }

  @Test
  void aWorkloadIsHealthySinceItsLastRecovery() {
    var pods =
        Map.of(
            "db-0", new PodStorageHealth("a", List.of(), /* isReportedHealthy= */ true, THEN),
            "db-1",
                new PodStorageHealth(
                    "b", List.of(), /* isReportedHealthy= */ true, THEN.minusSeconds(1)),
            "db-2", HEALTHY);
    assertThat(new WorkloadHealth(pods, Map.of(), NOW).since()).contains(THEN);
  }

  @Test
  void aWorkloadIsUnhealthySinceItsWorstFindingBegan() {
    var pods =
        Map.of(
            "db-0", new PodStorageHealth("a", List.of(), /* isReportedHealthy= */ true, NOW),
            "db-1", podWith(DEGRADED, "Slow", "", THEN.minusSeconds(30)),
            "db-2", podWith(DATA_LOSS, "Lost", "", THEN.plusSeconds(30)),
            "db-3", podWith(DATA_LOSS, "Lost", "", THEN));
    assertThat(new WorkloadHealth(pods, Map.of(), NOW).since()).contains(THEN);
  }

  @Test
  void aChangedStatusHasTheTimeOfTheObservation() {
    var slow = podWith(DEGRADED, "Slow", "");
    assertThat(conditionAfter(firstCondition(HEALTHY), slow).lastTransitionTime())
        .isEqualTo("2026-03-01T10:01:00Z");
  }

  @Test
  void aPreviousConditionWithoutATimeGetsOne() {
    var previous = new StatusCondition("StorageHealthy", "True", GENERATION, null, "Healthy", "");
    assertThat(conditionAfter(previous, HEALTHY).lastTransitionTime())
        .isEqualTo("2026-03-01T10:01:00Z");
  }
}

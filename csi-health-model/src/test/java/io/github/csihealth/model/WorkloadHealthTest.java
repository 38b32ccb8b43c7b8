package io.github.csihealth.model;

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
  private static final Instant NOW = THEN.plusMillis(60_500);
  private static final PodStorageHealth HEALTHY = new PodStorageHealth("a", List.of(), true, null);
  private static final PodStorageHealth SILENT = new PodStorageHealth("b", List.of(), false, null);

  private static PodStorageHealth with(
      VolumeHealthStatusType status, String reason, String message) {
    return with(status, reason, message, THEN);
  }

  private static PodStorageHealth with(
      VolumeHealthStatusType status, String reason, String message, Instant since) {
    var condition = new VolumeHealthCondition(status, reason, message);
    var finding = new Finding("data", "data", Source.NODE_AGENT, status, condition, since, null);
    return new PodStorageHealth("c", List.of(finding), false, null);
  }

  private static StatusCondition of(StatusCondition previous, PodStorageHealth... pods) {
    var byName = new HashMap<String, PodStorageHealth>();
    List.of(pods).forEach(pod -> byName.put("db-" + byName.size(), pod));
    return new WorkloadHealth(byName, NOW).toCondition("StorageHealthy", 3, previous);
  }

  private static String summary(PodStorageHealth... pods) {
    return of(null, pods).status() + "/" + of(null, pods).reason();
  }

  @Test
  void onlyEvidenceMakesItTrue() {
    var unknown = with(VolumeHealthStatusType.UNKNOWN, "Odd", "");
    var slow = with(VolumeHealthStatusType.DEGRADED, "Slow", "");
    assertThat(summary(HEALTHY, HEALTHY)).isEqualTo("True/Healthy");
    assertThat(summary()).isEqualTo("Unknown/NoVolumes");
    assertThat(summary(HEALTHY, SILENT)).isEqualTo("Unknown/NotReported");
    assertThat(summary(HEALTHY, unknown)).isEqualTo("Unknown/Odd");
    assertThat(summary(unknown, slow)).isEqualTo("False/Slow");
    assertThat(summary(slow, with(VolumeHealthStatusType.DATA_LOSS, "Lost", "")))
        .isEqualTo("False/Lost");
  }

  @Test
  void theTimeMovesOnlyWithTheStatus() {
    StatusCondition first = of(null, with(VolumeHealthStatusType.DEGRADED, "Slow", ""));
    assertThat(first.lastTransitionTime()).isEqualTo("2026-03-01T10:00:00Z");
    assertThat(
            of(first, with(VolumeHealthStatusType.INACCESSIBLE, "Gone", "")).lastTransitionTime())
        .isEqualTo(first.lastTransitionTime());
    assertThat(of(first, HEALTHY).lastTransitionTime()).isEqualTo("2026-03-01T10:01:00Z");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "not valid", "1st", "Größe", "Ends:"})
  void whatTenantsWriteCannotMakeItInvalid(String reason) {
    var pods = new PodStorageHealth[100];
    Arrays.fill(pods, with(VolumeHealthStatusType.DEGRADED, reason, "x".repeat(100_000)));
    assertThat(of(null, pods).reason()).isEqualTo("Degraded");
    assertThat(of(null, pods).message()).hasSizeLessThan(2000).endsWith("; and 97 more");
  }

  @Test
  void theMessageNamesTheThreeWorstFindings() {
    var slow = with(VolumeHealthStatusType.DEGRADED, "Slow", "");
    var lost = with(VolumeHealthStatusType.DATA_LOSS, "Lost", "2 blocks");
    String three =
        "pod db-2, volume data: DataLoss/Lost: 2 blocks; pod db-0, volume data: Degraded/Slow;"
            + " pod db-1, volume data: Degraded/Slow";
    assertThat(of(null, slow, slow, lost).message()).isEqualTo(three);
    assertThat(of(null, slow, slow, lost, slow).message()).isEqualTo(three + "; and 1 more");
  }

  @Test
  void theMessageNamesAPvcThatNoPodUses() {
    var pods = Map.of("pvc/data", with(VolumeHealthStatusType.DEGRADED, "Slow", ""));
    assertThat(new WorkloadHealth(pods, NOW).toCondition("StorageHealthy", 3, null).message())
        .isEqualTo("PVC data: Degraded/Slow");
  }

  @Test
  void withoutFindingsTheMessageExplainsTheStatus() {
    assertThat(of(null, HEALTHY).message()).contains("are healthy");
    assertThat(of(null, HEALTHY, SILENT).message()).contains("Nothing reports");
    assertThat(of(null).message()).contains("No pod");
  }

  @Test
  void aWorkloadIsHealthySinceItsLastRecovery() {
    var pods =
        Map.of(
            "db-0", new PodStorageHealth("a", List.of(), true, THEN),
            "db-1", new PodStorageHealth("b", List.of(), true, THEN.minusSeconds(1)),
            "db-2", HEALTHY);
    assertThat(new WorkloadHealth(pods, NOW).since()).contains(THEN);
  }

  @Test
  void aWorkloadIsUnhealthySinceItsWorstFindingBegan() {
    var pods =
        Map.of(
            "db-0", new PodStorageHealth("a", List.of(), true, NOW),
            "db-1", with(VolumeHealthStatusType.DEGRADED, "Slow", "", THEN.minusSeconds(30)),
            "db-2", with(VolumeHealthStatusType.DATA_LOSS, "Lost", "", THEN.plusSeconds(30)),
            "db-3", with(VolumeHealthStatusType.DATA_LOSS, "Lost", "", THEN));
    assertThat(new WorkloadHealth(pods, NOW).since()).contains(THEN);
  }

  @Test
  void aChangedStatusHasTheTimeOfTheObservation() {
    var slow = with(VolumeHealthStatusType.DEGRADED, "Slow", "");
    assertThat(of(of(null, HEALTHY), slow).lastTransitionTime()).isEqualTo("2026-03-01T10:01:00Z");
  }

  @Test
  void aPreviousConditionWithoutATimeGetsOne() {
    var previous = new StatusCondition("StorageHealthy", "True", 3, null, "Healthy", "");
    assertThat(of(previous, HEALTHY).lastTransitionTime()).isEqualTo("2026-03-01T10:01:00Z");
  }
}

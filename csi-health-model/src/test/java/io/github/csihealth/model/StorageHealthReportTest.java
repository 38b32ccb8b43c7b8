package io.github.csihealth.model;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StorageHealthReportTest {
  private static final StorageHealthCondition FOR_ALL_MODES = condition(null, null);
  private static final StorageHealthReport SLOW = StorageHealthReport.of(FOR_ALL_MODES);

  @Test
  void conditionsThatDifferOnlyInTheirModesAreDistinct() {

    var once = condition(AccessMode.READ_WRITE_ONCE, VolumeMode.FILESYSTEM);
    var many = condition(AccessMode.READ_WRITE_MANY, VolumeMode.FILESYSTEM);
    var block = condition(AccessMode.READ_WRITE_MANY, VolumeMode.BLOCK);
    StorageHealthReport report = StorageHealthReport.of(block, many, once, FOR_ALL_MODES, many);
    assertThat(report.faults()).containsExactly(FOR_ALL_MODES, once, many, block);
    assertThat(report.problems()).containsExactly("reported more than once: " + many);
  }

  @Test
  void aConditionForAnUnknownModeDoesNotHideTheOthers() {
    var unreachable = new StorageHealthCondition(STORAGE_UNREACHABLE, "TargetDown", "no route");
    StorageHealthReport report =
        StorageHealthReport.of(
            condition(AccessMode.UNKNOWN, null), condition(null, VolumeMode.UNKNOWN), unreachable);
    assertThat(report.faults()).containsExactly(unreachable);
    assertThat(report.problems()).hasSize(2);
    assertThat(report.isUnknown()).isFalse();
  }

  @Test
  void noConditionsMeanHealthy() {
    assertThat(StorageHealthReport.of().isUnknown()).isFalse();
  }

  @Test
  void aReportHasTheStatusesOfItsKnownAndUnknownConditions() {
    assertThat(Stream.of(StorageHealthStatusType.values()).filter(SLOW::has))
        .containsExactly(STORAGE_DEGRADED);
    assertThat(StorageHealthReport.UNKNOWN.has(StorageHealthStatusType.UNKNOWN)).isTrue();
  }

  @Test
  void aFailedCheckMakesTheResultUnknownAndKeepsWhatOthersFound() {
    var result = StorageHealthReport.combine(List.of(StorageHealthReport.UNKNOWN, SLOW));
    assertThat(result.isUnknown()).isTrue();
    assertThat(result.faults()).isEqualTo(SLOW.faults());
    assertThat(StorageHealthReport.combine(List.of(StorageHealthReport.HEALTHY, SLOW)))
        .isEqualTo(SLOW);
  }

  @Test
  void aFailedCheckIsNotCalledAnUnrecognizedStatusOrMode() {
    assertThat(StorageHealthReport.combine(List.of(StorageHealthReport.UNKNOWN, SLOW)).problems())
        .containsExactly("health could not be determined: StorageHealthUnknown/HealthUnknown");
    assertThat(StorageHealthReport.of(condition(AccessMode.UNKNOWN, null)).problems())
        .containsExactly(
            "unknown status or mode, not written: StorageDegraded/Slow accessMode=Unknown");
  }

  @Test
  void withoutAnyCheckTheResultIsUnknown() {
    assertThat(StorageHealthReport.combine(List.of())).isEqualTo(StorageHealthReport.UNKNOWN);
  }

  @Test
  void aPartlyUnknownReportUpdatesTheEarlierMessage() {
    var now = FOR_ALL_MODES.with("Slow", "now");
    var partial =
        StorageHealthReport.combine(
            List.of(StorageHealthReport.of(now), StorageHealthReport.UNKNOWN));

    assertThat(partial.after(SLOW).faults()).containsExactly(now);
  }

  @Test
  void ofEquallySevereConditionsTheFirstByReasonStayWhateverTheirModes() {
    var narrow = condition(AccessMode.READ_WRITE_MANY, VolumeMode.BLOCK);
    // A report keeps 16 conditions. The reasons "R10" to "R25" sort before "Slow".
    var sixteen = IntStream.range(10, 26).mapToObj(i -> narrow.with("R" + i, "")).toList();
    var reported = new ArrayList<>(List.of(FOR_ALL_MODES));
    reported.addAll(sixteen);

    assertThat(StorageHealthReport.of(reported).faults()).isEqualTo(sixteen);
  }

  @Test
  void onlyAKnownReportClearsEarlierConditions() {
    assertThat(StorageHealthReport.HEALTHY.after(SLOW)).isEqualTo(StorageHealthReport.HEALTHY);
    StorageHealthReport merged = StorageHealthReport.UNKNOWN.after(SLOW);
    assertThat(merged.faults()).isEqualTo(SLOW.faults());
    assertThat(merged.isUnknown()).isTrue();
  }

  /** "Unknown" is how a volume spells "StorageHealthUnknown". */
  @ParameterizedTest
  @CsvSource({
    "Unknown, 'health could not be determined: Unknown/Timeout'",
    "Unknown/More, 'unknown status or mode, not written: Unknown/More/Timeout'"
  })
  void theStatusTextUnknownAlsoStandsForAFailedCheck(String statusText, String problem) {
    var condition =
        new StorageHealthCondition(
            StorageHealthStatusType.UNKNOWN, "Timeout", "", null, null, null, statusText);
    assertThat(StorageHealthReport.of(condition).problems()).containsExactly(problem);
  }

  /** StorageDegraded/Slow for these modes. A null mode means all modes. */
  private static StorageHealthCondition condition(AccessMode accessMode, VolumeMode volumeMode) {
    return new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "", accessMode, volumeMode, null);
  }

  @Test
  void aFailedCheckBesideAFaultIsKeptButAnUnrecognizedStatusIsNot() {
    var slow = SLOW.faults().getFirst();
    var failed = new StorageHealthCondition(StorageHealthStatusType.UNKNOWN, "Timeout", "");
    var novel =
        new StorageHealthCondition(
            StorageHealthStatusType.UNKNOWN, "Timeout", "", null, null, null, "Frozen");

    var report = StorageHealthReport.of(novel, slow, failed);
    assertThat(report.faults()).containsExactly(slow);
    assertThat(report.unknownConditions()).containsExactly(failed);
    assertThat(StorageHealthReport.of(novel, slow).isUnknown()).isFalse();
  }
}

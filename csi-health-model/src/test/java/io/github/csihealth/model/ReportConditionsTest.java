package io.github.csihealth.model;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.github.csihealth.model.HealthReport.Outcome;
import java.util.List;
import org.junit.jupiter.api.Test;

/** How a report shows its faults and its unknown conditions. */
class ReportConditionsTest {
  private static final VolumeHealthCondition SLOW = new VolumeHealthCondition(DEGRADED, "Slow", "");
  private static final VolumeHealthCondition FAILED =
      new VolumeHealthCondition(UNKNOWN, "TimedOut", "");
  private static final VolumeHealthCondition FROZEN =
      new VolumeHealthCondition(UNKNOWN, "Migrating", "", /* statusText= */ "Frozen");
  private static final VolumeHealthReport SLOW_AND_FROZEN =
      VolumeHealthReport.combine(
          List.of(VolumeHealthReport.of(SLOW), VolumeHealthReport.of(FROZEN)));

  @Test
  void reportsAndStatusesListTheirConditionsAlike() {
    for (Health<VolumeHealthCondition> health :
        List.of(
            VolumeHealthReport.of(FAILED, SLOW),
            new VolumeHealthStatus(List.of(FAILED, SLOW), /* lastTransitionTime= */ null))) {
      assertThat(health.conditions()).containsExactly(SLOW, FAILED);
      assertThat(health.faults()).containsExactly(SLOW);
    }
  }

  @Test
  void eachKindOfReportHasItsOwnOutcome() {
    assertThat(VolumeHealthReport.HEALTHY.outcome()).isEqualTo(Outcome.HEALTHY);
    assertThat(VolumeHealthReport.of(SLOW).outcome()).isEqualTo(Outcome.UNHEALTHY);
    assertThat(VolumeHealthReport.of(SLOW, FROZEN).outcome()).isEqualTo(Outcome.UNHEALTHY);
    assertThat(VolumeHealthReport.of(SLOW, FAILED).outcome()).isEqualTo(Outcome.PARTLY_UNKNOWN);
    assertThat(SLOW_AND_FROZEN.outcome()).isEqualTo(Outcome.PARTLY_UNKNOWN);
    assertThat(VolumeHealthReport.of(FAILED).outcome()).isEqualTo(Outcome.UNKNOWN);
    assertThat(VolumeHealthReport.of(FROZEN).outcome()).isEqualTo(Outcome.UNKNOWN);
  }

  @Test
  void onlyAnUnrecognizedStatusBesideAFaultComesWithAFailedCheck() {
    assertThat(SLOW_AND_FROZEN.conditions())
        .hasToString("[Degraded/Slow, Unknown/HealthUnknown, Frozen/Migrating]");
    assertThat(VolumeHealthReport.of(FROZEN).conditions()).containsExactly(FROZEN);
    assertThat(VolumeHealthReport.of(FROZEN, SLOW).conditions()).containsExactly(SLOW);
  }

  @Test
  void theAddedFailedCheckIsNotStored() throws Exception {
    assertThat(new ObjectMapper().writeValueAsString(SLOW_AND_FROZEN))
        .doesNotContain("HealthUnknown");
    assertThat(new ObjectMapper().writeValueAsString(SLOW_AND_FROZEN.after(SLOW_AND_FROZEN)))
        .doesNotContain("HealthUnknown");
  }

  @Test
  void aFaultWithAnUnrecognizedModeIsNeitherTheWorstNorASeverity() {
    var odd =
        new StorageHealthCondition(
            StorageHealthStatusType.STORAGE_UNREACHABLE, "Odd", "", AccessMode.UNKNOWN, null, null);
    var busy = new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Busy", "");
    var report =
        StorageHealthReport.combine(
            List.of(StorageHealthReport.of(odd), StorageHealthReport.of(busy)));

    assertThat(report.conditions())
        .containsExactly(odd, busy, StorageHealthReport.UNKNOWN.conditions().getFirst());
    assertThat(report.worst()).contains(busy);
    assertThat(report.hasAtLeast(StorageHealthStatusType.STORAGE_UNREACHABLE)).isFalse();
  }

  @Test
  void worstAndDiffLeaveOutTheUnknownConditionsOfReportsOnly() {
    var report = VolumeHealthReport.of(FAILED);
    var status = VolumeHealthStatus.ABSENT.with(FAILED);

    assertThat(report.worst()).isEmpty();
    assertThat(VolumeHealthStatus.ABSENT.diff(report).isEmpty()).isTrue();
    assertThat(report.diff(VolumeHealthReport.HEALTHY).isEmpty()).isTrue();
    assertThat(status.worst()).contains(FAILED);
    assertThat(VolumeHealthStatus.ABSENT.diff(status).added()).containsExactly(FAILED);
  }
}

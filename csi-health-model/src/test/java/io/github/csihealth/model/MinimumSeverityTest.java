package io.github.csihealth.model;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

/** {@code isAtLeast} of severities, and {@code hasAtLeast} of reports and statuses. */
class MinimumSeverityTest {

  @Test
  void aVolumesSeverityReachesItselfAndTheMilderOnes() {
    assertReaches(DATA_LOSS, List.of(DATA_LOSS, INACCESSIBLE, DEGRADED));
    assertReaches(INACCESSIBLE, List.of(INACCESSIBLE, DEGRADED));
    assertReaches(DEGRADED, List.of(DEGRADED));
    assertReaches(UNKNOWN, List.of());
  }

  private static void assertReaches(
      VolumeHealthStatusType status, List<VolumeHealthStatusType> expected) {
    var all = List.of(DATA_LOSS, INACCESSIBLE, DEGRADED);
    var withFailedCheck =
        List.of(
            new VolumeHealthCondition(status, "A", ""),
            new VolumeHealthCondition(UNKNOWN, "B", ""));
    assertThat(all.stream().filter(status::isAtLeast)).isEqualTo(expected);
    assertThat(all.stream().filter(VolumeHealthReport.of(withFailedCheck)::hasAtLeast))
        .isEqualTo(expected);
    assertThat(all.stream().filter(new VolumeHealthStatus(withFailedCheck, null)::hasAtLeast))
        .isEqualTo(expected);
  }

  @Test
  void aBackendsSeverityReachesItselfAndTheMilderOnes() {
    assertBackendReaches(STORAGE_UNREACHABLE, List.of(STORAGE_UNREACHABLE, STORAGE_DEGRADED));
    assertBackendReaches(STORAGE_DEGRADED, List.of(STORAGE_DEGRADED));
    assertBackendReaches(StorageHealthStatusType.UNKNOWN, List.of());
  }

  private static void assertBackendReaches(
      StorageHealthStatusType status, List<StorageHealthStatusType> expected) {
    var all = List.of(STORAGE_UNREACHABLE, STORAGE_DEGRADED);
    var conditions = List.of(new StorageHealthCondition(status, "A", "", null, null, null));
    assertThat(all.stream().filter(status::isAtLeast)).isEqualTo(expected);
    assertThat(all.stream().filter(StorageHealthReport.of(conditions)::hasAtLeast))
        .isEqualTo(expected);
    assertThat(all.stream().filter(new StorageHealthStatus(conditions)::hasAtLeast))
        .isEqualTo(expected);
  }

  @Test
  void healthWithoutConditionsReachesNoSeverity() {
    assertThat(VolumeHealthReport.HEALTHY.hasAtLeast(DEGRADED)).isFalse();
    assertThat(VolumeHealthStatus.ABSENT.hasAtLeast(DEGRADED)).isFalse();
    assertThat(StorageHealthReport.HEALTHY.hasAtLeast(STORAGE_DEGRADED)).isFalse();
    assertThat(StorageHealthStatus.ABSENT.hasAtLeast(STORAGE_DEGRADED)).isFalse();
  }

  @Test
  void unknownIsRejectedAsAMinimumEvenWhileAllIsHealthy() {
    Stream.<ThrowingCallable>of(
            () -> DATA_LOSS.isAtLeast(UNKNOWN),
            () -> VolumeHealthReport.HEALTHY.hasAtLeast(UNKNOWN),
            () -> VolumeHealthStatus.ABSENT.hasAtLeast(UNKNOWN),
            () -> STORAGE_DEGRADED.isAtLeast(StorageHealthStatusType.UNKNOWN),
            () -> StorageHealthReport.HEALTHY.hasAtLeast(StorageHealthStatusType.UNKNOWN),
            () -> StorageHealthStatus.ABSENT.hasAtLeast(StorageHealthStatusType.UNKNOWN))
        .forEach(call ->
            assertThatIllegalArgumentException()
                .isThrownBy(call)
                .withMessageContaining("UNKNOWN is not a severity"));
  }
}

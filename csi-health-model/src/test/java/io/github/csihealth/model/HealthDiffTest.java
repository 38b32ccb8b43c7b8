package io.github.csihealth.model;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.List;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

class HealthDiffTest {
  private static final VolumeHealthCondition SLOW =
      new VolumeHealthCondition(DEGRADED, "Slow", "1");

  @Test
  void aDiffIsEmptyOnlyIfNothingWasAddedRemovedOrChanged() {
    var slow = VolumeHealthReport.of(SLOW);
    assertThat(slow.diff(slow).isEmpty()).isTrue();
    assertThat(VolumeHealthReport.HEALTHY.diff(slow).isEmpty()).isFalse();
    assertThat(slow.diff(VolumeHealthReport.HEALTHY).isEmpty()).isFalse();
    assertThat(slow.diff(VolumeHealthReport.of(SLOW.with("Slow", "2"))).isEmpty()).isFalse();
  }

  @Test
  void anotherStatusWithTheSameReasonIsAnotherCondition() {
    var worse = new VolumeHealthCondition(INACCESSIBLE, "Slow", "1");
    assertThat(VolumeHealthReport.of(SLOW).diff(VolumeHealthReport.of(worse)))
        .isEqualTo(new HealthDiff<>(List.of(worse), List.of(SLOW), List.of()));
  }

  @Test
  void anUnknownReportRemovesNothing() {
    var stored = VolumeHealthStatus.ABSENT.with(SLOW);
    assertThat(stored.diff(VolumeHealthReport.UNKNOWN).isEmpty()).isTrue();

    var busy = new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "");
    assertThat(new StorageHealthStatus(List.of(busy)).diff(StorageHealthReport.UNKNOWN).isEmpty())
        .isTrue();
  }

  @Test
  void aPartlyUnknownReportOnlyAddsAndChanges() {
    var full = new VolumeHealthCondition(DEGRADED, "Full", "");
    var offline = new VolumeHealthCondition(INACCESSIBLE, "Offline", "");
    var slower = SLOW.with("Slow", "2");
    var partial = VolumeHealthReport.of(offline, slower).plus(VolumeHealthReport.UNKNOWN);
    assertThat(VolumeHealthReport.of(full, SLOW).diff(partial))
        .isEqualTo(new HealthDiff<>(List.of(offline), List.of(), List.of(slower)));
  }

  @Test
  void timesAreNotCompared() {
    var busy = new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "");
    var stored = new StorageHealthStatus(List.of(busy.since(Instant.EPOCH)));
    assertThat(stored.diff(StorageHealthReport.of(busy)).isEmpty()).isTrue();
  }

  @Property
  void applyingADiffGivesTheNextConditions(
      @ForAll("statuses") VolumeHealthStatus before, @ForAll("statuses") VolumeHealthStatus next) {
    HealthDiff<VolumeHealthCondition> diff = before.diff(next);
    VolumeHealthStatus result = before;
    for (VolumeHealthCondition removed : diff.removed()) {
      assertThat(next.get(removed.status(), removed.reason())).isEmpty();
      result = result.without(removed.status(), removed.reason());
    }
    for (VolumeHealthCondition added : diff.added()) {
      assertThat(before.get(added.status(), added.reason())).isEmpty();
      result = result.with(added);
    }
    for (VolumeHealthCondition changed : diff.changed()) {
      assertThat(before.get(changed.status(), changed.reason())).get().isNotEqualTo(changed);
      result = result.with(changed);
    }
    assertThat(result.conditions()).isEqualTo(next.conditions());
  }

  @Property
  void theReverseDiffSwapsAddedAndRemoved(
      @ForAll("statuses") VolumeHealthStatus one, @ForAll("statuses") VolumeHealthStatus other) {
    assertThat(one.diff(other).added()).isSorted().isEqualTo(other.diff(one).removed());
    assertThat(one.diff(other).changed()).isSorted().hasSameSizeAs(other.diff(one).changed());
  }

  @Provide
  Arbitrary<VolumeHealthStatus> statuses() {
    return HealthArbitraries.volumeStatuses();
  }
}

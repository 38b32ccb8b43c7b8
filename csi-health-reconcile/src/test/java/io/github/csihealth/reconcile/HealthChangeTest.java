package io.github.csihealth.reconcile;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatus.ABSENT;
import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;

/** {@link HealthChange#between} classifies a change, and ignores the transition time. */
class HealthChangeTest {
  private static final Instant T1 = T0.plusSeconds(60);

  private static VolumeHealthStatus stored(VolumeHealthReport report, Instant since) {
    return new VolumeHealthStatus(report.faults(), since);
  }

  @Test
  void changesOfVolumeHealthAreClassified() {
    VolumeHealthStatus stored = stored(degraded("A:1", "B"), T0);
    assertThat(HealthChange.between(stored, stored(degraded("A:1", "B"), T1)))
        .isEqualTo(HealthChange.NONE);
    assertThat(HealthChange.between(stored, stored(degraded("A:2", "B"), T0)))
        .isEqualTo(HealthChange.MESSAGES);
    assertThat(HealthChange.between(stored, stored(degraded("A:2", "C"), T0)))
        .isEqualTo(HealthChange.CONDITIONS);
    assertThat(HealthChange.between(stored, stored(degraded("A:1"), T0)))
        .isEqualTo(HealthChange.CONDITIONS);
    assertThat(HealthChange.between(stored, stored(HEALTHY, T0))).isEqualTo(HealthChange.RECOVERED);
    assertThat(HealthChange.between(ABSENT, stored)).isEqualTo(HealthChange.CONDITIONS);
  }

  @Test
  void changesOfStorageHealthAreClassified() {
    var slow = new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "1");
    var stored = new StorageHealthStatus(List.of(slow.since(T0)));
    assertThat(HealthChange.between(stored, new StorageHealthStatus(List.of(slow.since(T1)))))
        .isEqualTo(HealthChange.NONE);
    assertThat(HealthChange.between(stored, stored.with(slow.with("Slow", "2"))))
        .isEqualTo(HealthChange.MESSAGES);
    assertThat(HealthChange.between(stored, StorageHealthStatus.ABSENT))
        .isEqualTo(HealthChange.RECOVERED);
  }
}

package io.github.csihealth.model;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.TestJson.claimWithHealth;
import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static java.util.Comparator.comparing;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.stream.Stream;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

/** {@link VolumeHealthStatus} and {@link StorageHealthStatus}. */
class HealthStatusTest {
  private static final Instant TIME = Instant.parse("2026-03-01T10:00:00Z");
  private static final VolumeHealthCondition SLOW =
      new VolumeHealthCondition(DEGRADED, "Slow", "1");
  private static final VolumeHealthCondition DOWN =
      new VolumeHealthCondition(INACCESSIBLE, "Down", "");

  /** Parses a status that has a condition with the reason "R" for each of these statuses. */
  private static VolumeHealthStatus read(String... statuses) {
    var conditions = Stream.of(statuses).map("{'status': '%s', 'reason': 'R'}"::formatted).toList();
    return claimWithHealth("{'healthConditions': " + conditions + "}").health();
  }

  @Test
  void aStatusHasOneConditionForEachStatusAndReason() {
    var slower = SLOW.with("Slow", "2");
    var status = new VolumeHealthStatus(List.of(SLOW, slower), null);
    assertThat(status.conditions()).containsExactly(SLOW);
    var next = status.with(slower).with(DOWN);
    assertThat(next.get(DEGRADED, "Slow")).contains(slower);
    assertThat(next.worst()).contains(DOWN);
    assertThat(status.diff(next))
        .isEqualTo(new HealthDiff<>(List.of(DOWN), List.of(), List.of(slower)));
    assertThat(next.diff(next.without(DEGRADED, "Slow")).removed()).containsExactly(slower);
    assertThat(next.diff(next.without(DEGRADED, "Down")).isEmpty()).isTrue();
  }

  @Test
  void modesArePartOfAStorageKey() {
    var all = new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "");
    var block =
        new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "", null, VolumeMode.BLOCK, null);
    var status = StorageHealthStatus.reportedHealthy(null).with(block).with(all).with(all);
    assertThat(status.get(STORAGE_DEGRADED, "Busy")).containsExactly(all, block);
    assertThat(status.without(STORAGE_DEGRADED, "Busy")).isEqualTo(StorageHealthStatus.ABSENT);
  }

  @Test
  void theFourStatesDiffer() {
    var statuses =
        List.of(read("Degraded", "Unknown"), read("Healthy", "Frozen"), read(), read("Healthy"));
    assertThat(statuses)
        .map(Health::state)
        .containsExactly(
            HealthState.UNHEALTHY,
            HealthState.UNKNOWN,
            HealthState.NOT_REPORTED,
            HealthState.REPORTED_HEALTHY);
    assertThat(statuses).map(Health::isHealthy).containsExactly(false, false, true, true);
  }

  @Test
  void unrecognizedStatusesKeepTheirTextAndStayApart() {
    assertThat(read("Frozen", "Molten").with(SLOW).toJson()).contains("\"Frozen\"", "\"Molten\"");
  }

  @Test
  void aVolumeConditionIsFoundByStatusAndReason() {
    var status = new VolumeHealthStatus(List.of(SLOW, DOWN), TIME);
    assertThat(status.has(DEGRADED)).isTrue();
    assertThat(status.has(DATA_LOSS)).isFalse();
    assertThat(status.get(INACCESSIBLE, "Down")).contains(DOWN);
    assertThat(status.get(INACCESSIBLE, "Slow")).isEmpty();
    assertThat(status.without(DEGRADED, "Slow"))
        .isEqualTo(new VolumeHealthStatus(List.of(DOWN), TIME));
    assertThat(read("Frozen").get(UNKNOWN, "R").map(VolumeHealthCondition::statusText))
        .contains("Frozen");
  }

  @Test
  void aStorageConditionIsFoundByStatusAndReason() {
    var busy = new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "");
    var slow = new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "");
    var status = new StorageHealthStatus(List.of(busy, slow));
    assertThat(status.has(STORAGE_DEGRADED)).isTrue();
    assertThat(status.has(STORAGE_UNREACHABLE)).isFalse();
    assertThat(status.get(STORAGE_DEGRADED, "Slow")).containsExactly(slow);
    assertThat(status.get(STORAGE_UNREACHABLE, "Slow")).isEmpty();
    assertThat(status.without(STORAGE_DEGRADED, "Slow").conditions()).containsExactly(busy);
  }

  @Test
  void removingAnAbsentConditionKeepsAStatusReportedHealthy() {
    var volume = VolumeHealthStatus.reportedHealthy(TIME);
    var storage = StorageHealthStatus.reportedHealthy(TIME);
    assertThat(volume.without(DEGRADED, "Slow")).isEqualTo(volume);
    assertThat(storage.without(STORAGE_DEGRADED, "Slow")).isEqualTo(storage);
  }

  @Test
  void aStatusWithConditionsIsNotReportedHealthy() {
    assertThat(
            new VolumeHealthStatus(List.of(SLOW), TIME, /* isReportedHealthy= */ true)
                .isReportedHealthy())
        .isFalse();
    var busy = new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "");
    var storage = new StorageHealthStatus(List.of(busy), /* isReportedHealthy= */ true, TIME);
    assertThat(storage.isReportedHealthy()).isFalse();
    assertThat(storage.healthySince()).isNull();
    assertThat(storage.state()).isEqualTo(HealthState.UNHEALTHY);
  }

  @Test
  void aStorageStatusIsReportedHealthySinceAWholeSecond() {
    var healthy = StorageHealthStatus.reportedHealthy(TIME.plusMillis(999));
    assertThat(healthy.state()).isEqualTo(HealthState.REPORTED_HEALTHY);
    assertThat(healthy.healthySince()).isEqualTo(TIME);
    assertThat(StorageHealthStatus.ABSENT.state()).isEqualTo(HealthState.NOT_REPORTED);
  }

  @Test
  void aV137PodEntryCannotSayHealthy() {
    assertThat(VolumeHealthStatus.reportedHealthy(TIME).toJson("data", KubernetesVersion.V1_37))
        .isEqualTo("{\"name\":\"data\",\"lastTransitionTime\":\"2026-03-01T10:00:00Z\"}");
  }

  @Test
  void anAbsentStorageStatusIsWrittenAsItsNameAlone() {
    assertThat(StorageHealthStatus.ABSENT.toJson("a.example.com"))
        .isEqualTo("{\"name\":\"a.example.com\"}");
  }

  @Property
  void aStatusChangesAsAMapKeyedByStatusAndReason(
      @ForAll("conditions") List<VolumeHealthCondition> puts,
      @ForAll("conditions") List<VolumeHealthCondition> removals) {
    var expected = new HashMap<String, VolumeHealthCondition>();
    VolumeHealthStatus status = VolumeHealthStatus.ABSENT.since(TIME);
    for (VolumeHealthCondition condition : puts) {
      expected.put(condition.status() + "/" + condition.reason(), condition);
      status = status.with(condition);
    }
    for (VolumeHealthCondition condition : removals) {
      expected.remove(condition.status() + "/" + condition.reason());
      status = status.without(condition.status(), condition.reason());
    }
    assertThat(status.conditions())
        .containsExactlyInAnyOrderElementsOf(expected.values())
        .isSortedAccordingTo(
            comparing(VolumeHealthCondition::status).thenComparing(VolumeHealthCondition::reason));
    assertThat(status.lastTransitionTime()).isEqualTo(TIME);
  }

  @Provide
  Arbitrary<List<VolumeHealthCondition>> conditions() {
    return HealthArbitraries.volumeConditions().list().ofMaxSize(10);
  }
}

package io.github.csihealth.reconcile;

import static io.github.csihealth.model.HealthState.NOT_REPORTED;
import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.VolumeHealthStatus.ABSENT;
import static io.github.csihealth.reconcile.HealthReconciler.reconcile;
import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Splitter;
import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.Size;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** In {@code degraded("A:m", "B")}, A and B are reasons, and m is the message of A. */
class HealthReconcilerTest {
  private static final Instant T1 = T0.plusSeconds(60);

  private static VolumeHealthStatus statusOf(VolumeHealthReport report, Instant since) {
    return new VolumeHealthStatus(report.faults(), since);
  }

  @Test
  void anUnchangedReportKeepsTheStoredStatus() {
    VolumeHealthStatus stored = statusOf(degraded("A:m", "B"), T0);
    assertThat(reconcile(stored, degraded("B", "A:m"), T1)).isSameAs(stored);
    assertThat(reconcile(ABSENT, HEALTHY, T1)).isSameAs(ABSENT);
  }

  @Test
  void aReportReplacesTheStoredConditions() {
    assertThat(reconcile(statusOf(degraded("A", "B"), T0), degraded("B", "C"), T1))
        .isEqualTo(statusOf(degraded("B", "C"), T1));
  }

  @Test
  void anotherMessageAloneKeepsTheTransitionTime() {
    assertThat(reconcile(statusOf(degraded("A:3 of 5"), T0), degraded("A:4 of 5"), T1))
        .isEqualTo(statusOf(degraded("A:4 of 5"), T0));
  }

  @Test
  void recoveryIsATransition() {
    assertThat(reconcile(statusOf(degraded("A"), T0), HEALTHY, T1))
        .isEqualTo(statusOf(HEALTHY, T1));
  }

  @Test
  void aReportOfOnlyUnknownConditionsIsNoRecovery() {
    VolumeHealthStatus stored = statusOf(degraded("A"), T0);
    assertThat(reconcile(stored, UNRECOGNIZED, T1)).isSameAs(stored);
  }

  @Test
  void anUnknownReportRemovesHealthyAsATransition() {
    assertThat(reconcile(VolumeHealthStatus.reportedHealthy(T0), UNRECOGNIZED, T1, V1_37))
        .isEqualTo(ABSENT.since(T1));
  }

  @Test
  void anUnknownReportReplacesAStoredUnknownOnlyForVersion138() {
    var earlier = new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "Earlier", "");
    var stored = new VolumeHealthStatus(List.of(earlier), T0);
    assertThat(reconcile(stored, UNRECOGNIZED, T1, V1_37)).isSameAs(stored);
    assertThat(reconcile(stored, UNRECOGNIZED, T1, V1_38))
        .isEqualTo(new VolumeHealthStatus(UNRECOGNIZED.unknownConditions(), T1));
  }

  /**
   * The columns list stored reasons; see {@link #volumeStatus}. The report has Denied and Timeout.
   */
  @ParameterizedTest
  @CsvSource({
    // before, version, after
    "Fault,         V1_37, Fault",
    "Fault,         V1_38, Fault",
    "Fault Earlier, V1_37, Fault Earlier",
    "Fault Earlier, V1_38, Fault Earlier",
    "Earlier,       V1_37, Earlier",
    "Earlier,       V1_38, Denied Timeout",
    "Healthy,       V1_37, ''",
    "Healthy,       V1_38, Denied Timeout",
    "'',            V1_37, ''",
    "'',            V1_38, Denied Timeout"
  })
  void aWhollyUnknownReportHasTheSameEffectOnVolumesAndStorage(
      String before, KubernetesVersion version, String after) {
    var volumeReport = VolumeHealthReport.of(volumeStatus("Denied Timeout").conditions());
    var storageReport = StorageHealthReport.of(storageStatus("Denied Timeout").conditions());

    // Unlike that of storage, a volume's status has a time of its own, which is ignored here.
    assertThat(reconcile(volumeStatus(before), volumeReport, T0, version).since(T0))
        .isEqualTo(volumeStatus(after));
    assertThat(reconcile(storageStatus(before), storageReport, T0, version))
        .isEqualTo(storageStatus(after));
  }

  @ParameterizedTest
  @CsvSource({
    // stored reason, version
    "Healthy, V1_37",
    "Healthy, V1_38",
    "Earlier, V1_37",
    "Earlier, V1_38",
    "'', V1_38"
  })
  void aPartlyUnknownReportStoresItsFaultWhereThereWasNone(
      String before, KubernetesVersion version) {
    var volumeReport = VolumeHealthReport.combine(List.of(degraded("Fault:m"), UNRECOGNIZED));
    var storageReport =
        StorageHealthReport.combine(
            List.of(
                StorageHealthReport.of(storageStatus("Fault").conditions()),
                StorageHealthReport.UNKNOWN));

    assertThat(reconcile(volumeStatus(before), volumeReport, T0, version))
        .isEqualTo(volumeStatus("Fault"));
    assertThat(reconcile(storageStatus(before), storageReport, T0, version))
        .isEqualTo(storageStatus("Fault"));
  }

  /**
   * Returns the status Healthy for "Healthy", or else one condition for each word. The reason Fault
   * is Degraded, and any other is Unknown.
   */
  private static VolumeHealthStatus volumeStatus(String reasons) {
    if (reasons.equals("Healthy")) {
      return VolumeHealthStatus.reportedHealthy(T0);
    }
    var status = ABSENT.since(T0);
    for (String reason : Splitter.on(' ').omitEmptyStrings().split(reasons)) {
      var type =
          reason.equals("Fault") ? VolumeHealthStatusType.DEGRADED : VolumeHealthStatusType.UNKNOWN;
      status = status.with(new VolumeHealthCondition(type, reason, "m"));
    }
    return status;
  }

  /** Returns the counterpart of {@link #volumeStatus} for storage. */
  private static StorageHealthStatus storageStatus(String reasons) {
    if (reasons.equals("Healthy")) {
      return StorageHealthStatus.reportedHealthy(T0);
    }
    var status = StorageHealthStatus.ABSENT;
    for (String reason : Splitter.on(' ').omitEmptyStrings().split(reasons)) {
      var type = reason.equals("Fault") ? STORAGE_DEGRADED : StorageHealthStatusType.UNKNOWN;
      status = status.with(new StorageHealthCondition(type, reason, "m").since(T0));
    }
    return status;
  }

  @Test
  void aFaultForAnUnknownModeIsStoredAsUnknown() {
    var report =
        StorageHealthReport.of(
            new StorageHealthCondition(
                STORAGE_DEGRADED,
                "Slow",
                "m",
                AccessMode.UNKNOWN,
                /* volumeMode= */ null,
                /* lastTransitionTime= */ null));

    assertThat(reconcile(StorageHealthStatus.ABSENT, report, T0, V1_38).conditions())
        .hasToString("[StorageHealthUnknown/Slow: m]");
  }

  @Test
  void aPartlyUnknownReportUpdatesTheMessagesThatItHas() {
    var report = VolumeHealthReport.combine(List.of(degraded("A:reported"), UNRECOGNIZED));
    for (String message : List.of("earlier", "stored")) { // They sort before and after the new one.
      assertThat(reconcile(statusOf(degraded("A:" + message, "B:kept"), T0), report, T1))
          .isEqualTo(statusOf(degraded("A:reported", "B:kept"), T0));
    }
  }

  @Test
  void theTransitionTimeIsInWholeSeconds() {
    assertThat(reconcile(ABSENT, degraded("A"), T0.plusNanos(999_999_999)).lastTransitionTime())
        .isEqualTo(T0);
  }

  /** Clocks may be skewed by up to 300 seconds. */
  @Test
  void theTransitionTimeGoesBackOnlyIfItIsFarInTheFuture() {
    Instant skewed = T0.plusSeconds(300);
    Instant wrong = T0.plusSeconds(301);
    assertThat(reconcile(statusOf(HEALTHY, skewed), degraded("A"), T0).lastTransitionTime())
        .isEqualTo(skewed);
    assertThat(reconcile(statusOf(HEALTHY, wrong), degraded("A"), T0).lastTransitionTime())
        .isEqualTo(T0);
  }

  /** A stored time that is up to 300 seconds ahead is kept. A later one is replaced by now. */
  @ParameterizedTest
  @CsvSource({
    // secondsAhead, expectedSeconds
    "300, 300",
    "301, 0"
  })
  void everyKindOfTransitionToleratesClockSkew(int secondsAhead, int expectedSeconds) {
    Instant ahead = T0.plusSeconds(secondsAhead);

    assertThat(
            List.of(
                reconcile(statusOf(degraded("A"), ahead), degraded("B"), T0),
                reconcile(statusOf(degraded("A"), ahead), HEALTHY, T0, V1_37),
                reconcile(statusOf(degraded("A"), ahead), HEALTHY, T0, V1_38),
                reconcile(VolumeHealthStatus.reportedHealthy(ahead), UNRECOGNIZED, T0, V1_37),
                reconcile(VolumeHealthStatus.reportedHealthy(ahead), UNRECOGNIZED, T0, V1_38)))
        .map(VolumeHealthStatus::lastTransitionTime)
        .containsOnly(T0.plusSeconds(expectedSeconds));
  }

  /** Each entry of the history is the set of reasons in one report. */
  @Property
  void inAnyHistoryTheTransitionTimeIsThatOfTheLastChangeOfReasons(
      @ForAll @Size(max = 20) List<@Size(max = 3) Set<@IntRange(max = 3) Integer>> history) {
    VolumeHealthStatus stored = ABSENT;
    Set<Integer> reasons = Set.of();
    Instant since = null;
    Instant now = T0;
    for (Set<Integer> reported : history) {
      now = now.plusMillis(1700); // With a fraction, which the stored time must lack.
      if (!reported.equals(reasons)) {
        reasons = reported;
        since = Instant.ofEpochSecond(now.getEpochSecond());
      }
      String message = ":" + now.toEpochMilli();
      VolumeHealthReport report =
          degraded(reported.stream().map(i -> "R" + i + message).toArray(String[]::new));
      stored = reconcile(stored, report, now);
      assertThat(stored).isEqualTo(statusOf(report, since));
      assertThat(reconcile(stored, report, now.plusSeconds(9))).isSameAs(stored);
    }
  }

  @Test
  void eachStorageConditionHasATimeOfItsOwn() {
    var slow = new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "m");
    var down = new StorageHealthCondition(STORAGE_UNREACHABLE, "Down", "");
    StorageHealthStatus first =
        reconcile(StorageHealthStatus.ABSENT, StorageHealthReport.of(slow), T0);
    assertThat(first.conditions()).containsExactly(slow.since(T0));
    assertThat(reconcile(first, StorageHealthReport.of(slow), T1)).isSameAs(first);

    var slower = slow.with("Slow", "another message");
    StorageHealthStatus second = reconcile(first, StorageHealthReport.of(slower, down), T1);
    assertThat(second.conditions()).containsExactly(down.since(T1), slower.since(T0));
    assertThat(HealthChange.between(first, second)).isEqualTo(HealthChange.CONDITIONS);
    assertThat(reconcile(second, StorageHealthReport.of(), T1))
        .isEqualTo(StorageHealthStatus.ABSENT);
  }

  @Test
  void aStorageConditionWithoutATimeGetsOneWithTheNextChange() {
    var slow = new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "");
    var stored = new StorageHealthStatus(List.of(slow));
    assertThat(reconcile(stored, StorageHealthReport.of(slow), T0)).isSameAs(stored);
    assertThat(reconcile(stored, StorageHealthReport.of(slow.with("Slow", "m")), T0).conditions())
        .containsExactly(slow.with("Slow", "m").since(T0));
  }

  @Test
  void aStorageReportOfOnlyUnknownConditionsIsNoRecovery() {
    var slow = new StorageHealthCondition(STORAGE_DEGRADED, "Slow", "").since(T0);
    var stored = new StorageHealthStatus(List.of(slow));
    var unknown = new StorageHealthCondition(StorageHealthStatusType.UNKNOWN, "NewThing", "");
    assertThat(reconcile(stored, StorageHealthReport.of(unknown), T1)).isSameAs(stored);
  }

  @Property
  void inAnyHistoryAStorageConditionKeepsTheTimeAtWhichItAppeared(
      @ForAll @Size(max = 20) List<@Size(max = 3) Set<@IntRange(max = 3) Integer>> history) {
    StorageHealthStatus stored = StorageHealthStatus.ABSENT;
    Map<Integer, Instant> since = new HashMap<>();
    Instant now = T0;
    for (Set<Integer> reported : history) {
      now = now.plusSeconds(1);
      since.keySet().retainAll(reported);
      for (int reason : reported) {
        since.putIfAbsent(reason, now);
      }
      var conditions =
          new TreeSet<>(reported)
              .stream()
                  .map(i -> new StorageHealthCondition(STORAGE_DEGRADED, "R" + i, ""))
                  .toList();
      stored = reconcile(stored, StorageHealthReport.of(conditions), now);
      assertThat(stored.conditions())
          .isEqualTo(conditions.stream().map(c -> c.since(since.get(numberOfReason(c)))).toList());
    }
  }

  /** Returns 2 for the reason R2. */
  private static int numberOfReason(StorageHealthCondition condition) {
    return Integer.parseInt(condition.reason().substring(1));
  }

  @Test
  void aReportWithAFailedCheckAddsConditionsAndRemovesNone() {
    var partial = VolumeHealthReport.combine(List.of(degraded("B"), UNRECOGNIZED));
    assertThat(reconcile(statusOf(degraded("A"), T0), partial, T1))
        .isEqualTo(statusOf(degraded("A", "B"), T1));
  }

  @Test
  void healthyAndUnknownAreStoredOnlyForVersion138() {
    assertThat(reconcile(ABSENT, UNRECOGNIZED, T0, V1_37)).isSameAs(ABSENT);
    assertThat(reconcile(ABSENT, HEALTHY, T0, V1_37)).isSameAs(ABSENT);
    VolumeHealthStatus healthy = reconcile(ABSENT, HEALTHY, T0, V1_38);
    assertThat(healthy).isEqualTo(VolumeHealthStatus.reportedHealthy(T0));
    assertThat(reconcile(healthy, UNRECOGNIZED, T1, V1_38))
        .isEqualTo(new VolumeHealthStatus(UNRECOGNIZED.unknownConditions(), T1));
  }

  @Test
  void storageHealthStoresHealthyAndUnknownOnlyForVersion138() {
    var healthy = reconcile(StorageHealthStatus.ABSENT, StorageHealthReport.HEALTHY, T0, V1_38);
    assertThat(healthy).isEqualTo(StorageHealthStatus.reportedHealthy(T0));
    assertThat(reconcile(healthy, StorageHealthReport.HEALTHY, T1)).isSameAs(healthy);
    assertThat(reconcile(healthy, StorageHealthReport.UNKNOWN, T1))
        .isEqualTo(StorageHealthStatus.ABSENT);
    assertThat(reconcile(healthy, StorageHealthReport.UNKNOWN, T1, V1_38).toJson("d"))
        .contains("\"StorageHealthUnknown\"");
  }

  @Test
  void aStoredHealthyStaysUntilAReportIsUnknown() {
    var healthy = VolumeHealthStatus.reportedHealthy(T0);
    assertThat(reconcile(healthy, HEALTHY, T1)).isSameAs(healthy);
    assertThat(reconcile(healthy, UNRECOGNIZED, T1).state()).isEqualTo(NOT_REPORTED);
  }

  @Test
  void anUnrecognizedStatusIsStoredAsUnknown() {
    var frozen = new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "New", "m", "Frozen");
    assertThat(reconcile(ABSENT, VolumeHealthReport.of(frozen), T0, V1_38).conditions())
        .hasToString("[Unknown/New: m]");
  }

  @ParameterizedTest
  @CsvSource({
    // access, mode, storedAccess, storedMode; an empty cell is a mode that is omitted
    "READ_WRITE_ONCE, BLOCK, READ_WRITE_ONCE, BLOCK",
    "UNKNOWN, BLOCK, , BLOCK",
    "READ_WRITE_ONCE, UNKNOWN, READ_WRITE_ONCE, "
  })
  void anUnknownStorageConditionKeepsOnlyTheModesThatKubernetesKnows(
      AccessMode access, VolumeMode mode, AccessMode storedAccess, VolumeMode storedMode) {
    var unknown = StorageHealthStatusType.UNKNOWN;
    var report =
        StorageHealthReport.of(
            new StorageHealthCondition(
                unknown, "New", "m", access, mode, /* lastTransitionTime= */ null));
    assertThat(reconcile(StorageHealthStatus.ABSENT, report, T0, V1_38).conditions())
        .containsExactly(
            new StorageHealthCondition(unknown, "New", "m", storedAccess, storedMode, T0));
  }

  @Property
  void anUnknownReportNeverClearsAnAdverseConditionOrLeavesHealthy(
      @ForAll @Size(max = 3) Set<@IntRange(max = 3) Integer> reasons,
      @ForAll KubernetesVersion version) {
    var report = degraded(reasons.stream().map(i -> "R" + i).toArray(String[]::new));
    VolumeHealthStatus stored = reconcile(ABSENT, report, T0, V1_38);
    VolumeHealthStatus next = reconcile(stored, UNRECOGNIZED, T1, version);
    assertThat(next.isReportedHealthy()).isFalse();
    assertThat(next.conditions().stream().filter(VolumeHealthCondition::isKnown).toList())
        .isEqualTo(report.faults());
    assertThat(reconcile(next, UNRECOGNIZED, T1.plusSeconds(1), version)).isSameAs(next);
  }
}

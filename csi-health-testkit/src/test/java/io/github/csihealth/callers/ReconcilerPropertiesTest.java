package io.github.csihealth.callers;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static java.util.stream.Collectors.toCollection;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.AccessMode;
import io.github.csihealth.model.Health;
import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.HealthState;
import io.github.csihealth.model.KubernetesVersion;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.VolumeMode;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.StorageUpdate;
import io.github.csihealth.testkit.arbitraries.HealthArbitraries.VolumeUpdate;
import io.github.csihealth.testkit.arbitraries.WithFailedChecks;
import io.github.csihealth.testkit.support.UpdatesOfV138;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;

/**
 * The rules of {@link HealthReconciler} as properties. The mutation tests run this class alone, to
 * measure the testkit's generators, so all health comes from those, with jqwik's default number of
 * tries. The stored statuses are those of v1.38, which include those of v1.37.
 */
@PropertyDefaults(tries = 1000)
class ReconcilerPropertiesTest implements UpdatesOfV138 {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:10Z");

  /** A stored time that is at most this far in the future is kept in a transition. */
  private static final int MAX_SKEW_SECONDS = 300;

  @Provide
  Arbitrary<Integer> secondsSinceTheStoredTime() {
    return Arbitraries.of(600, 1, 0, -1, -MAX_SKEW_SECONDS, -MAX_SKEW_SECONDS - 1);
  }

  @Property
  void aVolumeGetsTheConditionsThatAreKnown(
      @ForAll("volumeUpdatesOfV138") @WithFailedChecks VolumeUpdate update,
      @ForAll KubernetesVersion version) {
    VolumeHealthStatus next =
        HealthReconciler.reconcile(update.stored(), update.report(), NOW, version);

    assertRulesForConditions(update.stored(), update.report(), version, next);
    assertThat(next.isReportedHealthy())
        .isEqualTo(isStoredAsHealthy(update.stored(), update.report(), version));
  }

  @Property
  void theTimeOfAVolumeMovesOnlyInATransition(
      @ForAll("volumeUpdatesOfV138") @WithFailedChecks VolumeUpdate update,
      @ForAll KubernetesVersion version,
      @ForAll("secondsSinceTheStoredTime") int age) {
    Instant storedTime = update.stored().lastTransitionTime();
    Instant now = Objects.requireNonNullElse(storedTime, NOW).plusSeconds(age);

    VolumeHealthStatus next =
        HealthReconciler.reconcile(update.stored(), update.report(), now, version);

    var diff = update.stored().diff(next);
    boolean isTransition =
        !diff.added().isEmpty()
            || !diff.removed().isEmpty()
            || update.stored().state() != next.state();
    boolean isSkew = storedTime != null && age < 0 && age >= -MAX_SKEW_SECONDS;
    assertThat(next.lastTransitionTime()).isEqualTo(isTransition && !isSkew ? now : storedTime);
    assertThat(next == update.stored())
        .as("returns the same instance")
        .isEqualTo(!isTransition && diff.isEmpty());
  }

  @Property
  void aBackendGetsTheConditionsThatAreKnown(
      @ForAll("storageUpdatesOfV138") @WithFailedChecks StorageUpdate update,
      @ForAll KubernetesVersion version) {
    StorageHealthStatus next =
        HealthReconciler.reconcile(update.stored(), update.report(), NOW, version);

    assertRulesForConditions(update.stored(), update.report(), version, next);
    assertThat(next.isReportedHealthy())
        .isEqualTo(isStoredAsHealthy(update.stored(), update.report(), version));
  }

  @Property
  void eachConditionOfABackendKeepsItsTime(
      @ForAll("storageUpdatesOfV138") @WithFailedChecks StorageUpdate update,
      @ForAll KubernetesVersion version) {
    StorageHealthStatus stored = update.stored();

    StorageHealthStatus next = HealthReconciler.reconcile(stored, update.report(), NOW, version);

    if (stored.diff(next).isEmpty() && stored.state() == next.state()) {
      assertThat(next).isSameAs(stored);
      return;
    }
    for (StorageHealthCondition condition : next.conditions()) {
      Instant since =
          stored.conditions().stream()
              .filter(old -> old.compareTo(condition) == 0 && old.lastTransitionTime() != null)
              .map(StorageHealthCondition::lastTransitionTime)
              .findAny()
              .orElse(NOW);
      assertThat(condition.lastTransitionTime()).isEqualTo(since);
    }
    assertThat(next.healthySince()).isEqualTo(next.isReportedHealthy() ? NOW : null);
  }

  /** Nothing is stored yet. About one in ten generated reports is wholly unknown. */
  @Property
  void theFirstUnknownReportOfABackendIsStoredWithItsKnownModes(
      @ForAll StorageHealthReport report) {
    StorageHealthStatus next =
        HealthReconciler.reconcile(StorageHealthStatus.ABSENT, report, NOW, V1_38);

    assertRulesForConditions(StorageHealthStatus.ABSENT, report, V1_38, next);
  }

  @Property
  void theDefaultVersionIs137(
      @ForAll("volumeUpdatesOfV138") VolumeUpdate volume,
      @ForAll("storageUpdatesOfV138") StorageUpdate backend) {
    assertThat(HealthReconciler.reconcile(volume.stored(), volume.report(), NOW))
        .isEqualTo(HealthReconciler.reconcile(volume.stored(), volume.report(), NOW, V1_37));
    assertThat(HealthReconciler.reconcile(backend.stored(), backend.report(), NOW))
        .isEqualTo(HealthReconciler.reconcile(backend.stored(), backend.report(), NOW, V1_37));
  }

  /** Other properties check the times of the conditions. */
  private static <C extends HealthCondition<C>> void assertRulesForConditions(
      Health<C> stored, HealthReport<C> report, KubernetesVersion version, Health<C> next) {
    List<?> actual = withoutTimes(next.conditions());
    if (!report.isUnknown()) {
      assertThat(actual)
          .as("a known report replaces the stored conditions")
          .isEqualTo(withoutTimes(worst16(report.faults().stream())));
    } else if (!report.faults().isEmpty()) {
      Stream<C> storedFaults = stored.conditions().stream().filter(HealthCondition::isKnown);
      assertThat(actual)
          .as("a partly unknown report adds its faults to the stored ones")
          .isEqualTo(withoutTimes(worst16(Stream.concat(report.faults().stream(), storedFaults))));
    } else if (version == V1_37 || stored.state() == HealthState.UNHEALTHY) {
      assertThat(actual)
          .as("an unknown report clears no fault, and v1.37 cannot store it")
          .isEqualTo(withoutTimes(worst16(stored.conditions().stream())));
    } else {
      assertThat(actual)
          .as("otherwise an unknown report is stored")
          .isEqualTo(
              worst16(report.unknownConditions().stream().map(ReconcilerPropertiesTest::storable)));
    }
  }

  /** A healthy report is stored as Healthy, which v1.37 keeps but never adds. */
  private static boolean isStoredAsHealthy(
      Health<?> stored, Health<?> report, KubernetesVersion version) {
    return report.isHealthy()
        && (version != V1_37 || stored.state() == HealthState.REPORTED_HEALTHY);
  }

  /** Sorts the conditions, worst first. Of those with the same key, it keeps the first. */
  private static <C> List<C> worst16(Stream<C> conditions) {
    return conditions.collect(toCollection(TreeSet::new)).stream().limit(16).toList();
  }

  private static List<?> withoutTimes(List<?> conditions) {
    return conditions.stream()
        .map(each -> each instanceof StorageHealthCondition storage ? storage.since(null) : each)
        .toList();
  }

  /** Returns an unknown condition without the values that an API server would reject. */
  private static HealthCondition<?> storable(HealthCondition<?> unknown) {
    if (unknown instanceof StorageHealthCondition storage) {
      return new StorageHealthCondition(
          StorageHealthStatusType.UNKNOWN,
          storage.reason(),
          storage.message(),
          storage.accessMode() == AccessMode.UNKNOWN ? null : storage.accessMode(),
          storage.volumeMode() == VolumeMode.UNKNOWN ? null : storage.volumeMode(),
          /* lastTransitionTime= */ null);
    }
    return new VolumeHealthCondition(
        VolumeHealthStatusType.UNKNOWN, unknown.reason(), unknown.message());
  }
}

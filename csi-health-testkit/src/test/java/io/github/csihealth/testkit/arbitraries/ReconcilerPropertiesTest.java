package io.github.csihealth.testkit.arbitraries;

import static io.github.csihealth.model.KubernetesVersion.V1_37;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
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
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.PropertyDefaults;
import net.jqwik.api.Provide;

/**
 * The rules of the engine as properties. The mutation tests run this class alone, to measure the
 * generators, so all health comes from those, with jqwik's default number of tries.
 */
@PropertyDefaults(tries = 1000)
class ReconcilerPropertiesTest {
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:10Z");

  @Provide
  Arbitrary<Integer> secondsSinceTheStoredTime() {
    return Arbitraries.of(600, 1, 0, -1, -300, -301);
  }

  @Property
  void aVolumeGetsTheConditionsThatAreKnown(
      @ForAll @WithFailedChecks VolumeUpdate update, @ForAll KubernetesVersion version) {
    VolumeHealthStatus next =
        HealthReconciler.reconcile(update.stored(), update.report(), NOW, version);

    List<VolumeHealthCondition> expected =
        expectedConditions(
            update.stored(),
            update.report(),
            version,
            unknown ->
                new VolumeHealthCondition(
                    VolumeHealthStatusType.UNKNOWN, unknown.reason(), unknown.message()));
    assertThat(next.conditions()).hasToString(expected.toString());
    assertThat(next.isReportedHealthy())
        .isEqualTo(isExplicitlyHealthy(update.stored(), update.report(), version));
  }

  @Property
  void theTimeOfAVolumeMovesOnlyInATransition(
      @ForAll @WithFailedChecks VolumeUpdate update,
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
    boolean isSkew = storedTime != null && age < 0 && age >= -300;
    assertThat(next.lastTransitionTime()).isEqualTo(isTransition && !isSkew ? now : storedTime);
    assertThat(next == update.stored()).isEqualTo(!isTransition && diff.isEmpty());
  }

  @Property
  void aBackendGetsTheConditionsThatAreKnown(
      @ForAll @WithFailedChecks StorageUpdate update, @ForAll KubernetesVersion version) {
    StorageHealthStatus next =
        HealthReconciler.reconcile(update.stored(), update.report(), NOW, version);

    List<StorageHealthCondition> expected =
        expectedConditions(
            update.stored(), update.report(), version, ReconcilerPropertiesTest::asUnknown);
    assertThat(next.conditions()).hasToString(expected.toString());
    assertThat(next.isReportedHealthy())
        .isEqualTo(isExplicitlyHealthy(update.stored(), update.report(), version));
  }

  @Property
  void eachConditionOfABackendKeepsItsTime(
      @ForAll @WithFailedChecks StorageUpdate update, @ForAll KubernetesVersion version) {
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

  @Property
  void theFirstUnknownReportOfABackendIsStoredWithItsKnownModes(
      @ForAll StorageHealthReport report) {
    StorageHealthStatus next =
        HealthReconciler.reconcile(StorageHealthStatus.ABSENT, report, NOW, V1_38);

    assertThat(next.conditions())
        .hasToString(
            expectedConditions(
                    StorageHealthStatus.ABSENT, report, V1_38, ReconcilerPropertiesTest::asUnknown)
                .toString());
  }

  @Property
  void theDefaultVersionIs137(@ForAll VolumeUpdate volume, @ForAll StorageUpdate backend) {
    assertThat(HealthReconciler.reconcile(volume.stored(), volume.report(), NOW))
        .isEqualTo(HealthReconciler.reconcile(volume.stored(), volume.report(), NOW, V1_37));
    assertThat(HealthReconciler.reconcile(backend.stored(), backend.report(), NOW))
        .isEqualTo(HealthReconciler.reconcile(backend.stored(), backend.report(), NOW, V1_37));
  }

  private static <C extends HealthCondition<C>> List<C> expectedConditions(
      Health<C> stored,
      HealthReport<C> report,
      KubernetesVersion version,
      UnaryOperator<C> asUnknown) {
    var conditions = new TreeSet<>(report.conditions());
    if (report.state() != HealthState.UNKNOWN) {
      stored.conditions().stream()
          .filter(old -> report.isUnknown() && old.isKnown())
          .forEach(conditions::add);
    } else if (version == V1_37 || stored.state() == HealthState.UNHEALTHY) {
      conditions.addAll(stored.conditions());
    } else {
      report.unknownConditions().stream().map(asUnknown).forEach(conditions::add);
    }
    return conditions.stream().limit(16).toList();
  }

  private static boolean isExplicitlyHealthy(
      Health<?> stored, Health<?> report, KubernetesVersion version) {
    return report.isHealthy()
        && (version != V1_37 || stored.state() == HealthState.REPORTED_HEALTHY);
  }

  private static StorageHealthCondition asUnknown(StorageHealthCondition condition) {
    return new StorageHealthCondition(
        StorageHealthStatusType.UNKNOWN,
        condition.reason(),
        condition.message(),
        condition.accessMode() == AccessMode.UNKNOWN ? null : condition.accessMode(),
        condition.volumeMode() == VolumeMode.UNKNOWN ? null : condition.volumeMode(),
        null);
  }
}

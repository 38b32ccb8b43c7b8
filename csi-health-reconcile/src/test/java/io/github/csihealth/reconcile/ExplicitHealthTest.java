package io.github.csihealth.reconcile;

import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;
import static io.github.csihealth.reconcile.Pvcs.at;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ExplicitHealthTest {
  private static final VolumeHealthCondition DOWN =
      new VolumeHealthCondition(INACCESSIBLE, "Down", "");
  private static final VolumeHealthReport SLOW =
      VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", ""));
  private static final VolumeHealthReport FUTURE =
      VolumeHealthReport.of(new VolumeHealthCondition(UNKNOWN, "New", "", "Frozen"));
  private static final String UNSUPPORTED =
      "{\"details\": {\"causes\": [{\"reason\": \"FieldValueNotSupported\"}]}}";

  private final Cluster pvc = new Cluster("u1");
  private final Cluster other = new Cluster("u2");
  private ClaimHealthWriter writer =
      ClaimHealthWriter.forDriver(Cluster.DRIVER).withExplicitHealth();

  /** Returns for each write whether it had low priority. */
  private List<Boolean> settle(VolumeHealthReport report, int minute) {
    var priorities = new ArrayList<Boolean>();
    for (Plan plan;
        (plan = pvc.plan(writer, report, at(minute))).write().isPresent();
        pvc.send(plan)) {
      priorities.add(plan.write().get().isLowPriority());
      assertThat(priorities).hasSizeLessThan(5);
    }
    return priorities;
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyHealthyAndUnknownHaveLowPriority(boolean annotates) {
    writer = annotates ? writer.withAnnotations() : writer;
    assertThat(settle(HEALTHY, 0)).containsExactly(true);
    assertThat(settle(HEALTHY, 1)).isEmpty();
    assertThat(pvc.health).isEqualTo(VolumeHealthStatus.reportedHealthy(at(0)));
    assertThat(settle(FUTURE, 2)).containsExactly(false, true);
    assertThat(pvc.health.conditions()).hasToString("[Unknown/New]");
    assertThat(settle(SLOW, 3)).containsExactly(false);
    assertThat(settle(FUTURE, 4)).isEmpty();
    assertThat(settle(HEALTHY, 5)).containsExactly(false, true);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void healthyNeverOutlivesAnUnknownReport(boolean annotates) {
    writer = ClaimHealthWriter.forDriver(Cluster.DRIVER);
    writer = annotates ? writer.withAnnotations() : writer;
    pvc.health = VolumeHealthStatus.reportedHealthy(at(0));
    assertThat(settle(HEALTHY, 1)).isEmpty();
    assertThat(settle(FUTURE, 2)).containsExactly(false);
    assertThat(pvc.health).isEqualTo(VolumeHealthStatus.ABSENT);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aServerThatDoesNotStoreThemIsLoggedOnceAndRetriedHourly(boolean drops) {
    for (int hour = 0; hour < 2; hour++) {
      Cluster inTurn = hour == 0 ? pvc : other;
      Plan trial = inTurn.plan(writer, HEALTHY, at(60 * hour));
      Plan result =
          drops
              ? Cluster.answer(trial, 200, inTurn.claim())
              : Cluster.answer(trial, 422, UNSUPPORTED);
      assertThat(result.problem().isPresent()).isEqualTo(hour == 0);
      if (drops && hour == 0) { // One dropped write may be the work of a webhook.
        Cluster.answer(other.plan(writer, HEALTHY, at(0)), 200, other.claim());
      }
      assertThat(other.plan(writer, HEALTHY, at(60 * hour + 59)).write()).isEmpty();
      assertThat(writer.awaitsHealthyReport(Claim.parse(other.claim()), at(60 * hour + 59)))
          .isFalse();
    }
    assertThat(settle(SLOW, 119)).containsExactly(false);
    assertThat(settle(HEALTHY, 119)).containsExactly(false);
    assertThat(settle(HEALTHY, 120)).containsExactly(true);
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 422, 429, 500})
  void aFailureDelaysNoOtherWrite(int code) {
    Cluster.answer(pvc.plan(writer, HEALTHY, at(0)), code, "{}");
    assertThat(settle(HEALTHY, 0)).isEmpty();
    assertThat(other.plan(writer, HEALTHY, at(0)).write()).isPresent();
    assertThat(settle(SLOW, 0)).containsExactly(false);
  }

  @Test
  void aPostponedWriteIsPlannedAgain() {
    pvc.plan(writer, HEALTHY, at(0)).write().orElseThrow().postpone();
    assertThat(settle(HEALTHY, 0)).containsExactly(true);
  }

  @Test
  void oneUnknownCheckClearsNothing() {
    settle(VolumeHealthReport.of(DOWN), 0);
    assertThat(settle(VolumeHealthReport.combine(List.of(HEALTHY, FUTURE)), 1)).isEmpty();
    settle(VolumeHealthReport.combine(List.of(SLOW, FUTURE)).plus(HEALTHY), 2);
    assertThat(pvc.health.conditions()).hasToString("[Inaccessible/Down, Degraded/Slow]");
    settle(VolumeHealthReport.combine(List.of(SLOW, HEALTHY)), 3);
    assertThat(pvc.health.conditions()).isEqualTo(SLOW.conditions());
  }

  @Test
  void storageFollowsTheSameRules() {
    var healthy =
        HealthReconciler.reconcile(
            StorageHealthStatus.ABSENT, StorageHealthReport.HEALTHY, at(0), V1_38);
    assertThat(healthy).isEqualTo(StorageHealthStatus.reportedHealthy(at(0)));
    assertThat(HealthReconciler.reconcile(healthy, StorageHealthReport.HEALTHY, at(1)))
        .isSameAs(healthy);
    assertThat(HealthReconciler.reconcile(healthy, StorageHealthReport.UNKNOWN, at(1)))
        .isEqualTo(StorageHealthStatus.ABSENT);
    assertThat(
            HealthReconciler.reconcile(healthy, StorageHealthReport.UNKNOWN, at(1), V1_38)
                .toJson("d"))
        .contains("\"StorageHealthUnknown\"");
  }

  @Test
  void failuresThatWaitForTheFirstWriteStillGoFirst() {
    Plan first = other.plan(writer, SLOW, at(0));
    assertThat(new Cluster("u3").plan(writer, SLOW, at(0)).reason()).isEqualTo(Plan.Reason.BUSY);
    other.send(first);
    assertThat(settle(HEALTHY, 0)).isEmpty();
    assertThat(settle(HEALTHY, 1)).containsExactly(true);
  }
}

package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.HealthState;
import io.github.csihealth.reconcile.ControllerSnapshot;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import org.junit.jupiter.api.Test;

/** What the PVC controller's snapshot counts. */
class ControllerSnapshotTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  @Test
  void aWriteIsPendingWhileTheAnnotationCanStillStoreIt() {
    fixture.options.annotations(true);
    fixture.api.disableGate();
    fixture.restart();
    fixture.reportAndSettle("data", SLOW);
    fixture.report("data", LOST);
    assertThat(fixture.controller().snapshot().pendingWrites()).isOne();
  }

  @Test
  void aWriteIsPendingWithTheFeatureGateDisabledIfThePvcHasHealth() {
    fixture.reportAndSettle("data", SLOW);
    fixture.api.disableGate();
    fixture.options.annotations(false);
    fixture.restart();
    // The dropped write to many-0 shows the controller that the gate is disabled. That write is
    // not pending, because the cluster cannot store it.
    fixture.createAndReportMany(1, SLOW);
    fixture.runSeconds(10);
    fixture.report("data", LOST);
    assertThat(fixture.controller().snapshot().pendingWrites()).isOne();
  }

  @Test
  void theSnapshotCountsWhatWasStoredAnnouncedAndUndone() {
    fixture.create("other");
    fixture.api.create("unbound"); // The controller does not see its PV.
    fixture.reportAndSettle("data", SLOW);
    fixture.storeByAnotherWriter("data", LOST);
    fixture.runSeconds(10);
    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
    ControllerSnapshot snapshot = fixture.controller().snapshot();
    assertThat(snapshot.unhealthyClaims()).containsOnlyKeys("shop/data");
    assertThat(snapshot.monitoredClaims()).as("data and other").isEqualTo(2);
    assertThat(snapshot.writesTotal()).as("Slow, and its restoration").isEqualTo(2);
    assertThat(snapshot.eventsTotal()).isOne();
    assertThat(snapshot.conflictsTotal()).isOne();
    assertThat(snapshot.unknownReportsTotal()).isZero();
    assertThat(fixture.onlyWarning()).startsWith("conflict: another writer");
  }

  @Test
  void withoutAReportStoredHealthCountsAndIsNoConflict() {
    fixture.storeByAnotherWriter("data", LOST);
    fixture.runSeconds(10);
    ControllerSnapshot snapshot = fixture.controller().snapshot();
    assertThat(snapshot.unhealthyClaims()).containsOnlyKeys("shop/data");
    assertThat(snapshot.conflictsTotal()).isZero();
    assertThat(snapshot.pendingWrites()).isZero();
  }

  @Test
  void theSnapshotFollowsTheReportsOfMonitoredPvcsWhileWritesFail() {
    fixture.reportAndSettle("data", SLOW);
    fixture.respondTo(PATCHES, FakeApiServer.status(500));
    fixture.createAndReportMany(2, LOST);
    fixture.reportAndSettle("data", HEALTHY);
    // The PVC data still stores Slow, but the snapshot goes by its healthy report. The PVC many-1
    // loses its PV, so it is no longer monitored.
    fixture.controller().forgetVolume("many-1");
    assertThat(fixture.controller().snapshot().unhealthyClaims()).containsOnlyKeys("shop/many-0");

    fixture.controller().forgetVolume("data");
    assertThat(fixture.controller().snapshot().unhealthyClaims()).containsOnlyKeys("shop/many-0");
  }

  @Test
  void aWriteThatOnlyWaitsIsNotFailing() {
    fixture.report("data", SLOW); // The controller does not run, so nothing is sent.
    assertThat(fixture.controller().snapshot().failingWrites()).isZero();
  }

  @Test
  void aFailedWriteOfHealthyIsNeitherPendingNorFailing() {
    fixture.options.explicitHealth(true);
    fixture.restart();
    fixture.respondTo(PATCHES, FakeApiServer.status(500));
    fixture.report("data", HEALTHY);
    fixture.runNow();
    assertThat(fixture.sent(PATCHES)).hasSize(1);
    assertThat(fixture.controller().snapshot().failingWrites()).isZero();
    assertThat(fixture.controller().snapshot().pendingWrites()).isZero();
  }

  @Test
  void aStoredUnknownCountsAsUnhealthyAndIsPendingOnlyAfterADefiniteReport() {
    fixture.options.explicitHealth(true);
    fixture.restart();
    fixture.reportAndSettle("data", UNRECOGNIZED);
    assertThat(fixture.stored("data").state()).isEqualTo(HealthState.UNKNOWN);
    assertThat(fixture.controller().snapshot().pendingWrites()).isZero();
    fixture.restart();
    assertThat(fixture.controller().snapshot().unhealthyClaims()).containsOnlyKeys("shop/data");
    assertThat(fixture.controller().snapshot().pendingWrites()).isZero();
    fixture.report("data", HEALTHY);
    assertThat(fixture.controller().snapshot().pendingWrites()).isOne();
  }
}

package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.EVENTS;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LOST;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.T0;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ControllerSnapshot;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the PVC controller logs and counts. */
class ControllerLogTest {
  private final ControllerRig rig = new ControllerRig("data");
  private final List<String> infos = new ArrayList<>();
  private final List<String> decisions = new ArrayList<>();

  @BeforeEach
  void start() {
    rig.options.log(
        (level, message) -> {
          switch (level) {
            case INFO -> infos.add(message.get());
            case DEBUG -> decisions.add(message.get());
            default -> rig.log(level, message);
          }
        });
    rig.restart();
  }

  private void store(VolumeHealthReport report) {
    rig.report("data", report);
    rig.run(10);
  }

  private void storeByAnotherWriter(VolumeHealthReport report) {
    var health = new VolumeHealthStatus(report.conditions(), rig.now);
    rig.api.patch("data", "{'status': {'healthStatus': %s}}".formatted(health.toJson()));
    rig.run(10);
  }

  @Test
  void transitionsAreLoggedAtInfoEachOnOneLine() {
    List.of(HEALTHY, degraded("Slow:a\nb"), degraded("Slow:a\nb"), HEALTHY).forEach(this::store);
    assertThat(infos)
        .containsExactly("PVC shop/data has [Degraded/Slow: a b]", "PVC shop/data has recovered");
    assertThat(rig.warnings).isEmpty();
  }

  @Test
  void everyTransitionIsLoggedEvenIfManyVolumesFailTogether() {
    rig.reportMany(30, SLOW);
    assertThat(infos).hasSize(30).last().isEqualTo("PVC shop/many-29 has [Degraded/Slow]");
  }

  @Test
  void everyTransitionOfAFlappingVolumeIsLogged() {
    for (int i = 0; i < 15; i++) {
      List.of(SLOW, LOST, HEALTHY).forEach(report -> rig.report("data", report));
    }
    assertThat(infos).hasSize(45);
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 500})
  void failingEventsOfManyPvcsAreOneLineInTenMinutes(int code) {
    rig.fail(EVENTS, SimulatedApi.status(code));
    rig.reportMany(3, SLOW);
    rig.run(599);
    assertThat(rig.warnings).hasSize(1);
    rig.run(400);
    assertThat(rig.warnings).hasSize(2).allMatch(line -> line.contains("cannot emit an Event"));
  }

  @Test
  void rejectedRenewalsOfManyPvcsAreOneLine() {
    rig.fail(EVENTS + "/", SimulatedApi.status(403));
    rig.reportMany(3, SLOW);
    rig.run(1510);
    assertThat(rig.warnings).singleElement().asString().contains("cannot update an Event");
  }

  @Test
  void oneKindOfProblemDoesNotHideAnother() {
    rig.fail("/shop/", SimulatedApi.status(500));
    store(SLOW);
    rig.fail("/shop/", SimulatedApi.status(403));
    rig.run(60);
    assertThat(rig.warnings).filteredOn(line -> line.contains("is not written")).hasSize(2);
    assertThat(rig.warnings).filteredOn(line -> line.contains("cannot emit an Event")).hasSize(2);
  }

  @Test
  void rejectedHealthOfManyPvcsIsTenLines() {
    rig.fail(PATCHES, SimulatedApi.status(422));
    rig.reportMany(30, SLOW);
    rig.run(60);
    assertThat(rig.warnings).hasSize(10);
  }

  @Test
  void droppedWritesOfManyPvcsAreOneLine() {
    store(SLOW);
    rig.api.stripped.addAll(List.of("many-0", "many-1"));
    rig.reportMany(2, SLOW);
    rig.run(60);
    assertThat(rig.warnings).filteredOn(line -> line.contains("dropped the health")).hasSize(1);
  }

  @Test
  void undoneWritesOfManyPvcsAreTenLines() {
    rig.reportMany(12, SLOW);
    for (int round = 0; round < 8; round++) {
      rig.run(100);
      IntStream.range(0, 12).forEach(i -> rig.api.stripHealth("many-" + i));
    }
    assertThat(rig.warnings).filteredOn(line -> line.contains("keep being undone")).hasSize(10);
  }

  @Test
  void newMessagesDoNotEndTheBackoffOfAConflict() {
    for (int second = 0; second < 100; second++) {
      rig.report("data", degraded("Slow:" + second));
      rig.run(1);
      rig.api.stripHealth("data");
      rig.deliver();
    }
    assertThat(rig.sent(PATCHES)).hasSizeBetween(5, 10);
  }

  @Test
  void decisionsAreLoggedAtDebug() {
    List.of("1", "2", "3").forEach(message -> store(degraded("Slow:" + message)));
    assertThat(decisions)
        .contains(
            "PVC shop/data is bound to volume data",
            "Event VolumeHealthAbnormal was accepted for PersistentVolumeClaim shop/data",
            "PVC shop/data: STORED",
            "PVC shop/data: PACED, next check in 290 s")
        .anyMatch(line -> line.startsWith("PVC shop/data: WRITE {"));
  }

  @Test
  void aLastingProblemIsAWarningEveryTenMinutesAndOtherwiseAtDebug() {
    rig.fail(PATCHES, SimulatedApi.status(500));
    store(SLOW);
    rig.run(580);
    assertThat(rig.warnings).hasSize(1);
    assertThat(decisions).contains(rig.warnings.get(0));
    rig.run(400);
    assertThat(rig.warnings).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource({"422, 3", "403, 1"})
  void rejectedHealthIsLoggedForEachPvcButMissingRbacOnce(int code, int warnings) {
    rig.fail(PATCHES, SimulatedApi.status(code));
    rig.reportMany(3, SLOW);
    rig.run(10);
    assertThat(rig.warnings).hasSize(warnings).allMatch(line -> line.contains("is not written"));
  }

  @Test
  void repeatedRejectionsOfOnePvcAreThrottled() {
    rig.fail(PATCHES, SimulatedApi.status(422));
    IntStream.range(0, 6).forEach(i -> store(degraded("Slow:" + i)));
    assertThat(rig.sent(PATCHES)).hasSize(6);
    assertThat(rig.warnings).hasSizeBetween(1, 2);
  }

  @Test
  void aRepairedOrIncompleteReportIsLoggedOnce() {
    store(degraded("path-lost"));
    store(degraded("path-lost"));
    assertThat(rig.warnings).singleElement().asString().contains("shop/data is not valid");
    store(VolumeHealthReport.combine(List.of(SLOW, UNRECOGNIZED)));
    assertThat(rig.warnings).last().asString().contains("shop/data is incomplete");
    assertThat(rig.controller.snapshot().unknownReportsTotal()).isOne();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void eachChangeOfTheFeatureGateIsLoggedAndOnlyWritesWithoutAFallbackCountAsDropped(
      boolean annotates) {
    rig.options.annotations(annotates);
    rig.api.gateEnabled = false;
    rig.restart();
    store(SLOW);
    rig.run(300);
    assertThat(annotates ? infos : rig.warnings)
        .filteredOn(line -> line.contains("feature gate"))
        .hasSize(1);
    assertThat(rig.warnings).hasSize(annotates ? 0 : 1);
    ControllerSnapshot snapshot = rig.controller.snapshot();
    assertThat(snapshot.droppedWritesTotal()).isEqualTo(annotates ? 0 : 2);
    assertThat(snapshot.failingWrites()).isZero();
    rig.api.gateEnabled = true;
    rig.run(300);
    assertThat(infos).last().asString().contains("stores health in the PVC status now");
    assertThat(rig.controller.snapshot().droppedWritesTotal()).isEqualTo(annotates ? 0 : 2);
  }

  @Test
  void aWriteThatAWebhookDropsNamesItsPvc() {
    store(SLOW);
    rig.api.stripped.add("many-0");
    rig.reportMany(1, SLOW);
    rig.run(1);
    assertThat(rig.warnings).singleElement().asString().contains("shop/many-0", "webhook");
  }

  @Test
  void aWriteIsPendingWhileTheAnnotationCanStillStoreIt() {
    rig.options.annotations(true);
    rig.api.gateEnabled = false;
    rig.restart();
    store(SLOW);
    rig.report("data", LOST);
    assertThat(rig.controller.snapshot().pendingWrites()).isOne();
  }

  @Test
  void aWriteIsPendingWithTheFeatureGateDisabledIfThePvcHasHealth() {
    store(SLOW);
    rig.api.gateEnabled = false;
    rig.restart();
    rig.reportMany(1, SLOW);
    rig.run(10);
    rig.report("data", LOST);
    assertThat(rig.controller.snapshot().pendingWrites()).isOne();
  }

  @Test
  void theSnapshotCountsWhatWasStoredAnnouncedAndUndone() {
    rig.create("other");
    rig.api.create("unbound");
    store(SLOW);
    storeByAnotherWriter(LOST);
    assertThat(rig.stored("data").conditions()).isEqualTo(SLOW.conditions());
    ControllerSnapshot snapshot = rig.controller.snapshot();
    assertThat(snapshot.unhealthyClaims()).containsOnlyKeys("shop/data");
    assertThat(snapshot.monitoredClaims()).isEqualTo(2);
    assertThat(snapshot.writesTotal()).isEqualTo(2);
    assertThat(snapshot.eventsTotal()).isOne();
    assertThat(snapshot.conflictsTotal()).isOne();
    assertThat(snapshot.unknownReportsTotal()).isZero();
    assertThat(rig.warnings).singleElement().asString().startsWith("conflict: another writer");
  }

  @Test
  void withoutAReportStoredHealthCountsAndIsNoConflict() {
    storeByAnotherWriter(LOST);
    ControllerSnapshot snapshot = rig.controller.snapshot();
    assertThat(snapshot.unhealthyClaims()).containsOnlyKeys("shop/data");
    assertThat(snapshot.conflictsTotal()).isZero();
    assertThat(snapshot.pendingWrites()).isZero();
  }

  @Test
  void theSnapshotFollowsTheReportsOfMonitoredPvcsWhileWritesFail() {
    store(SLOW);
    rig.fail(PATCHES, SimulatedApi.status(500));
    rig.reportMany(2, LOST);
    store(HEALTHY);
    rig.controller.forgetVolume("many-1");
    assertThat(rig.controller.snapshot().unhealthyClaims()).containsOnlyKeys("shop/many-0");

    rig.controller.forgetVolume("data");
    assertThat(rig.controller.snapshot().unhealthyClaims()).containsOnlyKeys("shop/many-0");
  }

  @Test
  void removedHealthIsRestoredWhileChecksFail() {
    List.of(LOST, UNRECOGNIZED).forEach(this::store);
    rig.api.stripHealth("data");
    rig.run(1);
    assertThat(rig.stored("data")).isEqualTo(new VolumeHealthStatus(LOST.conditions(), T0));
  }

  @Test
  void aSingleRemovedConditionIsRestored() {
    store(LOST.plus(SLOW));
    storeByAnotherWriter(LOST);
    assertThat(rig.stored("data").conditions()).isEqualTo(LOST.plus(SLOW).conditions());
  }

  @Test
  void aRemovedHealthyIsRestoredWithBackoff() {
    rig.options.explicitHealth(true);
    rig.restart();
    for (int second = 0; second < 100; second++) {
      rig.report("data", HEALTHY);
      rig.run(1);
      rig.api.stripHealth("data");
    }
    assertThat(rig.sent(PATCHES)).hasSizeBetween(5, 10);
    rig.run(100);
    assertThat(rig.stored("data").isReportedHealthy()).isTrue();
  }

  @Test
  void aConflictThatLastsForHoursStaysBackedOff() {
    store(SLOW);
    for (int round = 0; round < 720; round++) {
      rig.api.stripHealth("data");
      rig.run(10);
    }
    assertThat(rig.sent(PATCHES)).hasSizeBetween(30, 40);
    assertThat(rig.warnings).filteredOn(line -> line.contains("keep being undone")).hasSize(1);
  }

  @Test
  void anUnknownReportDoesNotUndoWhatAnotherWriterFound() {
    store(UNRECOGNIZED);
    storeByAnotherWriter(LOST);
    assertThat(rig.stored("data").conditions()).isEqualTo(LOST.conditions());
    assertThat(rig.controller.snapshot().conflictsTotal()).isZero();
  }

  @Test
  void writesThatKeepBeingUndoneGetOneMoreWarningUntilTheConflictEnds() {
    store(SLOW);
    for (int i = 0; i < 8; i++) {
      rig.api.stripHealth("data");
      rig.run(100);
    }
    assertThat(rig.warnings)
        .filteredOn(line -> line.contains("keep being undone"))
        .singleElement()
        .asString()
        .startsWith("conflict: PVC shop/data");
    rig.run(1200);
    for (int i = 0; i < 3; i++) {
      rig.api.stripHealth("data");
      rig.run(0);
      assertThat(rig.stored("data").conditions()).isEqualTo(SLOW.conditions());
    }
  }

  @Test
  void volumesWithoutAReportArePolledFirst() {
    rig.create("other");
    store(HEALTHY);
    assertThat(rig.controller.volumes()).containsExactly("other", "data");
    assertThat(rig.controller.unhealthyVolumes()).isEmpty();
  }

  @Test
  void unhealthyAndUnknownVolumesArePolledBeforeThoseToBeMarkedHealthy() {
    rig.options.explicitHealth(true);
    rig.restart();
    List.of("marked", "slow", "unknown").forEach(rig::create);
    rig.report("marked", HEALTHY);
    rig.run(1);
    rig.controller.report(Map.of("slow", SLOW, "unknown", UNRECOGNIZED), rig.now);
    assertThat(rig.controller.unhealthyVolumes()).containsExactly("slow", "unknown", "data");
  }

  @Test
  void aRecoveredVolumeIsPolledUntilItsRecoveryIsStored() {
    store(SLOW);
    rig.report("data", HEALTHY);
    assertThat(rig.controller.unhealthyVolumes()).containsExactly("data");
  }

  @Test
  void aListOfEventsThatFailsIsLoggedOnce() {
    rig.fail("/events?", SimulatedApi.status(500));
    rig.restart();
    rig.run(10);
    assertThat(infos).singleElement().asString().contains("earlier Events; retrying");
    rig.fail("/events?", SimulatedApi.status(403));
    rig.restart();
    assertThat(infos).last().asString().contains("only where health is stored", "list on events");
  }

  @Test
  void aMissingVolumeIsLoggedOnce() {
    rig.controller.reportMissing(List.of("data"), rig.now);
    rig.controller.reportMissing(List.of("data"), rig.now);
    assertThat(rig.warnings).singleElement().asString().contains("no longer finds", "shop/data");
  }

  @Test
  void aSetupThatHasWorkedGetsNoWarning() {
    store(HEALTHY);
    rig.controller.forgetVolume("data");
    for (int minute = 0; minute < 4; minute++) {
      rig.run(60);
    }
    assertThat(rig.warnings).isEmpty();
  }

  @Test
  void failedChecksWithARequestIdAreAFewLines() {
    for (int poll = 0; poll < 120; poll++) {
      var failed =
          new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "Failed", "id " + poll);
      rig.report("data", VolumeHealthReport.of(failed));
      rig.run(30);
    }
    assertThat(rig.warnings).hasSize(15).allMatch(line -> line.contains("its check failed"));
    store(degraded("path-lost"));
    store(degraded("disk-lost"));
    assertThat(rig.warnings).last().asString().contains("is not valid", "disk-lost");
  }

  @Test
  void varyingMessagesOfAFaultAreAFewLinesButEachTransitionIsLogged() {
    IntStream.range(0, 50).forEach(poll -> store(degraded("Slow:id " + poll)));
    assertThat(infos).hasSize(11);
    store(HEALTHY);
    assertThat(infos).last().isEqualTo("PVC shop/data has recovered");
  }

  @Test
  void conflictsAndMissingVolumesOfManyPvcsAreTenLinesEach() {
    rig.reportMany(30, SLOW);
    rig.run(10);
    List<String> names = IntStream.range(0, 30).mapToObj(i -> "many-" + i).toList();
    names.forEach(rig.api::stripHealth);
    rig.run(10);
    assertThat(rig.warnings).hasSize(10).allMatch(line -> line.startsWith("conflict:"));
    rig.controller.reportMissing(names, rig.now);
    assertThat(rig.warnings).hasSize(20).last().asString().contains("no longer finds");
  }
}

package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.EVENTS;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LOST;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.T0;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The order, rate and concurrency of a controller's requests. */
class ControllerLimitsTest {
  private final ControllerRig rig = new ControllerRig("data");

  private List<String> patched() {
    return rig.sent(PATCHES).stream()
        .map(sent -> sent.request().path().replaceFirst(".*/(.+)/status", "$1"))
        .toList();
  }

  private void report(String name, VolumeHealthReport report) {
    rig.create(name);
    rig.report(name, report);
  }

  private void storeFirstHealth() {
    rig.restart();
    rig.report("data", SLOW);
    rig.run(60);
    rig.sent.clear();
  }

  private List<String> announced() {
    return rig.sent(EVENTS).stream().map(sent -> sent.request().body()).toList();
  }

  @Test
  void patchesAreSentInOrderOfSeverity() {
    rig.options.explicitHealth(true);
    storeFirstHealth();
    report("message", SLOW);
    rig.run(60);
    rig.sent.clear();
    report("healthy", HEALTHY);
    rig.report("message", degraded("Slow:new"));
    report("degraded", SLOW);
    rig.report("data", HEALTHY);
    report("inaccessible", OFFLINE);
    report("lost", LOST);
    rig.run(60);
    assertThat(patched())
        .startsWith("lost", "inaccessible", "data", "degraded", "message", "healthy");
  }

  @Test
  void eventsAreSentInOrderOfSeverity() {
    storeFirstHealth();
    report("degraded", SLOW);
    rig.report("data", HEALTHY);
    report("inaccessible", OFFLINE);
    report("lost", LOST);

    rig.run(0);

    assertThat(rig.api.events.values())
        .extracting(event -> event.at("/involvedObject/name").asText())
        .endsWith("lost", "inaccessible", "data", "degraded");
  }

  @Test
  void theWorstConditionOfAVolumeDecidesItsPriority() {
    storeFirstHealth();
    report("inaccessible", OFFLINE);
    report("lost", SLOW.plus(LOST));
    rig.run(0);
    assertThat(patched()).containsExactly("lost", "inaccessible");
    assertThat(announced().get(0)).contains("DataLoss/Lost");
  }

  @Test
  void anUrgentEventTakesTheRecoveryThatPrecedesItAheadOfABacklog() {
    storeFirstHealth();
    rig.reportMany(3, OFFLINE);
    rig.report("data", HEALTHY);
    rig.report("data", LOST);
    rig.run(0);
    assertThat(announced().get(0)).contains("VolumeHealthRecovered");
    assertThat(announced().get(1)).contains("DataLoss/Lost");
  }

  @Test
  void aMissingVolumeIsAnnouncedLikeAnInaccessibleOneAndUnknownHealthLast() {
    storeFirstHealth();
    report("unknown", UNRECOGNIZED);
    report("degraded", SLOW);
    rig.report("data", HEALTHY);
    rig.create("missing");
    rig.controller.reportMissing(List.of("missing"), rig.now);
    report("lost", LOST);
    rig.run(0);
    assertThat(rig.api.events.values())
        .extracting(event -> event.at("/involvedObject/name").asText())
        .endsWith("lost", "missing", "data", "degraded", "unknown");
  }

  @Test
  void theRenewalOfDataLossWaitsForANewDegradedEvent() {
    rig.report("data", LOST);
    rig.run(60);
    rig.sent.clear();
    rig.now = rig.now.plus(Duration.ofMinutes(25));
    report("degraded", SLOW);
    rig.run(0);
    assertThat(announced())
        .satisfiesExactly(
            event -> assertThat(event).contains("Degraded/Slow"),
            event -> assertThat(event).contains("DataLoss/Lost"));
  }

  @Test
  void retriesOfPatchesKeepTheirPriority() {
    storeFirstHealth();
    rig.fail(PATCHES, SimulatedApi.status(500));
    report("degraded", SLOW);
    rig.run(0);
    rig.now = rig.now.plusMillis(500);
    report("lost", LOST);
    rig.run(0);
    rig.heal();
    rig.sent.clear();
    rig.now = rig.now.plusSeconds(10);
    rig.run(0);
    assertThat(patched()).containsExactly("lost", "degraded");
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 422})
  void theRetryOfARejectedPatchWaitsForOtherPvcs(int code) {
    storeFirstHealth();
    rig.fail(PATCHES, SimulatedApi.status(code));
    report("rejected", LOST);
    rig.run(0);
    rig.heal();
    rig.sent.clear();
    rig.now = rig.now.plusSeconds(10);
    rig.api.patch("rejected", "{'metadata': {'labels': {'team': 'till'}}}");
    report("degraded", SLOW);
    rig.run(0);
    assertThat(patched()).containsExactly("degraded", "rejected");
  }

  @ParameterizedTest
  @ValueSource(strings = {PATCHES, EVENTS})
  void retriesGetHalfOfTheConcurrentRequests(String path) {
    rig.options.maxConcurrentRequests(4);
    storeFirstHealth();
    rig.fail(path, SimulatedApi.status(500));
    rig.reportMany(6, LOST);
    rig.run(0);
    rig.fail(path, null);
    rig.sent.clear();
    rig.run(20);
    assertThat(rig.sent(path)).hasSize(2);
  }

  @Test
  void aFailedCheckCancelsNoPendingPatchOrEvent() {
    rig.report("data", LOST);
    rig.controller.reportFailure("data", rig.now);
    rig.controller.report(Map.of(), rig.now);
    rig.run(1);
    assertThat(rig.stored("data").conditions()).isEqualTo(LOST.conditions());
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void aPatchThatWaitsHasTheTimeOfTheFirstReportOfItsFault() {
    rig.report("data", degraded("Slow:1"));
    rig.now = T0.plusSeconds(30);
    rig.report("data", degraded("Slow:2"));
    rig.run(1);
    assertThat(rig.stored("data"))
        .isEqualTo(new VolumeHealthStatus(degraded("Slow:2").conditions(), T0));
  }

  @Test
  void aReportThatWaitsForItsPvcKeepsItsTime() {
    rig.report("late", LOST);
    rig.now = T0.plusSeconds(30);
    rig.run(0);
    rig.create("late");
    rig.run(1);
    assertThat(rig.stored("late")).isEqualTo(new VolumeHealthStatus(LOST.conditions(), T0));
  }

  @Test
  void aWaitingPriorityGetsATurnAfterTenOthers() {
    storeFirstHealth();
    List.of("a", "b").forEach(name -> report(name, SLOW));
    rig.reportMany(25, LOST);
    rig.run(60);
    assertThat(patched().indexOf("a")).isEqualTo(10);
    assertThat(patched().indexOf("b")).isEqualTo(21);
  }

  @Test
  void everyWaitingPriorityGetsItsTurn() {
    storeFirstHealth();
    rig.report("data", degraded("Slow:new"));
    report("degraded", SLOW);
    report("inaccessible", OFFLINE);
    rig.reportMany(25, LOST);
    rig.run(60);
    assertThat(patched().subList(10, 13))
        .containsExactlyInAnyOrder("inaccessible", "degraded", "data");
  }

  @Test
  void aWriteOfHealthyLetsMoreThanTenOthersOvertake() {
    rig.options.explicitHealth(true);
    storeFirstHealth();
    report("healthy", HEALTHY);
    rig.reportMany(12, LOST);
    rig.run(60);
    assertThat(patched()).hasSize(13).endsWith("healthy");
  }

  @Test
  void aWriteOfHealthyGetsATurnAfterAHundredOthers() {
    rig.options.explicitHealth(true);
    storeFirstHealth();
    report("healthy", HEALTHY);
    rig.reportMany(105, LOST);

    rig.run(60);

    assertThat(patched().indexOf("healthy")).isEqualTo(100);
  }

  @Test
  void aPvcKeepsItsPositionInTheQueueWhenItChanges() {
    storeFirstHealth();
    List.of("a", "b").forEach(name -> report(name, SLOW));
    rig.api.patch("a", "{'metadata': {'labels': {'team': 'till'}}}");
    rig.run(1);
    assertThat(patched()).containsExactly("a", "b");
  }

  @Test
  void eventsMayBeSentTenTimesAsFastAsPatches() {
    rig.options.rateLimit(0.5, 2);
    storeFirstHealth();
    rig.reportMany(35, SLOW);
    rig.run(0);
    assertThat(rig.sent(PATCHES)).hasSize(2);
    assertThat(rig.sent(EVENTS)).hasSize(20);
    rig.run(2);
    assertThat(rig.sent(PATCHES)).hasSize(3);
    assertThat(rig.sent(EVENTS)).hasSize(30);
  }

  @Test
  void eventsThatFailSlowDownToTheRateOfPatches() {
    rig.options.rateLimit(1, 1);
    storeFirstHealth();
    rig.fail(EVENTS, SimulatedApi.status(500));
    rig.reportMany(15, SLOW);
    rig.run(10);
    assertThat(rig.sent(EVENTS)).hasSize(1 + 10);
  }

  @Test
  void aRequestHoldsItsSlotForAtMostThirtySeconds() {
    rig.options.maxConcurrentRequests(2);
    storeFirstHealth();
    rig.fail("/shop/", null);
    rig.reportMany(4, SLOW);
    rig.run(29);
    assertThat(rig.sent(PATCHES)).hasSize(2);
    assertThat(rig.sent(EVENTS)).hasSize(2);
    rig.run(1);
    assertThat(patched()).containsExactly("many-0", "many-1", "many-2", "many-3");
    assertThat(rig.warnings).hasSize(2).allMatch(line -> line.contains("timed out after 30 s"));
  }

  @Test
  void patchesAndEventsTakeTurns() {
    storeFirstHealth();
    rig.reportMany(2, SLOW);
    rig.run(0);
    assertThat(rig.sent)
        .extracting(sent -> sent.request().method() + " " + sent.request().contentType())
        .containsExactly(
            "POST application/json",
            "PATCH application/merge-patch+json",
            "POST application/json",
            "PATCH application/merge-patch+json");
  }

  @Test
  void aFailureBacksOffFromWhenItIsRecordedAndASecondOutcomeIsIgnored() {
    storeFirstHealth();
    rig.fail(PATCHES, null);
    rig.report("data", LOST);
    rig.run(10);
    ControllerRequest request = rig.sent(PATCHES).get(0).request();
    Instant failure = rig.now.plusSeconds(5);
    rig.controller.failed(request, new IOException("reset"), failure);
    rig.controller.completed(request, rig.api.handle(request), failure);
    assertThat(rig.controller.next(failure)).isEmpty();
    assertThat(rig.controller.nextWakeUp().orElseThrow())
        .isBetween(failure.plusSeconds(1), failure.plusMillis(1200));
    assertThat(rig.controller.snapshot().failingWrites()).isOne();
    assertThat(rig.warnings).singleElement().asString().contains("no response", "reset");
  }

  @Test
  void sendDueReturnsAfterTenSeconds() {
    storeFirstHealth();
    rig.reportMany(5, SLOW);
    Instant start = rig.now;
    rig.controller.sendDue(
        request -> {
          rig.now = rig.now.plusSeconds(4);
          return rig.api.handle(request);
        },
        () -> rig.now);
    assertThat(rig.now).isEqualTo(start.plusSeconds(12));
  }

  @ParameterizedTest
  @CsvSource({"9999, 2", "10000, 1"})
  void sendDueStartsAnotherRequestOnlyWithinTenSeconds(long millisPerRequest, int requests) {
    storeFirstHealth();
    rig.reportMany(5, SLOW);
    var attempts = new AtomicInteger();

    rig.controller.sendDue(
        request -> {
          attempts.incrementAndGet();
          rig.now = rig.now.plusMillis(millisPerRequest);
          return rig.api.handle(request);
        },
        () -> rig.now);

    assertThat(attempts).hasValue(requests);
  }

  @Test
  void sendDueStopsOnceTheThreadIsInterrupted() {
    storeFirstHealth();
    rig.reportMany(5, SLOW);
    var attempts = new AtomicInteger();
    rig.controller.sendDue(
        request -> {
          attempts.incrementAndGet();
          throw new InterruptedException();
        },
        () -> rig.now);
    assertThat(Thread.interrupted()).isTrue();
    assertThat(attempts).hasValue(1);
  }

  @Test
  void invalidOptionsAreRejected() {
    var options = ClaimHealthController.builder(SimulatedApi.DRIVER);
    assertThatThrownBy(() -> ClaimHealthController.forDriver(" ")).hasMessageContaining("driver");
    assertThatThrownBy(() -> options.rateLimit(0, 1)).hasMessageContaining("qps");
    assertThatThrownBy(() -> options.rateLimit(1, 0)).hasMessageContaining("burst");
    assertThatThrownBy(() -> options.maxConcurrentRequests(0)).hasMessageContaining("positive");
    assertThatThrownBy(() -> options.eventSource("a b")).hasMessageContaining("Event source");
    assertThatThrownBy(() -> options.heartbeat("A", Duration.ZERO))
        .hasMessageContaining("namespace");
    assertThatThrownBy(() -> options.heartbeat("a", Duration.ofSeconds(-1)))
        .hasMessageContaining("pollInterval");
  }

  @Test
  void objectsWithoutAnIdentityAreRejected() {
    var controller = ClaimHealthController.forDriver(SimulatedApi.DRIVER);
    assertThatThrownBy(() -> controller.observe(Claim.parse("{\"metadata\": {}}")))
        .hasMessageContaining("metadata.uid");
    assertThatThrownBy(() -> controller.observe(PersistentVolume.parse("{\"metadata\": {}}")))
        .hasMessageContaining("metadata.name");
  }
}

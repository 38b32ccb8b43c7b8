package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.EVENTS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.ControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The order, rate and concurrency of a controller's requests. By default, it sends a burst of ten
 * patches, and then five per second. Most PVCs are named after the report that they get. {@code
 * restartAndStoreFirstHealth} makes the PVC data Degraded.
 */
class ControllerLimitsTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  private List<String> patchedPvcs() {
    return fixture.sent(PATCHES).stream()
        .map(sent -> sent.request().path().replaceFirst(".*/(.+)/status", "$1"))
        .toList();
  }

  private List<String> eventBodies() {
    return fixture.sent(EVENTS).stream().map(sent -> sent.request().body()).toList();
  }

  @Test
  void patchesAreSentInOrderOfSeverity() {
    fixture.options.explicitHealth(true);
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReport("message", SLOW);
    fixture.runSeconds(60);
    fixture.clearSent();
    fixture.createAndReport("healthy", HEALTHY);
    fixture.report("message", degraded("Slow:new"));
    fixture.createAndReport("degraded", SLOW);
    fixture.report("data", HEALTHY); // A recovery.
    fixture.createAndReport("inaccessible", OFFLINE);
    fixture.createAndReport("lost", LOST);
    fixture.runSeconds(60);
    assertThat(patchedPvcs())
        .startsWith("lost", "inaccessible", "data", "degraded", "message", "healthy");
  }

  @Test
  void eventsAreSentInOrderOfSeverity() {
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReport("degraded", SLOW);
    fixture.report("data", HEALTHY); // A recovery.
    fixture.createAndReport("inaccessible", OFFLINE);
    fixture.createAndReport("lost", LOST);

    fixture.runNow();

    assertThat(fixture.api.events().all())
        .extracting(event -> event.at("/involvedObject/name").asText())
        .endsWith("lost", "inaccessible", "data", "degraded");
  }

  @Test
  void theWorstConditionOfAVolumeDecidesItsPriority() {
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReport("inaccessible", OFFLINE);
    fixture.createAndReport("lost", SLOW.plus(LOST));
    fixture.runNow();
    assertThat(patchedPvcs()).containsExactly("lost", "inaccessible");
    assertThat(eventBodies().get(0)).contains("DataLoss/Lost");
  }

  @Test
  void anUrgentEventTakesTheRecoveryThatPrecedesItAheadOfABacklog() {
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReportMany(3, OFFLINE);
    fixture.report("data", HEALTHY); // A recovery.
    fixture.report("data", LOST);
    fixture.runNow();
    assertThat(eventBodies().get(0)).contains("VolumeHealthRecovered");
    assertThat(eventBodies().get(1)).contains("DataLoss/Lost");
  }

  @Test
  void aMissingVolumeIsAnnouncedLikeAnInaccessibleOneAndUnknownHealthLast() {
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReport("unknown", UNRECOGNIZED);
    fixture.createAndReport("degraded", SLOW);
    fixture.report("data", HEALTHY); // A recovery.
    fixture.create("missing");
    fixture.controller().reportMissing(List.of("missing"), fixture.now());
    fixture.createAndReport("lost", LOST);
    fixture.runNow();
    assertThat(fixture.api.events().all())
        .extracting(event -> event.at("/involvedObject/name").asText())
        .endsWith("lost", "missing", "data", "degraded", "unknown");
  }

  @Test
  void theRenewalOfDataLossWaitsForANewDegradedEvent() {
    fixture.report("data", LOST);
    fixture.runSeconds(60);
    fixture.clearSent();
    fixture.skipSeconds(25 * 60); // The renewal is due.
    fixture.createAndReport("degraded", SLOW);
    fixture.runNow();
    assertThat(eventBodies())
        .satisfiesExactly(
            event -> assertThat(event).contains("Degraded/Slow"),
            event -> assertThat(event).contains("DataLoss/Lost"));
  }

  @Test
  void retriesOfPatchesKeepTheirPriority() {
    fixture.restartAndStoreFirstHealth("data");
    fixture.respondTo(PATCHES, FakeApiServer.status(500));
    fixture.createAndReport("degraded", SLOW);
    fixture.runNow();
    fixture.setClock(fixture.now().plusMillis(500)); // So the retry of lost is due later.
    fixture.createAndReport("lost", LOST);
    fixture.runNow();
    fixture.healNetwork();
    fixture.clearSent();
    fixture.skipSeconds(10); // Both retries are due.
    fixture.runNow();
    assertThat(patchedPvcs()).containsExactly("lost", "degraded");
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 422})
  void theRetryOfARejectedPatchWaitsForOtherPvcs(int code) {
    fixture.restartAndStoreFirstHealth("data");
    fixture.respondTo(PATCHES, FakeApiServer.status(code));
    fixture.createAndReport("rejected", LOST);
    fixture.runNow();
    fixture.healNetwork();
    fixture.clearSent();
    fixture.skipSeconds(10);
    fixture.touch("rejected"); // A change of the PVC makes the retry due at once.
    fixture.createAndReport("degraded", SLOW);
    fixture.runNow();
    assertThat(patchedPvcs()).containsExactly("degraded", "rejected");
  }

  @ParameterizedTest
  @ValueSource(strings = {PATCHES, EVENTS})
  void retriesGetHalfOfTheConcurrentRequests(String path) {
    fixture.options.maxConcurrentRequests(4);
    fixture.restartAndStoreFirstHealth("data");
    fixture.respondTo(path, FakeApiServer.status(500));
    fixture.createAndReportMany(6, LOST);
    fixture.runNow();
    fixture.hang(path);
    fixture.clearSent();
    fixture.runSeconds(20);
    assertThat(fixture.sent(path)).hasSize(2);
  }

  @Test
  void aDegradedPvcIsNotStarvedByWorseFaults() {
    fixture.createAndReportMany(200, LOST);
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
  }

  @Test
  void aWaitingPriorityGetsATurnAfterTenOthers() {
    fixture.restartAndStoreFirstHealth("data");
    List.of("a", "b").forEach(name -> fixture.createAndReport(name, SLOW));
    fixture.createAndReportMany(25, LOST);
    fixture.runSeconds(60);
    assertThat(patchedPvcs().indexOf("a")).isEqualTo(10);
    assertThat(patchedPvcs().indexOf("b")).isEqualTo(10 + 1 + 10);
  }

  @Test
  void everyWaitingPriorityGetsItsTurn() {
    fixture.restartAndStoreFirstHealth("data");
    fixture.report("data", degraded("Slow:new"));
    fixture.createAndReport("degraded", SLOW);
    fixture.createAndReport("inaccessible", OFFLINE);
    fixture.createAndReportMany(25, LOST);
    fixture.runSeconds(60);
    assertThat(patchedPvcs().subList(10, 13))
        .as("after ten patches of DataLoss")
        .containsExactlyInAnyOrder("inaccessible", "degraded", "data");
  }

  @Test
  void aWriteOfHealthyLetsMoreThanTenOthersOvertake() {
    fixture.options.explicitHealth(true);
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReport("healthy", HEALTHY);
    fixture.createAndReportMany(12, LOST);
    fixture.runSeconds(60);
    assertThat(patchedPvcs()).hasSize(13).endsWith("healthy");
  }

  @Test
  void aWriteOfHealthyGetsATurnAfterAHundredOthers() {
    fixture.options.explicitHealth(true);
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReport("healthy", HEALTHY);
    fixture.createAndReportMany(105, LOST);

    fixture.runSeconds(60);

    assertThat(patchedPvcs().indexOf("healthy")).isEqualTo(100);
  }

  @Test
  void aPvcKeepsItsPositionInTheQueueWhenItChanges() {
    fixture.restartAndStoreFirstHealth("data");
    List.of("a", "b").forEach(name -> fixture.createAndReport(name, SLOW));
    fixture.touch("a");
    fixture.runSeconds(1);
    assertThat(patchedPvcs()).containsExactly("a", "b");
  }

  @Test
  void dataLossOvertakesDegraded() {
    fixture.createAndReportMany(500, SLOW);
    fixture.runSeconds(1);
    fixture.report("data", LOST);
    fixture.runSeconds(1);
    assertThat(fixture.stored("data").conditions()).isEqualTo(LOST.faults());
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 500})
  void backoffHasJitter(int code) {
    fixture.options.rateLimit(/* qps= */ Double.POSITIVE_INFINITY, /* burst= */ 1);
    fixture.restart();
    fixture.respondTo("/shop/", FakeApiServer.status(code));
    fixture.createAndReportMany(20, SLOW);
    fixture.runSeconds(2);
    for (String path : List.of(PATCHES, EVENTS)) {
      assertThat(fixture.sent(path).stream().map(ControllerFixture.Sent::time).distinct())
          .as("most of the 20 retries have a time of their own")
          .hasSizeGreaterThan(15);
    }
    assertThat(fixture.warnings()).as("one for patches, and one for Events").hasSize(2);
  }

  @Test
  void aClockThatIsSetBackDelaysNothing() {
    fixture.createAndReportMany(50, SLOW);
    fixture.runSeconds(1);
    fixture.setClock(fixture.now().minus(Duration.ofDays(1)));
    fixture.runSeconds(10);
    assertThat(fixture.controller().snapshot().writesTotal()).isEqualTo(50);
  }

  @Test
  void eventsMayBeSentTenTimesAsFastAsPatches() {
    fixture.options.rateLimit(/* qps= */ 0.5, /* burst= */ 2);
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReportMany(35, SLOW);
    fixture.runNow();
    assertThat(fixture.sent(PATCHES)).as("the burst").hasSize(2);
    assertThat(fixture.sent(EVENTS)).hasSize(10 * 2);
    fixture.runSeconds(2);
    assertThat(fixture.sent(PATCHES)).as("the burst, and one in two seconds").hasSize(3);
    assertThat(fixture.sent(EVENTS)).hasSize(10 * 3);
  }

  @Test
  void eventsThatFailSlowDownToTheRateOfPatches() {
    fixture.options.rateLimit(/* qps= */ 1, /* burst= */ 1);
    fixture.restartAndStoreFirstHealth("data");
    fixture.respondTo(EVENTS, FakeApiServer.status(500));
    fixture.createAndReportMany(15, SLOW);
    fixture.runSeconds(10);
    assertThat(fixture.sent(EVENTS)).as("the burst, and one per second").hasSize(1 + 10);
  }

  @Test
  void aRequestHoldsItsSlotForAtMostThirtySeconds() {
    fixture.options.maxConcurrentRequests(2);
    fixture.restartAndStoreFirstHealth("data");
    fixture.hang("/shop/");
    fixture.createAndReportMany(4, SLOW);
    fixture.runSeconds(29);
    assertThat(fixture.sent(PATCHES)).hasSize(2);
    assertThat(fixture.sent(EVENTS)).hasSize(2);
    fixture.runSeconds(1);
    assertThat(patchedPvcs()).containsExactly("many-0", "many-1", "many-2", "many-3");
    assertThat(fixture.warnings())
        .hasSize(2)
        .allMatch(line -> line.contains("timed out after 30 s"));
  }

  @Test
  void patchesAndEventsTakeTurns() {
    fixture.restartAndStoreFirstHealth("data");
    fixture.createAndReportMany(2, SLOW);
    fixture.runNow();
    assertThat(fixture.sent())
        .extracting(sent -> sent.request().method() + " " + sent.request().contentType())
        .containsExactly(
            "POST application/json",
            "PATCH application/merge-patch+json",
            "POST application/json",
            "PATCH application/merge-patch+json");
  }

  @Test
  void aFailureBacksOffFromWhenItIsRecordedAndASecondOutcomeIsIgnored() {
    fixture.restartAndStoreFirstHealth("data");
    fixture.hang(PATCHES);
    fixture.report("data", LOST);
    fixture.runSeconds(10);
    ControllerRequest request = fixture.sent(PATCHES).get(0).request();
    Instant failure = fixture.now().plusSeconds(5);
    fixture.controller().failed(request, new IOException("reset"), failure);
    fixture.controller().completed(request, fixture.api.handle(request), failure);
    assertThat(fixture.controller().next(failure)).isEmpty();
    assertThat(fixture.controller().nextWakeUp().orElseThrow())
        .as("a backoff of one second, plus up to 20 percent of jitter")
        .isBetween(failure.plusSeconds(1), failure.plusMillis(1200));
    assertThat(fixture.controller().snapshot().failingWrites()).isOne();
    assertThat(fixture.onlyWarning()).contains("no response", "reset");
  }
}

package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.ClaimControllerFixture.SETTLE_SECONDS;
import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.EVENTS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.EVENT_LISTS;
import static io.github.csihealth.reconcile.fixtures.FakeEvents.EVENTS_PER_PAGE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.QuotedJson;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How the PVC controller continues its Events after a restart. Some tests disable the feature gate,
 * so that the PVC stores no health and only the Events show it. A Warning is renewed after 1500
 * seconds. An Event is <em>forged</em> if the controller has not written it that way.
 */
class EventHistoryTest {
  private static final int RENEWAL_SECONDS = 25 * 60;

  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  private void storeNoHealth() {
    fixture.api.disableGate();
    fixture.options.annotations(false);
    fixture.restartWithoutRunning();
  }

  /** Changes the first Event of the PVC. The values fill each %s of the patch. */
  private void forgeEvent(String patch, Object... values) {
    fixture
        .api
        .events()
        .forge(fixture.api.eventsOf("data").get(0), QuotedJson.parse(patch, values));
  }

  @Test
  void aRecoveryDuringARestartIsAnnounced() {
    storeNoHealth();
    fixture.reportAndSettle("data", SLOW);
    fixture.restart();
    assertThat(fixture.controller().snapshot().unhealthyClaims())
        .as("an Event is no report")
        .isEmpty();
    assertThat(fixture.controller().unhealthyVolumes()).containsExactly("data");
    fixture.reportAndSettle("data", HEALTHY);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Recovered 1");
    assertThat(fixture.controller().unhealthyVolumes()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRestartRepeatsNoEventOrPatch(boolean mayList) {
    if (!mayList) {
      fixture.api.events().forbidListing();
    }
    fixture.reportAndSettle("data", SLOW);
    fixture.restart();
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.sent("/shop/")).as("one Event and one patch").hasSize(2);
    assertThat(fixture.warnings()).isEmpty();
  }

  @Test
  void eventsAndPollsWaitForTheFirstAttemptToListEarlierEvents() {
    fixture.hang(EVENT_LISTS);
    fixture.restart();
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.controller().isReadyToPoll()).isFalse();
    assertThat(fixture.api.events().all()).isEmpty();
    fixture.runSeconds(30 - SETTLE_SECONDS); // The list times out after 30 seconds.
    assertThat(fixture.controller().isReadyToPoll()).isTrue();
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void withoutTheEventHistoryNothingIsListed() {
    fixture.options.eventHistory(false);
    fixture.restart();
    assertThat(fixture.controller().isReadyToPoll()).isTrue();
    assertThat(fixture.sent()).isEmpty();
  }

  /**
   * The 200 is a failure too, because its body is no list. Without the list, the controller does
   * not know of the Warning, and announces no recovery.
   */
  @ParameterizedTest
  @CsvSource({
    // response to the first list, last Event
    "200, Recovered 1",
    "500, Recovered 1",
    "403, Abnormal 1"
  })
  void aFailedListOfEventsIsRetriedUnlessItIsRejected(int code, String lastEvent) {
    storeNoHealth();
    fixture.reportAndSettle("data", SLOW);
    fixture.respondTo(EVENT_LISTS, FakeApiServer.status(code));
    fixture.restart();
    fixture.healNetwork();
    fixture.reportAndSettle("data", HEALTHY);
    assertThat(fixture.events("data")).endsWith(lastEvent);
  }

  @Test
  void aListedEventReplacesOneOfTheSameStateThatCouldNotBeCreated() {
    storeNoHealth();
    fixture.reportAndSettle("data", SLOW);
    fixture.respondTo("/events", FakeApiServer.status(500));
    fixture.restart();
    fixture.reportAndSettle("data", SLOW);
    fixture.respondTo("/shop/events", FakeApiServer.status(500));
    fixture.runSeconds(60); // The list succeeds.

    fixture.healNetwork();
    fixture.runSeconds(120);

    assertThat(fixture.events("data")).containsExactly("Abnormal 2");
  }

  /** Six Warnings and five recoveries fill several pages. Only the last PVC stays unhealthy. */
  @Test
  void theLatestEventIsFoundOnAnyPageOfTheList() {
    storeNoHealth();
    fixture.createAndReportMany(6, SLOW);
    fixture.runSeconds(1);
    IntStream.range(0, 5).forEach(i -> fixture.report("many-" + i, HEALTHY));
    fixture.runSeconds(1);
    fixture.restart();
    assertThat(fixture.controller().unhealthyVolumes()).containsExactly("many-5");
  }

  @Test
  void otherEventsOfTheSourceAreIgnored() {
    storeNoHealth();
    fixture.reportAndSettle("data", SLOW);
    forgeEvent("{'reason': 'Resized'}");
    fixture.restart();
    assertThat(fixture.controller().unhealthyVolumes()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // isMissing, Event
    "true, NotFound 1",
    "false, UnknownCondition 1"
  })
  void aMissingOrUnknownVolumeIsNotAnnouncedAgainAfterARestart(boolean isMissing, String event) {
    for (int restarts = 0; restarts < 2; restarts++) {
      fixture.restart();
      if (isMissing) {
        fixture.controller().reportMissing(List.of("data"), fixture.now());
      } else {
        fixture.report("data", UNRECOGNIZED);
      }
      fixture.runSeconds(10);
    }
    assertThat(fixture.events("data")).containsExactly(event);
  }

  @Test
  void theEventsOfTheConfiguredSourceAreListedInAllNamespaces() {
    fixture.options.eventSource("monitor");
    fixture.restart();
    assertThat(fixture.sent())
        .extracting(sent -> sent.request().path())
        .containsExactly("/api/v1/events?limit=500&fieldSelector=source%3Dmonitor");
  }

  @Test
  void aListWhoseLaterPageFailsStartsAgain() {
    storeNoHealth();
    fixture.createAndReportMany(EVENTS_PER_PAGE + 1, SLOW);
    fixture.runSeconds(1);
    fixture.respondTo("continue=", FakeApiServer.status(500));
    fixture.restart();
    fixture.healNetwork();
    fixture.clearSent();
    fixture.runSeconds(10);
    assertThat(fixture.sent(EVENT_LISTS).get(0).request().path()).doesNotContain("continue=");
    assertThat(fixture.controller().unhealthyVolumes()).hasSize(EVENTS_PER_PAGE + 1);
  }

  @Test
  void theCountOfAnEventContinuesAfterARestart() {
    fixture.reportAndSettle("data", SLOW, HEALTHY, SLOW);
    fixture.restart();
    fixture.reportAndSettle("data", SLOW);
    fixture.runSeconds(RENEWAL_SECONDS);
    assertThat(fixture.events("data"))
        .as("two faults and a renewal")
        .containsExactly("Recovered 1", "Abnormal 3");
  }

  /** A time in the future counts as now, and an unreadable one makes the renewal due at once. */
  @ParameterizedTest
  @CsvSource({
    // lastTimestamp, secondsUntilRenewal
    "2036-01-01T00:00:00Z, 1500",
    "never, 0"
  })
  void aForgedTimeDoesNotPutOffTheRenewal(String lastTimestamp, int secondsUntilRenewal) {
    fixture.reportAndSettle("data", SLOW);
    forgeEvent("{'lastTimestamp': '%s'}", lastTimestamp);
    fixture.restart();
    fixture.report("data", SLOW);
    fixture.runSeconds(secondsUntilRenewal);
    assertThat(fixture.events("data")).containsExactly("Abnormal 2");
  }

  @Test
  void anEventInAnotherNamespaceDoesNotCountAsAnnounced() {
    fixture.reportAndSettle("data", SLOW);
    forgeEvent("{'metadata': {'namespace': 'tenant'}}");
    fixture.restart();
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Abnormal 1");
  }

  @Test
  void aForgedWarningIsNeitherStoredNorKeptByAnUnknownReport() {
    fixture.reportAndSettle("data", LOST);
    // Only the Warning remains, as if someone had forged it for a healthy PVC.
    fixture.api.stripHealth("data");
    fixture.restart();
    fixture.reportAndSettle("data", UNRECOGNIZED);
    assertThat(fixture.stored("data").conditions()).isEmpty();
    assertThat(fixture.controller().snapshot().unhealthyClaims()).isEmpty();
  }

  @Test
  void aForgedRecoveryClearsNothingAndIsFollowedByTheWarning() {
    fixture.reportAndSettle("data", LOST);
    forgeEvent("{'reason': 'VolumeHealthRecovered'}");
    fixture.restart();
    fixture.runSeconds(10);
    assertThat(fixture.stored("data").conditions()).isEqualTo(LOST.faults());
    assertThat(fixture.controller().unhealthyVolumes()).containsExactly("data");
    fixture.reportAndSettle("data", LOST);
    assertThat(fixture.events("data")).containsExactly("Recovered 1", "Abnormal 1");
  }

  /**
   * If Events cannot be listed, the Warning is emitted anew 600 seconds after the restart. The
   * restart is ten seconds after the first Warning.
   */
  @ParameterizedTest
  @CsvSource({
    // mayList, secondsAfterTheWarning, last Event
    "true, 1500, Abnormal 2",
    "false, 610, Abnormal 1"
  })
  void afterARestartAWarningIsRenewedOnTimeOrIfItIsNotListedAfterTenMinutes(
      boolean mayList, int secondsAfterTheWarning, String renewed) {
    if (!mayList) {
      fixture.api.events().forbidListing();
    }
    fixture.reportAndSettle("data", SLOW);
    fixture.restart();
    fixture.clearSent();
    fixture.report("data", SLOW);
    fixture.runSeconds(secondsAfterTheWarning - SETTLE_SECONDS - 1);
    assertThat(fixture.sent()).isEmpty();
    fixture.runSeconds(1);
    assertThat(fixture.sent()).hasSize(1);
    assertThat(fixture.events("data")).endsWith(renewed);
  }

  @Test
  void aWarningThatExpiredDuringARestartIsRecreated() {
    fixture.reportAndSettle("data", SLOW);
    fixture.api.events().deleteAll();
    fixture.restart();
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
  }

  /** With the option {@code after}, a new controller takes over the Warnings of the old one. */
  @Test
  void aSuccessorAnnouncesARecoveryEvenIfEventsCannotBeListed() {
    storeNoHealth();
    fixture.api.events().forbidListing();
    fixture.create("healthy");
    fixture.report("healthy", HEALTHY);
    fixture.reportAndSettle("data", SLOW);
    fixture.options.after(fixture.controller());
    fixture.restart();
    assertThat(fixture.controller().unhealthyVolumes()).containsExactly("data");
    fixture.reportAndSettle("data", HEALTHY);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  /** A successor repeats an inherited Warning, because another replica may have emitted Events. */
  @Test
  void aWarningIsHandedOnThroughASuccessorThatGotNoReportAndIsThenRepeated() {
    storeNoHealth();
    fixture.api.events().forbidListing();
    fixture.reportAndSettle("data", SLOW);
    for (int restarts = 0; restarts < 2; restarts++) {
      fixture.options.after(fixture.controller());
      fixture.restart();
    }
    assertThat(fixture.controller().unhealthyVolumes()).containsExactly("data");
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Abnormal 1");
  }

  @Test
  void aReportThatArrivesBeforeTheListOfEventsRepeatsNoWarning() {
    storeNoHealth();
    int pvcs = 2 * EVENTS_PER_PAGE + 1; // Their Events need three pages.
    fixture.createAndReportMany(pvcs, SLOW);
    fixture.runSeconds(1);
    fixture.restartWithoutRunning();
    IntStream.range(0, pvcs).forEach(i -> fixture.report("many-" + i, SLOW));
    fixture.runSeconds(10);
    assertThat(fixture.sent(EVENTS)).as("only those before the restart").hasSize(pvcs);
  }

  @Test
  void aWarningOfARecreatedPvcIsAnnouncedAlthoughItsPredecessorHadTheSame() {
    fixture.reportAndSettle("data", SLOW);
    // Replaces the PVC with one that has another UID.
    fixture.api.create("data");
    fixture.restart();
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void aStoredUnknownCountsAsAnnouncedIfEventsCannotBeListed() {
    fixture.options.explicitHealth(true);
    fixture.api.events().forbidListing();
    fixture.restart();
    fixture.reportAndSettle("data", UNRECOGNIZED);
    fixture.restart();
    fixture.reportAndSettle("data", UNRECOGNIZED);
    assertThat(fixture.events("data")).containsExactly("UnknownCondition 1");
  }
}

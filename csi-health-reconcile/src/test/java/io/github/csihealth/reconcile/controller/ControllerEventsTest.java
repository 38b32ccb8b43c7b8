package io.github.csihealth.reconcile.controller;

import static com.google.common.collect.Iterables.getOnlyElement;
import static io.github.csihealth.reconcile.fixtures.ClaimControllerFixture.SETTLE_SECONDS;
import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.EVENTS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.EVENT_UPDATES;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.QuotedJson;
import io.github.csihealth.reconcile.fixtures.Reachable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The Events that the PVC controller emits, retries and renews. A Warning is renewed every 25
 * minutes, or after five if its message has changed.
 *
 * <p>An Event is <em>waiting</em> from its report until the controller next runs. From bad to
 * worst, the faults are SLOW, OFFLINE and LOST.
 */
class ControllerEventsTest {
  private static final int NO_RESPONSE = 0;

  private static final int RENEWAL_SECONDS = 25 * 60;

  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  private void applyRequestsButLoseResponses() {
    fixture.respondWith(request -> {
      fixture.api.handle(request);
      return new ApiAnswer(NO_RESPONSE, Map.of(), "lost");
    });
  }

  @Test
  @Tag("exhaustive")
  void everyFailureGetsItsEventWhilePatchesHang() {
    fixture.reportAndSettle("data", SLOW);
    fixture.hang(PATCHES);
    fixture.createAndReportMany(2000, OFFLINE);
    assertThat(fixture.controller().snapshot().pendingEvents()).isEqualTo(2000);
    fixture.runSeconds(40);
    assertThat(fixture.api.events().all()).hasSize(1 + 2000);
    assertThat(fixture.sent(PATCHES))
        .as("the patch of data, ten that hang, and ten more once those time out after 30 seconds")
        .hasSize(1 + 2 * 10);
  }

  /** The 200 is a failure too, because its body is not the Event. */
  @ParameterizedTest
  @ValueSource(ints = {200, 403, 409, 429, 500})
  void anEventCountsOnlyOnceItIsAccepted(int code) {
    fixture.respondTo(EVENTS, FakeApiServer.status(code));
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.controller().snapshot().eventsTotal()).isZero();
    assertThat(fixture.onlyWarning()).contains("cannot emit an Event");
    fixture.healNetwork();
    fixture.runSeconds(20);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void aLostResponseDuplicatesNothing() {
    applyRequestsButLoseResponses();
    fixture.reportAndSettle("data", SLOW);
    fixture.healNetwork();
    fixture.runSeconds(60);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
    assertThat(fixture.controller().snapshot().pendingEvents()).isZero();

    fixture.runSeconds(RENEWAL_SECONDS - 120); // Until shortly before the renewal is due.
    assertThat(fixture.events("data")).as("no early renewal").containsExactly("Abnormal 1");
  }

  @Test
  void aMessageThatChangesAfterALostResponseIsStoredWithinFiveMinutes() {
    applyRequestsButLoseResponses();
    fixture.reportAndSettle("data", degraded("Slow:old"));
    fixture.report("data", degraded("Slow:new"));
    fixture.healNetwork();

    fixture.runSeconds(5 * 60);

    assertThat(messageOfOnlyEvent()).endsWith("new");
  }

  @Test
  void aMessageThatReturnsReplacesOneWhoseResponseWasLost() {
    fixture.respondTo(EVENTS, FakeApiServer.status(500));
    fixture.reportAndSettle("data", degraded("Slow:first"));
    applyRequestsButLoseResponses();
    fixture.report("data", degraded("Slow:second"));
    fixture.runSeconds(30);
    assertThat(messageOfOnlyEvent()).endsWith("second");
    fixture.report("data", degraded("Slow:first"));
    fixture.healNetwork();

    fixture.runSeconds(5 * 60);

    assertThat(messageOfOnlyEvent()).endsWith("first");
  }

  @Test
  void aRetryThatStoresTheNewMessageIsNotRenewedEarly() {
    fixture.respondTo(EVENTS, FakeApiServer.status(500));
    fixture.reportAndSettle("data", degraded("Slow:old"));
    fixture.report("data", degraded("Slow:new"));
    fixture.healNetwork();

    fixture.runSeconds(RENEWAL_SECONDS - 60);

    assertThat(messageOfOnlyEvent()).endsWith("new");
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
  }

  private String messageOfOnlyEvent() {
    return getOnlyElement(fixture.api.events().all()).path("message").asText();
  }

  @Test
  void repetitionsAreCountedAndAnExpiredEventIsRecreated() {
    fixture.reportAndSettle("data", SLOW, HEALTHY, degraded("Slow:again"), HEALTHY);
    assertThat(fixture.events("data")).containsExactly("Abnormal 2", "Recovered 2");
    fixture.api.events().deleteAll();
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void aWarningIsRenewedBeforeItExpires() {
    fixture.reportAndSettle("data", SLOW);
    fixture.runSeconds(3600); // Two renewals.
    assertThat(fixture.events("data")).containsExactly("Abnormal 3");
    fixture.reportAndSettle("data", HEALTHY);
    assertThat(fixture.controller().nextWakeUp()).isEmpty();
  }

  @Test
  void pollsAndFailedChecksDoNotMoveTheRenewals() {
    for (int minute = 0; minute < 50; minute++) {
      fixture.report("data", SLOW);
      fixture.runSeconds(30);
      fixture.controller().reportFailure("data", fixture.now());
      fixture.runSeconds(30);
    }
    assertThat(fixture.sent(EVENTS))
        .extracting(sent -> Duration.between(T0, sent.time()).toSeconds())
        .containsExactly(0L, (long) RENEWAL_SECONDS, 2L * RENEWAL_SECONDS);
  }

  @Test
  void aRenewalThatFailsIsRetriedWithBackoff() {
    fixture.reportAndSettle("data", SLOW);
    fixture.respondTo(EVENTS, FakeApiServer.status(500));
    fixture.runSeconds(RENEWAL_SECONDS);
    fixture.healNetwork();
    fixture.runSeconds(10);
    // The Event, four failed renewals after 0, 1, 3 and 7 seconds, and the last one.
    assertThat(fixture.sent(EVENTS)).hasSize(1 + 4 + 1);
    assertThat(fixture.events("data")).containsExactly("Abnormal 2");
  }

  @Test
  void aWarningIsStillRenewedAfterItsPvWasMissing() {
    fixture.reportAndSettle("data", SLOW);
    fixture.controller().forgetVolume("data");
    fixture.controller().observe(fixture.api.volume("data"));
    fixture.reportAndSettle("data", SLOW);
    fixture.runSeconds(RENEWAL_SECONDS);
    assertThat(fixture.events("data")).containsExactly("Abnormal 2");
  }

  @ParameterizedTest
  @CsvSource({
    // isMissing, reason of the Event
    "true, NotFound",
    "false, UnknownCondition"
  })
  void theWarningOfAMissingOrUnknownVolumeIsRenewedAfter25Minutes(
      boolean isMissing, String reason) {
    if (isMissing) {
      fixture.controller().reportMissing(List.of("data"), fixture.now());
    } else {
      fixture.report("data", UNRECOGNIZED);
    }

    fixture.runSeconds(RENEWAL_SECONDS - 1);
    assertThat(fixture.events("data")).containsExactly(reason + " 1");

    fixture.runSeconds(1);
    assertThat(fixture.events("data")).containsExactly(reason + " 2");
  }

  @Test
  void aFaultThatEndsBeforeItsEventIsSentStillGetsThatEvent() {
    fixture.report("data", LOST);
    fixture.reportAndSettle("data", HEALTHY);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  @Test
  void unknownHealthIsCountedOnce() {
    fixture.reportAndSettle("data", UNRECOGNIZED);
    fixture.reportFailedPoll();
    fixture.reportAndSettle("data", VolumeHealthReport.UNKNOWN);
    assertThat(fixture.controller().snapshot().unknownReportsTotal()).isOne();
    assertThat(fixture.events("data")).containsExactly("UnknownCondition 1");
    assertThat(fixture.warnings().toString())
        .contains("has only unrecognized statuses")
        .doesNotContain("not written");
  }

  /**
   * An Event's name starts with the first 200 characters of the PVC's name. Here the 200th is a
   * hyphen, which is removed because it must not precede the dot. A message has at most 1024
   * characters.
   */
  @Test
  void longNamesAndMessagesStayValid() {
    String name = "a".repeat(199) + "-" + "b".repeat(53);
    fixture.create(name);
    String message = ":" + "😀".repeat(256);
    fixture.report(name, degraded("A" + message, "Bc" + message));
    fixture.runSeconds(1);
    JsonNode event = fixture.api.eventsOf(name).get(0);
    assertThat(event.at("/metadata/name").asText()).matches("a{199}\\.[0-9a-f]+");
    assertThat(event.path("message").asText()).hasSizeLessThanOrEqualTo(1024).endsWith("😀...");
  }

  @Test
  void aWarningThatMayHaveArrivedIsFollowedByItsRecovery() {
    applyRequestsButLoseResponses();
    fixture.reportAndSettle("data", SLOW);
    fixture.respondTo(EVENTS, FakeApiServer.status(403));
    fixture.reportAndSettle("data", HEALTHY);
    fixture.healNetwork();
    fixture.runSeconds(60);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  @Test
  void anEventNamesItsPvcAndSourceAndOnlyARecoveryIsNormal() {
    fixture.options.eventSource("example.com/monitor");
    fixture.restart();
    fixture.reportAndSettle("data", SLOW, HEALTHY);
    List<JsonNode> events = fixture.api.eventsOf("data");
    assertThat(events)
        .extracting(event -> event.path("type").asText())
        .containsExactly("Warning", "Normal");
    assertThat(events.get(0).at("/source/component").asText()).isEqualTo("example.com/monitor");
    assertThat(events.get(0).path("metadata").has("annotations")).isFalse();
    assertThat(events.get(0).path("involvedObject"))
        .isEqualTo(
            QuotedJson.parse(
                "{'apiVersion': 'v1', 'kind': 'PersistentVolumeClaim', 'namespace': 'shop', 'name': 'data', 'uid': '%s'}",
                fixture.api.claim("data").uid()));
  }

  @Test
  void eventTimestampsFollowAClockThatIsSetBack() {
    fixture.runSeconds(60);
    fixture.setClock(T0.minusSeconds(3600));
    fixture.runNow();
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.api.eventsOf("data").get(0).path("lastTimestamp").asText())
        .isEqualTo(T0.minusSeconds(3600).toString());
  }

  @Test
  void aMessageThatReadsLikeAConditionIsAnnotatedWithTheRealOnes() {
    // This is one condition, with the reason A and a message that contains ", Degraded/B".
    fixture.reportAndSettle("data", degraded("A:first, Degraded/B: second"));
    assertThat(fixture.api.eventsOf("data").get(0).at("/metadata/annotations"))
        .isEqualTo(QuotedJson.parse("{'csihealth.github.io/conditions': 'Degraded/A'}"));
  }

  @Test
  void severalConditionsNeedNoAnnotation() {
    fixture.reportAndSettle("data", degraded("A:first", "B:second"));
    assertThat(fixture.api.eventsOf("data").get(0).path("metadata").has("annotations")).isFalse();
  }

  @Test
  void aWarningWithANewMessageIsRenewedAfterFiveMinutes() {
    fixture.reportAndSettle("data", degraded("Slow:1"), degraded("Slow:2"));
    fixture.runSeconds(299 - 2 * SETTLE_SECONDS); // Until 299 seconds after the first Event.
    assertThat(fixture.eventMessages("data"))
        .containsExactly("The driver reports Degraded/Slow: 1");
    fixture.runSeconds(1);
    assertThat(fixture.eventMessages("data"))
        .containsExactly("The driver reports Degraded/Slow: 2");
  }

  @Test
  void ofSeveralWaitingTransitionsTheWorstAndTheLatestAreSent() {
    List.of(SLOW, LOST, OFFLINE, HEALTHY).forEach(report -> fixture.report("data", report));
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.eventMessages("data"))
        .containsExactly("The driver reports DataLoss/Lost", "The driver reports Degraded/Slow");
  }

  @Test
  void anotherReasonWithTheSameStatusIsAnnouncedAtOnce() {
    fixture.reportAndSettle("data", degraded("A"), degraded("A", "B"), degraded("A", "C"));
    assertThat(fixture.eventMessages("data"))
        .containsExactly(
            "The driver reports Degraded/A",
            "The driver reports Degraded/A, Degraded/B",
            "The driver reports Degraded/A, Degraded/C");
  }

  @Test
  void aReportThatIsUnknownInPartAnnouncesItsFault() {
    fixture.reportAndSettle("data", LOST.plus(UNRECOGNIZED));
    assertThat(fixture.eventMessages("data")).containsExactly("The driver reports DataLoss/Lost");
  }

  @Test
  void aWaitingDegradedEventIsWorseThanAWaitingRecovery() {
    fixture.reportAndSettle("data", LOST);
    List.of(HEALTHY, SLOW).forEach(report -> fixture.report("data", report));
    fixture.reportAndSettle("data", HEALTHY);
    assertThat(fixture.eventMessages("data"))
        .endsWith("The driver reports Degraded/Slow", "The driver reports no condition");
  }

  @Test
  void aWaitingTransitionThatReturnsOrGetsWorseIsSentOnce() {
    List.of(SLOW, OFFLINE, HEALTHY).forEach(report -> fixture.report("data", report));
    fixture.reportAndSettle("data", OFFLINE);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
    fixture.report("data", SLOW);
    fixture.reportAndSettle("data", LOST);
    assertThat(fixture.eventMessages("data")).hasSize(2).last().asString().contains("Lost");
  }

  @Test
  void aBriefRecoveryBetweenTwoWarningsIsAnnounced() {
    fixture.reportAndSettle("data", SLOW);
    fixture.report("data", HEALTHY);
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.events("data")).containsExactly("Recovered 1", "Abnormal 2");
  }

  @Test
  void theWorstEventGoesFirstEvenIfItsFaultHasEnded() {
    fixture.createAndReportMany(2, OFFLINE);
    fixture.report("data", LOST);
    fixture.reportAndSettle("data", HEALTHY);
    assertThat(fixture.sent(EVENTS).get(0).request().body()).contains("Lost");
  }

  @Test
  void anEventThatAPolicyRejectsDoesNotBlockTheNext() {
    fixture.respondIf(
        request -> request.path().contains(EVENTS) && request.body().contains("Lost"),
        FakeApiServer.status(403));
    fixture.report("data", LOST);
    fixture.reportAndSettle("data", SLOW);
    assertThat(fixture.eventMessages("data")).containsExactly("The driver reports Degraded/Slow");
  }

  @Test
  void anUnknownReportNamesTheLastKnownConditions() {
    fixture.reportAndSettle("data", UNRECOGNIZED, SLOW, UNRECOGNIZED);
    assertThat(fixture.eventMessages("data").get(0)).doesNotContain("Last known");
    assertThat(fixture.eventMessages("data").get(2)).endsWith("Last known: Degraded/Slow");
  }

  private static VolumeHealthReport failedCheck(String message) {
    return VolumeHealthReport.of(
        new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "ApiDown", message));
  }

  @Test
  void theEventOfAFailedCheckHasItsReasonAndMessage() {
    fixture.reportAndSettle("data", failedCheck("no route"));
    assertThat(fixture.eventMessages("data"))
        .containsExactly("The driver could not check the volume (Unknown/ApiDown: no route)");
  }

  @Test
  void theEventOfAnUnrecognizedStatusNamesIt() {
    var migrating = new VolumeHealthCondition(VolumeHealthStatusType.UNKNOWN, "Migrating", "", "4");
    fixture.reportAndSettle("data", VolumeHealthReport.of(migrating));
    assertThat(fixture.eventMessages("data"))
        .containsExactly("The driver reports a status that is not known (4/Migrating)");
  }

  @Test
  void aFailedCheckWhoseMessageKeepsChangingUpdatesOneEventEveryFiveMinutes() {
    for (int second = 0; second <= 300; second += 10) {
      fixture.reportAndSettle("data", failedCheck("down for " + second));
    }
    assertThat(fixture.events("data")).containsExactly("UnknownCondition 2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aVolumeWhoseCheckAloneHasFailedDoesNotRecover(boolean restarts) {
    fixture.reportAndSettle("data", HEALTHY, failedCheck("no route"));
    if (restarts) {
      fixture.restart();
    }
    fixture.reportAndSettle("data", HEALTHY);
    fixture.restart();
    fixture.reportAndSettle("data", HEALTHY);

    assertThat(fixture.events("data")).containsExactly("UnknownCondition 1", "Known 1");
    assertThat(fixture.api.eventsOf("data").getLast().path("type").asText()).isEqualTo("Normal");
  }

  @Test
  void recoveriesAndEndsOfUnknownHealthAreCountedApart() {
    for (int round = 0; round < 2; round++) {
      fixture.reportAndSettle("data", SLOW, HEALTHY, failedCheck("no route"), HEALTHY);
    }
    assertThat(fixture.events("data"))
        .containsExactly("Abnormal 2", "Recovered 2", "UnknownCondition 2", "Known 2");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFaultThatEndsDuringAFailedCheckRecovers(boolean restarts) {
    fixture.reportAndSettle("data", SLOW, failedCheck("no route"));
    if (restarts) {
      fixture.api.stripHealth("data"); // Now only the Event names the fault.
      fixture.restart();
    }
    fixture.reportAndSettle("data", HEALTHY);
    assertThat(fixture.events("data")).endsWith("Recovered 1");
  }

  @Test
  void aRecoveryIsNotLostInAFailedCheckThatFollowsAtOnce() {
    fixture.reportAndSettle("data", SLOW);
    List.of(HEALTHY, failedCheck("no route")).forEach(report -> fixture.report("data", report));
    fixture.reportAndSettle("data", HEALTHY);
    assertThat(fixture.events("data")).endsWith("Recovered 1");
  }

  @Test
  void aRecoveryThatIsRepeatedAfterLostResponsesKeepsItsReason() {
    fixture.reportAndSettle("data", SLOW);
    applyRequestsButLoseResponses();
    fixture.reportAndSettle("data", HEALTHY, SLOW, HEALTHY);
    fixture.healNetwork();
    fixture.runSeconds(600);
    assertThat(fixture.events("data")).endsWith("Recovered 2");
  }

  @Test
  void aPvcThatLosesItsPvGetsNoEvent() {
    fixture.report("data", SLOW);
    fixture.controller().forgetVolume("data");
    assertThat(fixture.controller().snapshot().pendingEvents()).isZero();
    fixture.runSeconds(60);
    assertThat(fixture.api.events().all()).isEmpty();
  }

  @Test
  void aDeselectedPvcGetsNoPendingRequestAndNoRenewal() {
    fixture.reportAndSettle("data", SLOW);
    fixture.clearSent();
    fixture.report("data", LOST);
    fixture.controller().forgetClaim(fixture.api.claim("data").uid());
    fixture.runSeconds(2 * RENEWAL_SECONDS);
    assertThat(fixture.sent()).isEmpty();
  }

  @Test
  void aWorseFaultThatEndedReplacesAMissedRecovery() {
    fixture.reportAndSettle("data", SLOW);
    List.of(HEALTHY, LOST).forEach(report -> fixture.report("data", report));
    fixture.reportAndSettle("data", OFFLINE);
    assertThat(fixture.eventMessages("data"))
        .endsWith("The driver reports DataLoss/Lost", "The driver reports Inaccessible/Offline");
  }

  @Test
  void aWaitingFaultIsAnnouncedBeforeAnotherThatIsNoWorse() {
    fixture.report("data", degraded("First"));
    fixture.reportAndSettle("data", degraded("Second"));
    assertThat(fixture.eventMessages("data"))
        .containsExactly("The driver reports Degraded/First", "The driver reports Degraded/Second");
  }

  @Test
  void aNewMessageOfAWaitingWarningNeedsNoSecondEvent() {
    fixture.report("data", degraded("Slow:1"));
    fixture.reportAndSettle("data", degraded("Slow:2"));
    assertThat(fixture.eventMessages("data"))
        .containsExactly("The driver reports Degraded/Slow: 2");
  }

  @ParameterizedTest
  @CsvSource({
    // response to the Event Lost, the Event that is then sent first
    "403, Slow",
    "500, Lost"
  })
  void onlyTheRetryOfARejectedEventYieldsToOthers(int code, String first) {
    fixture.respondTo(EVENTS, FakeApiServer.status(code));
    fixture.report("data", LOST);
    fixture.runNow();
    fixture.healNetwork();
    fixture.clearSent();
    fixture.skipSeconds(2); // The retry of Lost is due.
    fixture.createAndReportMany(1, SLOW);
    fixture.runNow();
    assertThat(fixture.sent(EVENTS).get(0).request().body()).contains(first);
  }

  @Test
  void anAcceptedEventResetsTheBackoff() {
    fixture.respondTo(EVENTS, FakeApiServer.status(500));
    fixture.reportAndSettle("data", SLOW);
    fixture.healNetwork();
    fixture.runSeconds(20);
    fixture.respondTo(EVENTS, FakeApiServer.status(500));
    fixture.report("data", LOST);
    fixture.runNow();
    fixture.healNetwork();
    fixture.runSeconds(2); // Enough only for the shortest backoff, which is one second.
    assertThat(fixture.eventMessages("data")).hasSize(2);
  }

  @Test
  void aRepetitionThatFailsIsRetriedInsteadOfRecreated() {
    fixture.reportAndSettle("data", SLOW, HEALTHY);
    fixture.respondTo(EVENT_UPDATES, FakeApiServer.status(500));
    fixture.reportAndSettle("data", SLOW);
    fixture.healNetwork();
    fixture.runSeconds(20);
    assertThat(fixture.events("data")).containsExactly("Recovered 1", "Abnormal 2");
  }

  @Test
  void anExpiredEventDoesNotEndTheCountOfAnother() {
    fixture.reportAndSettle("data", SLOW, HEALTHY);
    fixture.api.events().delete(fixture.api.eventsOf("data").get(0));
    fixture.reportAndSettle("data", SLOW, HEALTHY);
    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Recovered 2");
  }

  @Test
  void everChangingReasonsDoNotFillTheMemory() {
    IntStream.range(0, 8).forEach(i -> fixture.reportAndSettle("data", degraded("Reason" + i)));
    // Only the last four Events are remembered.
    assertThat(Reachable.strings(fixture.controller())).doesNotContain("Degraded/Reason0");
  }
}

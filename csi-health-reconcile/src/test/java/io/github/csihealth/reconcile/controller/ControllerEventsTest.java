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

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.Reachable;
import io.github.csihealth.reconcile.fixtures.Shop;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ControllerEventsTest {
  private final ControllerRig rig = new ControllerRig("data");

  private void announce(VolumeHealthReport report) {
    rig.report("data", report);
    rig.run(10);
  }

  @Test
  @Tag("exhaustive")
  void everyFailureGetsItsEventWhilePatchesHang() {
    announce(SLOW);
    rig.fail(PATCHES, null);
    rig.reportMany(2000, OFFLINE);
    assertThat(rig.controller.snapshot().pendingEvents()).isEqualTo(2000);
    rig.run(40);
    assertThat(rig.api.events).hasSize(2001);
    assertThat(rig.sent(PATCHES)).as("ten at a time").hasSize(21);
  }

  @ParameterizedTest
  @ValueSource(ints = {200, 403, 409, 429, 500})
  void anEventCountsOnlyOnceItIsAccepted(int code) {
    rig.fail(EVENTS, SimulatedApi.status(code));
    announce(SLOW);
    assertThat(rig.controller.snapshot().eventsTotal()).isZero();
    assertThat(rig.warnings).singleElement().asString().contains("cannot emit an Event");
    rig.heal();
    rig.run(20);
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void aLostResponseDuplicatesNothing() {
    rig.network = request -> new ApiAnswer(0, Map.of(), "lost " + rig.api.handle(request).status());
    announce(SLOW);
    rig.heal();
    rig.run(60);
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
    assertThat(rig.controller.snapshot().pendingEvents()).isZero();
  }

  @Test
  void repetitionsAreCountedAndAnExpiredEventIsRecreated() {
    List.of(SLOW, HEALTHY, degraded("Slow:again"), HEALTHY).forEach(this::announce);
    assertThat(rig.events("data")).containsExactly("Abnormal 2", "Recovered 2");
    rig.api.events.clear();
    announce(SLOW);
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void aWarningIsRenewedBeforeItExpires() {
    announce(SLOW);
    rig.run(3600);
    assertThat(rig.events("data")).containsExactly("Abnormal 3");
    announce(HEALTHY);
    assertThat(rig.controller.nextWakeUp()).isEmpty();
  }

  @Test
  void pollsAndFailedChecksDoNotMoveTheRenewals() {
    for (int minute = 0; minute < 50; minute++) {
      rig.report("data", SLOW);
      rig.run(30);
      rig.controller.reportFailure("data", rig.now);
      rig.run(30);
    }
    assertThat(rig.sent(EVENTS))
        .extracting(sent -> Duration.between(T0, sent.time()).toSeconds())
        .containsExactly(0L, 1500L, 3000L);
  }

  @Test
  void aRenewalThatFailsIsRetriedWithBackoff() {
    announce(SLOW);
    rig.fail(EVENTS, SimulatedApi.status(500));
    rig.run(1500);
    rig.heal();
    rig.run(10);
    assertThat(rig.sent(EVENTS)).hasSize(6);
    assertThat(rig.events("data")).containsExactly("Abnormal 2");
  }

  @Test
  void aWarningIsStillRenewedAfterItsPvWasMissing() {
    announce(SLOW);
    rig.controller.forgetVolume("data");
    rig.controller.observe(rig.api.volume("data"));
    announce(SLOW);
    rig.run(1500);
    assertThat(rig.events("data")).containsExactly("Abnormal 2");
  }

  @ParameterizedTest
  @CsvSource({"true, NotFound", "false, UnknownCondition"})
  void theWarningOfAMissingOrUnknownVolumeIsRenewedAfter25Minutes(
      boolean isMissing, String reason) {
    if (isMissing) {
      rig.controller.reportMissing(List.of("data"), rig.now);
    } else {
      rig.report("data", UNRECOGNIZED);
    }

    rig.run(1499);
    assertThat(rig.events("data")).containsExactly(reason + " 1");

    rig.run(1);
    assertThat(rig.events("data")).containsExactly(reason + " 2");
  }

  @Test
  void aFaultThatEndsBeforeItsEventIsSentStillGetsThatEvent() {
    rig.report("data", LOST);
    announce(HEALTHY);
    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  @Test
  void aRecoveryDuringARestartIsAnnounced() {
    rig.api.gateEnabled = false;
    announce(SLOW);
    rig.restart();
    assertThat(rig.controller.snapshot().unhealthyClaims()).as("an Event is no report").isEmpty();
    assertThat(rig.controller.unhealthyVolumes()).containsExactly("data");
    announce(HEALTHY);
    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Recovered 1");
    assertThat(rig.controller.unhealthyVolumes()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aRestartRepeatsNoEventOrPatch(boolean mayList) {
    rig.api.mayListEvents = mayList;
    announce(SLOW);
    rig.restart();
    announce(SLOW);
    assertThat(rig.sent("/shop/")).hasSize(2);
    assertThat(rig.warnings).isEmpty();
  }

  @Test
  void unknownHealthIsCountedOnce() {
    announce(UNRECOGNIZED);
    rig.controller.report(Map.of(), rig.now);
    announce(VolumeHealthReport.UNKNOWN);
    assertThat(rig.controller.snapshot().unknownReportsTotal()).isOne();
    assertThat(rig.events("data")).containsExactly("UnknownCondition 1");
    assertThat(rig.warnings.toString())
        .contains("has only unrecognized statuses")
        .doesNotContain("not written");
  }

  @Test
  void longNamesAndMessagesStayValid() {
    String name = "a".repeat(199) + "-" + "b".repeat(53);
    rig.create(name);
    String message = ":" + "😀".repeat(256);
    rig.report(name, degraded("A" + message, "Bc" + message));
    rig.run(1);
    JsonNode event = rig.api.eventsOf(name).get(0);
    assertThat(event.at("/metadata/name").asText()).matches("a{199}\\.[0-9a-f]+");
    assertThat(event.path("message").asText()).hasSizeLessThanOrEqualTo(1024).endsWith("😀...");
  }

  @Test
  void aWarningThatMayHaveArrivedIsFollowedByItsRecovery() {
    rig.network = request -> new ApiAnswer(0, Map.of(), "lost " + rig.api.handle(request).status());
    announce(SLOW);
    rig.fail(EVENTS, SimulatedApi.status(403));
    announce(HEALTHY);
    rig.heal();
    rig.run(60);
    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  private List<String> messages() {
    return rig.api.eventsOf("data").stream().map(event -> event.path("message").asText()).toList();
  }

  @Test
  void anEventNamesItsPvcAndSourceAndOnlyARecoveryIsNormal() {
    rig.options.eventSource("example.com/monitor");
    rig.restart();
    List.of(SLOW, HEALTHY).forEach(this::announce);
    List<ObjectNode> events = rig.api.eventsOf("data");
    assertThat(events)
        .extracting(event -> event.path("type").asText())
        .containsExactly("Warning", "Normal");
    assertThat(events.get(0).at("/source/component").asText()).isEqualTo("example.com/monitor");
    assertThat(events.get(0).path("metadata").has("annotations")).isFalse();
    assertThat(events.get(0).path("involvedObject"))
        .isEqualTo(
            Shop.json(
                "{'apiVersion': 'v1', 'kind': 'PersistentVolumeClaim', 'namespace': 'shop', 'name': 'data', 'uid': '%s'}",
                rig.api.claim("data").uid()));
  }

  @Test
  void aMessageThatReadsLikeAConditionIsAnnotatedWithTheRealOnes() {
    announce(degraded("A:first, Degraded/B: second"));
    assertThat(rig.api.eventsOf("data").get(0).at("/metadata/annotations"))
        .isEqualTo(Shop.json("{'csihealth.github.io/conditions': 'Degraded/A'}"));
  }

  @Test
  void severalConditionsNeedNoAnnotation() {
    announce(degraded("A:first", "B:second"));
    assertThat(rig.api.eventsOf("data").get(0).path("metadata").has("annotations")).isFalse();
  }

  @Test
  void aWarningWithANewMessageIsRenewedAfterFiveMinutes() {
    List.of(degraded("Slow:1"), degraded("Slow:2")).forEach(this::announce);
    rig.run(279);
    assertThat(messages()).containsExactly("The driver reports Degraded/Slow: 1");
    rig.run(1);
    assertThat(messages()).containsExactly("The driver reports Degraded/Slow: 2");
  }

  @Test
  void ofSeveralWaitingTransitionsTheWorstAndTheLatestAreSent() {
    List.of(SLOW, LOST, OFFLINE, HEALTHY).forEach(report -> rig.report("data", report));
    announce(SLOW);
    assertThat(messages())
        .containsExactly("The driver reports DataLoss/Lost", "The driver reports Degraded/Slow");
  }

  @Test
  void anotherReasonWithTheSameStatusIsAnnouncedAtOnce() {
    List.of(degraded("A"), degraded("A", "B"), degraded("A", "C")).forEach(this::announce);
    assertThat(messages())
        .containsExactly(
            "The driver reports Degraded/A",
            "The driver reports Degraded/A, Degraded/B",
            "The driver reports Degraded/A, Degraded/C");
  }

  @Test
  void aReportThatIsUnknownInPartAnnouncesItsFault() {
    announce(LOST.plus(UNRECOGNIZED));
    assertThat(messages()).containsExactly("The driver reports DataLoss/Lost");
  }

  @Test
  void aWaitingDegradedEventIsWorseThanAWaitingRecovery() {
    announce(LOST);
    List.of(HEALTHY, SLOW).forEach(report -> rig.report("data", report));
    announce(HEALTHY);
    assertThat(messages())
        .endsWith("The driver reports Degraded/Slow", "The driver reports no condition");
  }

  @Test
  void aWaitingTransitionThatReturnsOrGetsWorseIsSentOnce() {
    List.of(SLOW, OFFLINE, HEALTHY).forEach(report -> rig.report("data", report));
    announce(OFFLINE);
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
    rig.report("data", SLOW);
    announce(LOST);
    assertThat(messages()).hasSize(2).last().asString().contains("Lost");
  }

  @Test
  void aBriefRecoveryBetweenTwoWarningsIsAnnounced() {
    announce(SLOW);
    rig.report("data", HEALTHY);
    announce(SLOW);
    assertThat(rig.events("data")).containsExactly("Recovered 1", "Abnormal 2");
  }

  @Test
  void theWorstEventGoesFirstEvenIfItsFaultHasEnded() {
    rig.reportMany(2, OFFLINE);
    rig.report("data", LOST);
    announce(HEALTHY);
    assertThat(rig.sent(EVENTS).get(0).request().body()).contains("Lost");
  }

  @Test
  void anEventThatAPolicyRejectsDoesNotBlockTheNext() {
    rig.network =
        request ->
            request.path().contains(EVENTS) && request.body().contains("Lost")
                ? SimulatedApi.status(403)
                : rig.api.handle(request);
    rig.report("data", LOST);
    announce(SLOW);
    assertThat(messages()).containsExactly("The driver reports Degraded/Slow");
  }

  @Test
  void anUnknownReportNamesTheLastKnownConditions() {
    List.of(UNRECOGNIZED, SLOW, UNRECOGNIZED).forEach(this::announce);
    assertThat(messages().get(0)).doesNotContain("Last known");
    assertThat(messages().get(2)).endsWith("Last known: Degraded/Slow");
  }

  @Test
  void aPvcThatLosesItsPvGetsNoEvent() {
    rig.report("data", SLOW);
    rig.controller.forgetVolume("data");
    assertThat(rig.controller.snapshot().pendingEvents()).isZero();
    rig.run(60);
    assertThat(rig.api.events).isEmpty();
  }

  @Test
  void eventsAndPollsWaitForTheFirstAttemptToListEarlierEvents() {
    rig.fail("/events?", null);
    rig.restart();
    announce(SLOW);
    assertThat(rig.controller.isReadyToPoll()).isFalse();
    assertThat(rig.api.events).isEmpty();
    rig.run(20);
    assertThat(rig.controller.isReadyToPoll()).isTrue();
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void withoutTheEventHistoryNothingIsListed() {
    rig.options.eventHistory(false);
    rig.restart();
    assertThat(rig.controller.isReadyToPoll()).isTrue();
    assertThat(rig.sent).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"200, Recovered 1", "500, Recovered 1", "403, Abnormal 1"})
  void aFailedListOfEventsIsRetriedUnlessItIsRejected(int code, String lastEvent) {
    rig.api.gateEnabled = false;
    announce(SLOW);
    rig.fail("/events?", SimulatedApi.status(code));
    rig.restart();
    rig.heal();
    announce(HEALTHY);
    assertThat(rig.events("data")).endsWith(lastEvent);
  }

  @Test
  void theLatestEventIsFoundOnAnyPageOfTheList() {
    rig.api.gateEnabled = false;
    rig.reportMany(6, SLOW);
    rig.run(1);
    IntStream.range(0, 5).forEach(i -> rig.report("many-" + i, HEALTHY));
    rig.run(1);
    rig.restart();
    assertThat(rig.controller.unhealthyVolumes()).containsExactly("many-5");
  }

  @Test
  void otherEventsOfTheSourceAreIgnored() {
    rig.api.gateEnabled = false;
    announce(SLOW);
    rig.api.eventsOf("data").get(0).put("reason", "Resized");
    rig.restart();
    assertThat(rig.controller.unhealthyVolumes()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"true, NotFound 1", "false, UnknownCondition 1"})
  void aMissingOrUnknownVolumeIsNotAnnouncedAgainAfterARestart(boolean isMissing, String event) {
    for (int i = 0; i < 2; i++) {
      rig.restart();
      if (isMissing) {
        rig.controller.reportMissing(List.of("data"), rig.now);
      } else {
        rig.report("data", UNRECOGNIZED);
      }
      rig.run(10);
    }
    assertThat(rig.events("data")).containsExactly(event);
  }

  @Test
  void theEventsOfTheConfiguredSourceAreListedInAllNamespaces() {
    rig.options.eventSource("monitor");
    rig.restart();
    assertThat(rig.sent)
        .extracting(sent -> sent.request().path())
        .containsExactly("/api/v1/events?limit=500&fieldSelector=source%3Dmonitor");
  }

  @Test
  void aListWhoseTokenHasExpiredStartsAgain() {
    rig.api.gateEnabled = false;
    rig.reportMany(4, SLOW);
    rig.run(1);
    rig.fail("continue=", SimulatedApi.status(500));
    rig.restart();
    rig.heal();
    rig.sent.clear();
    rig.run(10);
    assertThat(rig.sent("/events?").get(0).request().path()).doesNotContain("continue=");
    assertThat(rig.controller.unhealthyVolumes()).hasSize(4);
  }

  @Test
  void theCountOfAnEventContinuesAfterARestart() {
    List.of(SLOW, HEALTHY, SLOW).forEach(this::announce);
    rig.restart();
    announce(SLOW);
    rig.run(1500);
    assertThat(rig.events("data")).containsExactly("Recovered 1", "Abnormal 3");
  }

  @ParameterizedTest
  @CsvSource({"2036-01-01T00:00:00Z, 1500", "never, 0"})
  void aForgedTimeDoesNotPutOffTheRenewal(String lastTimestamp, int seconds) {
    announce(SLOW);
    rig.api.eventsOf("data").get(0).put("lastTimestamp", lastTimestamp);
    rig.restart();
    rig.report("data", SLOW);
    rig.run(seconds);
    assertThat(rig.events("data")).containsExactly("Abnormal 2");
  }

  @Test
  void anEventInAnotherNamespaceDoesNotCountAsAnnounced() {
    announce(SLOW);
    rig.api.eventsOf("data").get(0).withObject("/metadata").put("namespace", "tenant");
    rig.restart();
    announce(SLOW);
    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Abnormal 1");
  }

  @Test
  void aForgedWarningIsNeitherStoredNorKeptByAnUnknownReport() {
    announce(LOST);
    rig.api.stripHealth("data");
    rig.restart();
    announce(UNRECOGNIZED);
    assertThat(rig.stored("data").conditions()).isEmpty();
    assertThat(rig.controller.snapshot().unhealthyClaims()).isEmpty();
  }

  @Test
  void aForgedRecoveryClearsNothingAndIsFollowedByTheWarning() {
    announce(LOST);
    rig.api.eventsOf("data").get(0).put("reason", "VolumeHealthRecovered");
    rig.restart();
    rig.run(10);
    assertThat(rig.stored("data").conditions()).isEqualTo(LOST.conditions());
    assertThat(rig.controller.unhealthyVolumes()).containsExactly("data");
    announce(LOST);
    assertThat(rig.events("data")).containsExactly("Recovered 1", "Abnormal 1");
  }

  @ParameterizedTest
  @CsvSource({"true, 1490, Abnormal 2", "false, 600, Abnormal 1"})
  void afterARestartAWarningIsRenewedOnTimeOrIfItIsNotListedAfterTenMinutes(
      boolean mayList, int seconds, String renewed) {
    rig.api.mayListEvents = mayList;
    announce(SLOW);
    rig.restart();
    rig.sent.clear();
    rig.report("data", SLOW);
    rig.run(seconds - 1);
    assertThat(rig.sent).isEmpty();
    rig.run(1);
    assertThat(rig.sent).hasSize(1);
    assertThat(rig.events("data")).endsWith(renewed);
  }

  @Test
  void aWarningThatExpiredDuringARestartIsRecreated() {
    announce(SLOW);
    rig.api.events.clear();
    rig.restart();
    announce(SLOW);
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void aSuccessorAnnouncesARecoveryEvenIfEventsCannotBeListed() {
    rig.api.gateEnabled = false;
    rig.api.mayListEvents = false;
    rig.create("healthy");
    rig.report("healthy", HEALTHY);
    announce(SLOW);
    rig.options.after(rig.controller);
    rig.restart();
    assertThat(rig.controller.unhealthyVolumes()).containsExactly("data");
    announce(HEALTHY);
    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  @Test
  void aWarningIsHandedOnThroughASuccessorThatGotNoReportAndIsThenRepeated() {
    rig.api.gateEnabled = false;
    rig.api.mayListEvents = false;
    announce(SLOW);
    for (int i = 0; i < 2; i++) {
      rig.options.after(rig.controller);
      rig.restart();
    }
    assertThat(rig.controller.unhealthyVolumes()).containsExactly("data");
    announce(SLOW);
    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Abnormal 1");
  }

  @Test
  void aReportThatArrivesBeforeTheListOfEventsRepeatsNoWarning() {
    rig.api.gateEnabled = false;
    rig.reportMany(7, SLOW);
    rig.run(1);
    rig.restartWithoutRunning();
    IntStream.range(0, 7).forEach(i -> rig.report("many-" + i, SLOW));
    rig.run(10);
    assertThat(rig.sent(EVENTS)).hasSize(7);
  }

  @Test
  void aWarningOfARecreatedPvcIsAnnouncedAlthoughItsPredecessorHadTheSame() {
    announce(SLOW);
    rig.api.create("data");
    rig.restart();
    announce(SLOW);
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void aDeselectedPvcGetsNoPendingRequestAndNoRenewal() {
    announce(SLOW);
    rig.sent.clear();
    rig.report("data", LOST);
    rig.controller.forgetClaim(rig.api.claim("data").uid());
    rig.run(3000);
    assertThat(rig.sent).isEmpty();
  }

  @Test
  void aWorseFaultThatEndedReplacesAMissedRecovery() {
    announce(SLOW);
    List.of(HEALTHY, LOST).forEach(report -> rig.report("data", report));
    announce(OFFLINE);
    assertThat(messages())
        .endsWith("The driver reports DataLoss/Lost", "The driver reports Inaccessible/Offline");
  }

  @Test
  void aWaitingFaultIsAnnouncedBeforeAnotherThatIsNoWorse() {
    rig.report("data", degraded("First"));
    announce(degraded("Second"));
    assertThat(messages())
        .containsExactly("The driver reports Degraded/First", "The driver reports Degraded/Second");
  }

  @Test
  void aNewMessageOfAWaitingWarningNeedsNoSecondEvent() {
    rig.report("data", degraded("Slow:1"));
    announce(degraded("Slow:2"));
    assertThat(messages()).containsExactly("The driver reports Degraded/Slow: 2");
  }

  @ParameterizedTest
  @CsvSource({"403, Slow", "500, Lost"})
  void onlyTheRetryOfARejectedEventYieldsToOthers(int code, String first) {
    rig.fail(EVENTS, SimulatedApi.status(code));
    rig.report("data", LOST);
    rig.run(0);
    rig.heal();
    rig.sent.clear();
    rig.now = rig.now.plusSeconds(2);
    rig.reportMany(1, SLOW);
    rig.run(0);
    assertThat(rig.sent(EVENTS).get(0).request().body()).contains(first);
  }

  @Test
  void anAcceptedEventResetsTheBackoff() {
    rig.fail(EVENTS, SimulatedApi.status(500));
    announce(SLOW);
    rig.heal();
    rig.run(20);
    rig.fail(EVENTS, SimulatedApi.status(500));
    rig.report("data", LOST);
    rig.run(0);
    rig.heal();
    rig.run(2);
    assertThat(messages()).hasSize(2);
  }

  @Test
  void aRepetitionThatFailsIsRetriedInsteadOfRecreated() {
    List.of(SLOW, HEALTHY).forEach(this::announce);
    rig.fail(EVENTS + "/", SimulatedApi.status(500));
    announce(SLOW);
    rig.heal();
    rig.run(20);
    assertThat(rig.events("data")).containsExactly("Recovered 1", "Abnormal 2");
  }

  @Test
  void anExpiredEventDoesNotEndTheCountOfAnother() {
    List.of(SLOW, HEALTHY).forEach(this::announce);
    rig.api.events.values().remove(rig.api.eventsOf("data").get(0));
    List.of(SLOW, HEALTHY).forEach(this::announce);
    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Recovered 2");
  }

  @Test
  void everChangingReasonsDoNotFillTheMemory() {
    IntStream.range(0, 8).forEach(i -> announce(degraded("Reason" + i)));
    assertThat(Reachable.strings(rig.controller)).doesNotContain("Degraded/Reason0");
  }

  @Test
  void aStoredUnknownCountsAsAnnouncedIfEventsCannotBeListed() {
    rig.options.explicitHealth(true);
    rig.api.mayListEvents = false;
    rig.restart();
    announce(UNRECOGNIZED);
    rig.restart();
    announce(UNRECOGNIZED);
    assertThat(rig.events("data")).containsExactly("UnknownCondition 1");
  }
}

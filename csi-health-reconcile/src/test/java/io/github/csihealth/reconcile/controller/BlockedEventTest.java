package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.ALL_REQUESTS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.EVENTS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.LONGEST_BACKOFF_SECONDS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.Gateways;
import io.github.csihealth.reconcile.fixtures.Reachable;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * An Event that keeps failing is overtaken by the next one, and an outage loses no Event. From bad
 * to worst, the states are Slow, Offline and Lost.
 *
 * <p>A state is <em>missed</em> if it ends before its Event is stored. The controller keeps the
 * worst missed state, but drops a missed fault when a worse one begins.
 *
 * <p>When a new state begins, the controller tries the Event of the missed state first. If that
 * attempt fails too, and there have been at least three failures in a row, the Event of the current
 * state <em>overtakes</em> it. Once the current Event is stored, the missed Event gets 20 more
 * attempts, or three if a gateway blocks it, and is then given up. Throttled attempts do not count.
 */
class BlockedEventTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  private void blockEventsThatContain(String text) {
    fixture.respondIf(
        request -> request.path().contains(EVENTS) && request.body().contains(text),
        Gateways.page(403));
  }

  private void reportAndRunSeconds(VolumeHealthReport report, int seconds) {
    fixture.report("data", report);
    fixture.runSeconds(seconds);
  }

  @Test
  void anEventIsTriedOnceBeforeItIsOvertakenAndThreeTimesAfterwards() {
    blockEventsThatContain("Lost");
    reportAndRunSeconds(LOST, 600); // The Event fails far more than three times.
    fixture.clearSent();

    reportAndRunSeconds(SLOW, 600);

    assertThat(fixture.eventMessages("data")).containsExactly("The driver reports Degraded/Slow");
    assertThat(fixture.sent(EVENTS))
        .filteredOn(sent -> sent.request().body().contains("Lost"))
        .as("the attempts for Lost since Slow began")
        .hasSize(1 + 3);
    assertThat(fixture.controller().snapshot().pendingEvents()).isZero();
  }

  /**
   * The Event Lost fails as often as the first column says. If Slow overtakes it, Slow is repeated
   * after the last attempt for Lost, so that Slow is the last Event.
   */
  @ParameterizedTest
  @CsvSource({
    // failures of Lost, stored Events, all attempts in order
    "2, 2, Lost Lost Lost Slow",
    "3, 2, Lost Lost Lost Slow Lost Slow",
    "5, 2, Lost Lost Lost Slow Lost Lost Lost Slow",
    "6, 2, Lost Lost Lost Slow Lost Lost Lost Lost Slow"
  })
  void theCurrentStateIsRepeatedAfterTheOvertakenEvent(
      int failures, int storedEvents, String attempts) {
    var attemptsOfLost = new AtomicInteger();
    fixture.respondIf(
        request ->
            request.path().contains(EVENTS)
                && request.body().contains("Lost")
                && attemptsOfLost.incrementAndGet() <= failures,
        Gateways.page(503));
    fixture.report("data", LOST);
    reportAndRunSeconds(SLOW, 600);
    assertThat(String.join(" ", attemptedReasons())).isEqualTo(attempts);
    assertThat(fixture.eventMessages("data"))
        .hasSize(storedEvents)
        .endsWith("The driver reports Degraded/Slow");
  }

  /** The recovery is repeated at the end, because one of the attempts may have been stored. */
  @Test
  void anOvertakenEventIsGivenUpAndLoggedAfter20Failures() {
    failEventsOfLostWith(Gateways.page(503));
    fixture.report("data", LOST);

    reportAndRunSeconds(HEALTHY, 4000);

    assertThat(attemptedReasons()).filteredOn("Lost"::equals).hasSize(3 + 20);
    assertThat(fixture.events("data")).containsExactly("Recovered 2");
    assertThat(fixture.warnings())
        .containsOnlyOnce(
            "giving up an Event for PersistentVolumeClaim shop/data because it keeps failing"
                + " although a later Event was accepted: The driver reports DataLoss/Lost");
  }

  @Test
  void aThrottledEventIsNeverGivenUpAndTheCurrentWarningIsStillRenewed() {
    failEventsOfLostWith(Gateways.page(429));
    fixture.report("data", LOST);

    reportAndRunSeconds(SLOW, 4 * 3600);
    assertThat(fixture.eventMessages("data")).containsExactly("The driver reports Degraded/Slow");

    fixture.healNetwork();
    fixture.runSeconds(LONGEST_BACKOFF_SECONDS);
    assertThat(fixture.eventMessages("data"))
        .containsExactly("The driver reports DataLoss/Lost", "The driver reports Degraded/Slow");
  }

  @Test
  void anOutageOfHoursGivesUpNoEvent() {
    fixture.respondTo(EVENTS, Gateways.page(503));
    fixture.report("data", LOST);
    reportAndRunSeconds(HEALTHY, 6 * 3600);

    fixture.healNetwork();
    fixture.runSeconds(LONGEST_BACKOFF_SECONDS);

    assertThat(fixture.eventMessages("data"))
        .containsExactly("The driver reports DataLoss/Lost", "The driver reports no condition");
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 500})
  void aCurrentStateThatKeepsFailingHandsTheTurnBack(int status) {
    fixture.respondTo(EVENTS, Gateways.page(503));
    fixture.report("data", LOST);
    reportAndRunSeconds(SLOW, 4); // Lost has failed three times, so Slow is next.

    fixture.respondIf(request -> request.body().contains("Slow"), FakeApiServer.status(status));
    fixture.runSeconds(60);

    assertThat(fixture.eventMessages("data")).containsExactly("The driver reports DataLoss/Lost");
  }

  @Test
  void anEventIsOvertakenAgainByEachLaterState() {
    failEventsOfLostWith(Gateways.page(503));
    fixture.report("data", LOST);
    reportAndRunSeconds(SLOW, 100);

    reportAndRunSeconds(HEALTHY, 5);

    assertThat(fixture.eventMessages("data")).endsWith("The driver reports no condition");
  }

  @Test
  void anEventThatWasMerelyInFlightDoesNotLimitTheAttemptsOfAnother() {
    fixture.hang(EVENTS);
    reportAndRunSeconds(SLOW, 0);
    ControllerRequest inFlight = fixture.sent(EVENTS).get(0).request();
    reportAndRunSeconds(LOST, 0);
    reportAndRunSeconds(HEALTHY, 0);
    fixture.controller().completed(inFlight, fixture.api.handle(inFlight), fixture.now());

    fixture.respondTo(EVENTS, Gateways.page(403));
    fixture.runSeconds(600);

    assertThat(fixture.warnings()).noneMatch(line -> line.startsWith("giving up"));
  }

  @Test
  void eachRejectedEventOfAnEndedFaultIsLogged() {
    failEventsOfLostWith(FakeApiServer.status(403));
    fixture.createAndReportMany(30, LOST);
    IntStream.range(0, 30).forEach(i -> fixture.report("many-" + i, HEALTHY));

    fixture.runSeconds(60);

    assertThat(fixture.warnings())
        .filteredOn(line -> line.endsWith("has rejected it: The driver reports DataLoss/Lost"))
        .hasSize(30);
  }

  @Test
  void aWarningThatIsStillWaitingWhenItsPvcIsDeletedIsLogged() {
    fixture.reportAndSettle("data", SLOW);
    fixture.report("data", HEALTHY); // A recovery that is lost is not worth a warning.
    fixture.createAndReport("other", LOST);

    fixture.controller().forgetClaim(fixture.api.claim("data").uid());
    fixture.controller().forgetClaim(fixture.api.claim("other").uid());

    assertThat(fixture.onlyWarning())
        .isEqualTo(
            "giving up an Event for PersistentVolumeClaim shop/other because the volume is no"
                + " longer monitored: The driver reports DataLoss/Lost");
  }

  private void failEventsOfLostWith(ApiAnswer response) {
    fixture.respondIf(
        request -> request.path().contains(EVENTS) && request.body().contains("Lost"), response);
  }

  private List<String> attemptedReasons() {
    return fixture.sent(EVENTS).stream()
        .map(sent -> sent.request().body().contains("Lost") ? "Lost" : "Slow")
        .toList();
  }

  /**
   * Slow overtakes Offline. Then Lost is missed in an outage, and replaces Offline as the missed
   * Event. Nothing has overtaken Lost, so it must not be given up as Offline would have been.
   */
  @Test
  void aLaterMissedEventIsNotGivenUpInPlaceOfTheOvertakenOne() {
    blockEventsThatContain("Offline");
    reportAndRunSeconds(OFFLINE, 600);
    reportAndRunSeconds(SLOW, 4); // Too short for all three last attempts of Offline.
    assertThat(fixture.eventMessages("data")).as("only Slow").hasSize(1);

    fixture.respondTo(EVENTS, Gateways.page(503));
    reportAndRunSeconds(LOST, 0);
    reportAndRunSeconds(HEALTHY, 60);
    fixture.healNetwork();
    fixture.runSeconds(LONGEST_BACKOFF_SECONDS);

    assertThat(fixture.eventMessages("data")).contains("The driver reports DataLoss/Lost");
  }

  /**
   * The Event Slow is sent before Lost is missed, and accepted afterwards. Slow has not overtaken
   * Lost, so Lost is not given up after three failures.
   */
  @Test
  void anEventThatWasMerelyInFlightOvertakesNoOther() {
    fixture.hang(EVENTS);
    reportAndRunSeconds(SLOW, 0);
    ControllerRequest inFlight = fixture.sent(EVENTS).get(0).request();
    reportAndRunSeconds(LOST, 0);
    reportAndRunSeconds(HEALTHY, 0);
    fixture.controller().completed(inFlight, fixture.api.handle(inFlight), fixture.now());

    fixture.respondTo(EVENTS, Gateways.page(503));
    fixture.runSeconds(10);
    fixture.healNetwork();
    fixture.runSeconds(60);

    assertThat(fixture.eventMessages("data")).contains("The driver reports DataLoss/Lost");
  }

  @Test
  void everChangingReasonsInAnOutageDoNotFillTheMemory() {
    fixture.respondTo(EVENTS, Gateways.page(503));

    for (int i = 0; i < 8; i++) {
      reportAndRunSeconds(degraded("Reason" + i), 10);
    }

    // Of equally bad states that were missed, only the first is kept for its Event.
    // Reason3 stands for any that is neither the first nor the current one.
    assertThat(Reachable.strings(fixture.controller())).doesNotContain("Degraded/Reason3");
  }

  @Test
  void aNewMessageReplacesOneThatIsBlocked() {
    blockEventsThatContain("passwd");
    reportAndRunSeconds(degraded("Slow:passwd"), 600);

    reportAndRunSeconds(degraded("Slow:harmless"), LONGEST_BACKOFF_SECONDS);

    assertThat(fixture.eventMessages("data"))
        .containsExactly("The driver reports Degraded/Slow: harmless");
  }

  /**
   * The loop tries each length, so one of the outages ends just before the recovery would overtake
   * the Warning. A recovery that has overtaken the Warning is repeated, so its count is 2.
   */
  @ParameterizedTest
  @ValueSource(ints = {403, 503})
  void anOutageOfAnyLengthLosesNoEventAndLeavesTheRecoveryLast(int status) {
    for (int seconds = 1; seconds < 120; seconds++) {
      var outage = new ClaimControllerFixture("data");
      outage.respondTo(EVENTS, Gateways.page(status));
      outage.report("data", LOST);
      outage.report("data", HEALTHY);
      outage.runSeconds(seconds);

      outage.healNetwork();
      outage.runSeconds(LONGEST_BACKOFF_SECONDS);

      assertThat(outage.events("data").toString())
          .as("after %d seconds", seconds)
          .matches("\\[Abnormal 1, Recovered [12]]");
    }
  }

  /** The missed Event is tried first, and that attempt succeeds, so nothing overtakes it. */
  @Test
  void aTransitionJustAfterAnOutageKeepsTheOrder() {
    fixture.respondTo(EVENTS, Gateways.page(503));
    reportAndRunSeconds(LOST, 55); // The Event fails more than three times.
    fixture.healNetwork();

    reportAndRunSeconds(HEALTHY, 10);

    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  /**
   * The outage lasts 42 seconds. Without transitions, the backoff would have grown to 32 seconds by
   * then, so the retries must arrive within 40 seconds, which includes the jitter.
   */
  @Test
  void transitionsDuringAnOutageDoNotLengthenTheBackoff() {
    fixture.respondTo(ALL_REQUESTS, Gateways.page(503));
    for (int i = 0; i < 8; i++) {
      reportAndRunSeconds(degraded("Reason" + i), 5);
    }
    reportAndRunSeconds(LOST, 2);

    fixture.healNetwork();
    fixture.runSeconds(40);

    assertThat(fixture.stored("data").conditions()).isEqualTo(LOST.faults());
    assertThat(fixture.eventMessages("data")).last().isEqualTo("The driver reports DataLoss/Lost");
  }

  @Test
  void lostResponsesDuplicateNeitherEvent() {
    fixture.respondWith(request -> {
      fixture.api.handle(request);
      return Gateways.page(502);
    });
    reportAndRunSeconds(LOST, 0);

    reportAndRunSeconds(HEALTHY, 600);

    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  /**
   * During the outage, the Event of the fault never reaches the API server. The Event of the
   * recovery overtakes it and is stored, but the controller gets only a 502.
   */
  @Test
  void theCurrentStateIsLastEvenIfItWasStoredFirstWithoutAResponse() {
    fixture.respondWith(request -> {
      boolean isAboutTheFault = request.body().contains("Lost");
      if (!isAboutTheFault) {
        fixture.api.handle(request);
      }
      return Gateways.page(502);
    });
    reportAndRunSeconds(LOST, 0);
    reportAndRunSeconds(HEALTHY, 600);

    fixture.healNetwork();
    fixture.runSeconds(LONGEST_BACKOFF_SECONDS);

    assertThat(fixture.eventMessages("data")).contains("The driver reports DataLoss/Lost");
    assertThat(fixture.eventMessages("data")).last().isEqualTo("The driver reports no condition");
  }

  @Test
  void aLaterEventWaitsForRetryAfterToo() {
    fixture.respondTo(
        EVENTS, new ApiAnswer(429, Map.of("Retry-After", List.of("60")), "slow down"));
    reportAndRunSeconds(SLOW, 0);
    fixture.healNetwork();

    reportAndRunSeconds(LOST, 59);
    assertThat(fixture.eventMessages("data")).isEmpty();
    fixture.runSeconds(1);
    // Slow gets no Event, because the worse fault Lost has followed it.
    assertThat(fixture.eventMessages("data")).containsExactly("The driver reports DataLoss/Lost");
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 503})
  void changingMessagesDoNotShortenTheBackoffOfEventsOrPatches(int status) {
    fixture.respondTo(ALL_REQUESTS, Gateways.page(status));

    for (int second = 0; second < 600; second++) {
      reportAndRunSeconds(degraded("Slow:" + second), 1);
    }

    // With a backoff of 1, 2, 4 and up to 256 seconds, ten attempts fit into ten minutes.
    assertThat(fixture.sent(EVENTS)).hasSize(10);
    assertThat(fixture.sent(PATCHES)).hasSize(10);
  }
}

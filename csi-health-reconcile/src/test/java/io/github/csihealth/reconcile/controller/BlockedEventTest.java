package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.EVENTS;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LOST;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.Gateways;
import io.github.csihealth.reconcile.fixtures.Reachable;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** An Event that keeps failing is overtaken by the next one, and an outage loses no Event. */
class BlockedEventTest {
  private final ControllerRig rig = new ControllerRig("data");

  private void blockEventsWith(String text) {
    rig.network =
        request ->
            request.path().contains(EVENTS) && request.body().contains(text)
                ? Gateways.page(403)
                : rig.api.handle(request);
  }

  private void report(VolumeHealthReport report, int seconds) {
    rig.report("data", report);
    rig.run(seconds);
  }

  private List<String> messages() {
    return rig.api.eventsOf("data").stream().map(event -> event.path("message").asText()).toList();
  }

  @Test
  void anEventIsTriedOnceBeforeItIsOvertakenAndThreeTimesAfterwards() {
    blockEventsWith("Lost");
    report(LOST, 600);
    rig.sent.clear();

    report(SLOW, 600);

    assertThat(messages()).containsExactly("The driver reports Degraded/Slow");
    assertThat(rig.sent(EVENTS))
        .filteredOn(sent -> sent.request().body().contains("Lost"))
        .hasSize(4);
    assertThat(rig.controller.snapshot().pendingEvents()).isZero();
  }

  /** The blocked Event fails three times, is overtaken, and then gets three more attempts. */
  @ParameterizedTest
  @CsvSource({
    // failures, stored, attempts
    "2, 2, Lost Lost Lost Slow",
    "3, 2, Lost Lost Lost Slow Lost Slow",
    "5, 2, Lost Lost Lost Slow Lost Lost Lost Slow",
    "6, 1, Lost Lost Lost Slow Lost Lost Lost Slow"
  })
  void theCurrentStateIsRepeatedIfTheOvertakenEventSucceedsInTime(
      int failures, int stored, String attempts) {
    rig.network =
        request ->
            request.path().contains(EVENTS)
                    && request.body().contains("Lost")
                    && attemptedReasons().stream().filter("Lost"::equals).count() <= failures
                ? Gateways.page(503)
                : rig.api.handle(request);
    rig.report("data", LOST);
    report(SLOW, 600);
    assertThat(String.join(" ", attemptedReasons())).isEqualTo(attempts);
    assertThat(messages()).hasSize(stored).endsWith("The driver reports Degraded/Slow");
  }

  private List<String> attemptedReasons() {
    return rig.sent(EVENTS).stream()
        .map(sent -> sent.request().body().contains("Lost") ? "Lost" : "Slow")
        .toList();
  }

  @Test
  void aLaterMissedEventIsNotGivenUpInPlaceOfTheOvertakenOne() {
    blockEventsWith("Offline");
    report(OFFLINE, 600);
    report(SLOW, 4);
    assertThat(messages()).as("it is overtaken").hasSize(1);

    rig.fail(EVENTS, Gateways.page(503));
    report(LOST, 0);
    report(HEALTHY, 60);
    rig.heal();
    rig.run(310);

    assertThat(messages()).contains("The driver reports DataLoss/Lost");
  }

  @Test
  void anEventThatWasMerelyInFlightOvertakesNoOther() {
    rig.fail(EVENTS, null);
    report(SLOW, 0);
    ControllerRequest inFlight = rig.sent(EVENTS).get(0).request();
    report(LOST, 0);
    report(HEALTHY, 0);
    rig.controller.completed(inFlight, rig.api.handle(inFlight), rig.now);

    rig.fail(EVENTS, Gateways.page(503));
    rig.run(10);
    rig.heal();
    rig.run(60);

    assertThat(messages()).contains("The driver reports DataLoss/Lost");
  }

  @Test
  void everChangingReasonsInAnOutageDoNotFillTheMemory() {
    rig.fail(EVENTS, Gateways.page(503));

    for (int i = 0; i < 8; i++) {
      report(degraded("Reason" + i), 10);
    }

    assertThat(Reachable.strings(rig.controller)).doesNotContain("Degraded/Reason3");
  }

  @Test
  void aNewMessageReplacesOneThatIsBlocked() {
    blockEventsWith("passwd");
    report(degraded("Slow:passwd"), 600);

    report(degraded("Slow:harmless"), 310);

    assertThat(messages()).containsExactly("The driver reports Degraded/Slow: harmless");
  }

  /** The outage ends at each second, so also just before the turn of the later Event. */
  @ParameterizedTest
  @ValueSource(ints = {403, 503})
  void anOutageOfAnyLengthLosesNoEventAndLeavesTheRecoveryLast(int status) {
    for (int seconds = 1; seconds < 120; seconds++) {
      var outage = new ControllerRig("data");
      outage.fail(EVENTS, Gateways.page(status));
      outage.report("data", LOST);
      outage.report("data", HEALTHY);
      outage.run(seconds);

      outage.heal();
      outage.run(310);

      assertThat(outage.events("data").toString())
          .as("after %d seconds", seconds)
          .matches("\\[Abnormal 1, Recovered [12]]");
    }
  }

  @Test
  void aTransitionJustAfterAnOutageKeepsTheOrder() {
    rig.fail(EVENTS, Gateways.page(503));
    report(LOST, 55);
    rig.heal();

    report(HEALTHY, 10);

    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  @Test
  void transitionsDuringAnOutageDoNotLengthenTheBackoff() {
    rig.fail("/", Gateways.page(503));
    for (int i = 0; i < 8; i++) {
      report(degraded("Reason" + i), 5);
    }
    report(LOST, 2);

    rig.heal();
    rig.run(40);

    assertThat(rig.stored("data").conditions()).isEqualTo(LOST.conditions());
    assertThat(messages()).last().isEqualTo("The driver reports DataLoss/Lost");
  }

  @Test
  void lostResponsesDuplicateNeitherEvent() {
    rig.network =
        request -> {
          rig.api.handle(request);
          return Gateways.page(502);
        };
    report(LOST, 0);

    report(HEALTHY, 600);

    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  @Test
  void theCurrentStateIsLastEvenIfItsLostAttemptCameFirst() {
    rig.network =
        request -> {
          if (!request.body().contains("Lost")) {
            rig.api.handle(request);
          }
          return Gateways.page(502);
        };
    report(LOST, 0);
    report(HEALTHY, 600);

    rig.heal();
    rig.run(310);

    assertThat(messages()).contains("The driver reports DataLoss/Lost");
    assertThat(messages()).last().isEqualTo("The driver reports no condition");
  }

  @Test
  void aLaterEventWaitsForRetryAfterToo() {
    rig.fail(EVENTS, new ApiAnswer(429, Map.of("Retry-After", List.of("60")), "slow down"));
    report(SLOW, 0);
    rig.heal();

    report(LOST, 59);
    assertThat(messages()).isEmpty();
    rig.run(1);
    assertThat(messages()).containsExactly("The driver reports DataLoss/Lost");
  }

  @ParameterizedTest
  @ValueSource(ints = {403, 503})
  void changingMessagesDoNotShortenTheBackoffOfEventsOrPatches(int status) {
    rig.fail("/", Gateways.page(status));

    for (int second = 0; second < 600; second++) {
      report(degraded("Slow:" + second), 1);
    }

    assertThat(rig.sent(EVENTS)).hasSize(10);
    assertThat(rig.sent(ControllerRig.PATCHES)).hasSize(10);
  }
}

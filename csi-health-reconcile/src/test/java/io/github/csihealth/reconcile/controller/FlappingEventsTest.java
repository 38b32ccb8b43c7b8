package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.EVENTS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.LONGEST_BACKOFF_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Iterables;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.Gateways;
import org.junit.jupiter.api.Test;

/** The Events of a volume that flaps while their requests fail, or their responses are lost. */
class FlappingEventsTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  private void loseAllResponses() {
    fixture.respondWith(request -> {
      fixture.api.handle(request);
      return Gateways.page(502);
    });
  }

  private void flapForAnHour() {
    for (int minute = 0; minute < 60; minute++) {
      fixture.report("data", minute % 2 == 0 ? SLOW : HEALTHY);
      fixture.runSeconds(60);
    }
  }

  /** Each failed Event slows down those of all volumes. */
  @Test
  void flappingDoesNotLiftTheBackoff() {
    fixture.respondTo(EVENTS, FakeApiServer.status(500));

    flapForAnHour();

    // The backoff allows 22 attempts, and the first recovery adds two.
    assertThat(fixture.sent(EVENTS)).hasSizeLessThanOrEqualTo(22 + 2);
  }

  @Test
  void aStateThatFailedInAnEarlierOutageStillOvertakesABlockedEvent() {
    fixture.respondTo(EVENTS, FakeApiServer.status(500));
    fixture.reportAndSettle("data", SLOW);
    fixture.healNetwork();
    fixture.reportAndSettle("data", OFFLINE); // This supersedes Slow, which gets no Event.
    fixture.respondIf(request -> request.body().contains("Lost"), Gateways.page(403));
    fixture.report("data", LOST);
    fixture.runSeconds(600);

    fixture.reportAndSettle("data", SLOW);

    assertThat(fixture.eventMessages("data")).endsWith("The driver reports Degraded/Slow");
  }

  @Test
  void aReturnToTheLastAcceptedStateDoesNotWaitForTheBackoff() {
    fixture.reportAndSettle("data", SLOW, HEALTHY);
    fixture.respondTo(EVENTS, FakeApiServer.status(500));
    fixture.report("data", LOST);
    fixture.runSeconds(200);
    fixture.healNetwork();

    fixture.reportAndSettle("data", HEALTHY);

    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Abnormal 1", "Recovered 2");
  }

  @Test
  void aStateThatReturnsBeforeItsEventIsCreatedNeedsNoSince() {
    fixture.respondTo(EVENTS, FakeApiServer.status(500));
    fixture.reportAndSettle("data", SLOW, HEALTHY, SLOW);

    fixture.healNetwork();
    fixture.runSeconds(LONGEST_BACKOFF_SECONDS);

    assertThat(fixture.api.eventsOf("data").toString()).contains("Slow").doesNotContain("since");
  }

  @Test
  void lostResponsesLeaveOneEventObjectForEachState() {
    loseAllResponses();

    flapForAnHour();

    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Recovered 1");
  }

  @Test
  void aStateThatReturnsAfterLostResponsesIsTheLastEventAndSaysSinceWhen() {
    loseAllResponses();
    fixture.reportAndSettle("data", SLOW, HEALTHY, SLOW);

    fixture.healNetwork();
    fixture.runSeconds(LONGEST_BACKOFF_SECONDS);

    assertThat(fixture.events("data")).containsExactly("Recovered 1", "Abnormal 2");
    JsonNode last = Iterables.getLast(fixture.api.eventsOf("data"));
    assertThat(last.at("/metadata/annotations").path("csihealth.github.io/since"))
        .isEqualTo(last.path("lastTimestamp"));
  }
}

package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.ALL_REQUESTS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.EVENTS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.EVENT_LISTS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.EVENT_UPDATES;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.LEASES;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.LONGEST_BACKOFF_SECONDS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.Gateways;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * A gateway's response costs a controller only a retry, which comes within two seconds. Only the
 * API server itself can reject a request for longer, with a Status. Such a rejection is a
 * <em>verdict</em>.
 *
 * <p>A body counts as a Status if it is JSON with a field of one, such as "message". Unlike {@code
 * ClaimHealthWriter}, a controller does not take the body <code>{}</code> for a Status. The 404 of
 * a patch must also name the PVC, or else it may be from a gateway.
 */
class ControllerGatewayTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  @ParameterizedTest
  @MethodSource("io.github.csihealth.reconcile.fixtures.Gateways#successesAndNotFounds")
  void theHealthTheEventAndTheHeartbeatAreWrittenAfterwards(ApiAnswer response) {
    fixture.options.heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5));
    fixture.restart();
    fixture.respondTo(ALL_REQUESTS, response);
    fixture.report("data", SLOW);
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(5);

    fixture.healNetwork();
    fixture.runSeconds(60);

    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
    assertThat(fixture.api.lease().exists()).isTrue();
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 403, 413})
  void aWebPageIsNoRejectionOfAPatch(int status) {
    fixture.respondTo(PATCHES, Gateways.page(status));
    fixture.report("data", SLOW);
    fixture.runNow();

    fixture.healNetwork();
    fixture.runSeconds(2);

    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
    assertThat(fixture.onlyWarning()).contains("from a gateway or proxy");
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "", "blocked"})
  void a422WithoutAStatusIsNoRejectionOfAPatch(String body) {
    fixture.respondTo(PATCHES, Gateways.of(422, body));
    fixture.report("data", SLOW);
    fixture.runNow();

    fixture.healNetwork();
    fixture.runSeconds(2);

    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
  }

  @Test
  void a404AboutSomethingElseIsNoRejectionOfHealthy() {
    fixture.options.explicitHealth(true);
    fixture.restart();
    fixture.respondTo(PATCHES, Gateways.of(404, "{'message': 'no route'}"));
    fixture.report("data", VolumeHealthReport.HEALTHY);
    fixture.runNow();

    fixture.healNetwork();
    fixture.runSeconds(2);

    assertThat(fixture.stored("data").isReportedHealthy()).isTrue();
  }

  @Test
  void a201IsASuccess() {
    fixture.options.heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5));
    fixture.respondWith(request -> {
      ApiAnswer response = fixture.api.handle(request);
      boolean isCreation = request.method().equals("POST");
      return isCreation ? new ApiAnswer(201, Map.of(), response.body()) : response;
    });
    fixture.restart();
    fixture.report("data", SLOW);

    fixture.runSeconds(10);

    assertThat(fixture.sent(EVENTS)).hasSize(1);
    assertThat(fixture.warnings()).isEmpty();
  }

  static Stream<ApiAnswer> failedReads() {
    return Stream.concat(Gateways.successes(), Stream.of(Gateways.page(302), Gateways.page(403)));
  }

  @ParameterizedTest
  @MethodSource("failedReads")
  void aResponseThatIsNeitherALeaseNorA404IsAFailedRead(ApiAnswer response) {
    fixture.options.heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5));
    fixture.respondTo(LEASES, response);
    fixture.restart();

    fixture.runSeconds(2);

    assertThat(fixture.sent(LEASES))
        .map(sent -> sent.request().method())
        .containsExactly("GET", "GET");
  }

  @ParameterizedTest
  @MethodSource("io.github.csihealth.reconcile.fixtures.Gateways#successes")
  void a200WithoutALeaseIsAFailedRenewal(ApiAnswer response) {
    fixture.options.heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5));
    fixture.restart();
    fixture.respondIf(request -> request.method().equals("PUT"), response);

    fixture.runSeconds(20); // Until the first renewal.

    assertThat(fixture.onlyWarning()).contains("cannot publish the heartbeat");
  }

  /** Reports a fault, its recovery and the fault again, which updates the first Event. */
  private void repeatFaultAndRespondToUpdate(ApiAnswer responseToUpdate) {
    for (VolumeHealthReport report : List.of(SLOW, VolumeHealthReport.HEALTHY)) {
      fixture.report("data", report);
      fixture.runSeconds(10);
    }
    fixture.respondTo(EVENT_UPDATES, responseToUpdate);
    fixture.report("data", SLOW);
    fixture.runNow();
  }

  /** A 404 is not logged, because it normally means that the Event has expired. */
  @ParameterizedTest
  @CsvSource({
    // status, body, warnings
    "404, <html>, 0",
    "404, '', 0",
    "403, <html>, 1",
    "405, '', 1"
  })
  void anEventIsCreatedAnewIfAGatewayRejectsItsUpdate(int status, String body, int warnings) {
    repeatFaultAndRespondToUpdate(Gateways.of(status, body));

    assertThat(fixture.events("data")).containsExactly("Abnormal 1", "Recovered 1", "Abnormal 1");
    assertThat(fixture.warnings()).hasSize(warnings);
  }

  @ParameterizedTest
  @CsvSource({
    // status, body
    "200, <html>",
    "200, {}",
    "200, {'metadata': {'name': 'other'}}",
    "302, ''",
    "401, {}",
    "429, {}"
  })
  void aFailedUpdateOfAnEventIsRetried(int status, String body) {
    repeatFaultAndRespondToUpdate(Gateways.of(status, body));

    fixture.healNetwork();
    fixture.runSeconds(2);

    assertThat(fixture.events("data")).containsExactly("Recovered 1", "Abnormal 2");
  }

  /** After a real rejection, the write of Healthy would wait for an hour. */
  @ParameterizedTest
  @ValueSource(strings = {"system:anonymous", "system:unauthenticated"})
  void a403ForAUserWithoutCredentialsIsNoVerdict(String user) {
    fixture.options.explicitHealth(true);
    fixture.restart();
    String status =
        "{\"kind\": \"Status\", \"message\": \"User \\\"%s\\\" cannot patch resource\"}"
            .formatted(user);
    fixture.respondTo(PATCHES, new ApiAnswer(403, Map.of(), status));
    fixture.report("data", VolumeHealthReport.HEALTHY);
    fixture.runNow();

    fixture.healNetwork();
    fixture.runSeconds(2);

    assertThat(fixture.stored("data").isReportedHealthy()).isTrue();
    assertThat(fixture.onlyWarning()).endsWith("; check the credentials");
  }

  @Test
  void onlyTheFifthConflictInARowIsLogged() {
    fixture.respondTo(PATCHES, Gateways.of(409, "{}"));
    fixture.report("data", SLOW);

    fixture.runSeconds(14); // The attempts are at seconds 0, 1, 3, 7 and 15, plus jitter.
    assertThat(fixture.sent(PATCHES)).hasSize(4);
    assertThat(fixture.warnings()).isEmpty();
    fixture.runSeconds(5);
    assertThat(fixture.onlyWarning()).contains("returned 409");
  }

  @Test
  void aGatewaysRetryAfterDelaysAFaultNoLongerThanTheLongestBackoff() {
    fixture.respondTo(
        ALL_REQUESTS, new ApiAnswer(429, Map.of("Retry-After", List.of("3600")), "<html>"));
    fixture.report("data", SLOW);
    fixture.runNow();
    fixture.healNetwork();

    fixture.runSeconds(255); // The longest backoff is 256 seconds, plus jitter.
    assertThat(fixture.stored("data").conditions()).isEmpty();
    fixture.runSeconds(LONGEST_BACKOFF_SECONDS - 255);
    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
  }

  @ParameterizedTest
  @CsvSource({
    // part of the path, status
    "/leases, 429",
    "/leases, 503",
    "/events?, 429",
    "/events?, 503"
  })
  void theHeartbeatAndTheListOfEventsWaitForRetryAfter(String path, int status) {
    fixture.options.heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5));
    fixture.respondTo(
        path, new ApiAnswer(status, Map.of("Retry-After", List.of("30")), "slow down"));
    fixture.restart();

    fixture.runSeconds(29);
    assertThat(fixture.sent(path)).hasSize(1);

    fixture.runSeconds(7); // The jitter is at most 20%.
    assertThat(fixture.sent(path)).hasSize(2);
  }

  @Test
  void anEventWaitsForTheRetryAfterOfA503() {
    fixture.respondTo(EVENTS, new ApiAnswer(503, Map.of("Retry-After", List.of("30")), ""));
    fixture.report("data", SLOW);

    fixture.runSeconds(29);
    assertThat(fixture.sent(EVENTS)).hasSize(1);

    fixture.runSeconds(7); // The jitter is at most 20%.
    assertThat(fixture.sent(EVENTS)).hasSize(2);
  }

  /** A stale cache looks like a client that drops the health, so the warning names both. */
  @Test
  void aWatchThatFailsIsNotBlamedOnTheClientAlone() {
    fixture.pauseWatch();
    fixture.report("data", SLOW);

    fixture.runSeconds(600);

    assertThat(fixture.onlyWarning())
        .contains("differs from its cached copy", "check that the watch of PVCs works");
  }

  @Test
  void aPageThatQuotesTheEventDoesNotCountAsItsCreation() {
    fixture.respondWith(request ->
        request.path().contains(EVENTS)
            ? Gateways.of(200, "<pre>" + request.body() + "</pre>")
            : fixture.api.handle(request));
    fixture.report("data", SLOW);
    fixture.runNow();

    fixture.healNetwork();
    fixture.runSeconds(60);

    assertThat(fixture.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void theEventOfAShortFaultSurvivesAWebPage() {
    fixture.respondTo(EVENTS, Gateways.page(404));
    fixture.report("data", SLOW);
    fixture.runSeconds(2);
    fixture.report("data", VolumeHealthReport.HEALTHY);
    fixture.runSeconds(10);

    fixture.healNetwork();
    fixture.runSeconds(120);

    assertThat(fixture.events("data")).hasSize(2).startsWith("Abnormal 1");
  }

  @Test
  void theEarlierEventsAreListedAgainAfterAWebPage() {
    fixture.respondTo(EVENT_LISTS, Gateways.page(404));
    fixture.restart();

    fixture.healNetwork();
    fixture.runSeconds(10);

    assertThat(fixture.sent(EVENT_LISTS)).hasSize(2);
  }

  /**
   * The last two rows stand for the API server: a 403 with a Status, and a list. The other codes
   * with a Status report temporary problems, so they are no rejections.
   */
  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # status | body | attempts
          200 | {"metadata": {}}   | 2
          403 | <html>             | 2
          403 | {}                 | 2
          403 | {"message": "no"}  | 2
          401 | {"kind": "Status"} | 2
          408 | {"kind": "Status"} | 2
          409 | {"kind": "Status"} | 2
          410 | {"kind": "Status"} | 2
          429 | {"kind": "Status"} | 2
          403 | {"kind": "Status"} | 1
          200 | {"items": []}      | 1
          """)
  void onlyAListOrARejectionInAStatusEndsTheAttemptsToListEvents(
      int status, String body, int attempts) {
    fixture.respondTo(EVENT_LISTS, Gateways.of(status, body));
    fixture.restart();

    fixture.healNetwork();
    fixture.runSeconds(10);

    assertThat(fixture.sent(EVENT_LISTS)).hasSize(attempts);
  }
}

package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.ControllerRig.EVENTS;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.LEASES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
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

/** A gateway's response costs a controller only a retry. */
class ControllerGatewayTest {
  private final ControllerRig rig = new ControllerRig("data");

  @ParameterizedTest
  @MethodSource("io.github.csihealth.reconcile.fixtures.Gateways#successesAndNotFounds")
  void theHealthTheEventAndTheHeartbeatAreWrittenAfterwards(ApiAnswer response) {
    rig.options.heartbeat("storage", Duration.ofMinutes(5));
    rig.restart();
    rig.fail("/", response);
    rig.report("data", SLOW);
    rig.controller.confirm(volume -> true, rig.now);
    rig.run(5);

    rig.heal();
    rig.run(60);

    assertThat(rig.stored("data").conditions()).isEqualTo(SLOW.conditions());
    assertThat(rig.events("data")).containsExactly("Abnormal 1");
    assertThat(rig.api.lease).isNotNull();
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 403, 413})
  void aWebPageIsNoRejectionOfAPatch(int status) {
    rig.fail(PATCHES, Gateways.page(status));
    rig.report("data", SLOW);
    rig.run(0);

    rig.heal();
    rig.run(2);

    assertThat(rig.stored("data").conditions()).isEqualTo(SLOW.conditions());
    assertThat(rig.warnings).singleElement().asString().contains("from a gateway or proxy");
  }

  @ParameterizedTest
  @ValueSource(strings = {"{}", "", "blocked"})
  void a422WithoutAStatusIsNoRejectionOfAPatch(String body) {
    rig.fail(PATCHES, Gateways.of(422, body));
    rig.report("data", SLOW);
    rig.run(0);

    rig.heal();
    rig.run(2);

    assertThat(rig.stored("data").conditions()).isEqualTo(SLOW.conditions());
  }

  @Test
  void a404AboutSomethingElseIsNoRejectionOfHealthy() {
    rig.options.explicitHealth(true);
    rig.restart();
    rig.fail(PATCHES, Gateways.of(404, "{'message': 'no route'}"));
    rig.report("data", VolumeHealthReport.HEALTHY);
    rig.run(0);

    rig.heal();
    rig.run(2);

    assertThat(rig.stored("data").isReportedHealthy()).isTrue();
  }

  @Test
  void a201IsASuccess() {
    rig.options.heartbeat("storage", Duration.ofMinutes(5));
    rig.network =
        request -> {
          ApiAnswer response = rig.api.handle(request);
          boolean isCreation = request.method().equals("POST");
          return isCreation ? new ApiAnswer(201, Map.of(), response.body()) : response;
        };
    rig.restart();
    rig.report("data", SLOW);

    rig.run(10);

    assertThat(rig.sent(EVENTS)).hasSize(1);
    assertThat(rig.warnings).isEmpty();
  }

  static Stream<ApiAnswer> failedReads() {
    return Stream.concat(Gateways.successes(), Stream.of(Gateways.page(302), Gateways.page(403)));
  }

  @ParameterizedTest
  @MethodSource("failedReads")
  void aResponseThatIsNeitherALeaseNorA404IsAFailedRead(ApiAnswer response) {
    rig.options.heartbeat("storage", Duration.ofMinutes(5));
    rig.fail(LEASES, response);
    rig.restart();

    rig.run(2);

    assertThat(rig.sent(LEASES)).map(sent -> sent.request().method()).containsExactly("GET", "GET");
  }

  @ParameterizedTest
  @MethodSource("io.github.csihealth.reconcile.fixtures.Gateways#successes")
  void a200WithoutALeaseIsAFailedRenewal(ApiAnswer response) {
    rig.options.heartbeat("storage", Duration.ofMinutes(5));
    rig.restart();
    rig.network = request -> request.method().equals("PUT") ? response : rig.api.handle(request);

    rig.run(20);

    assertThat(rig.warnings).singleElement().asString().contains("cannot publish the heartbeat");
  }

  /** Reports a fault for the second time, which updates the Event of the first. */
  private void repeatFault(ApiAnswer responseToUpdate) {
    for (VolumeHealthReport report : List.of(SLOW, VolumeHealthReport.HEALTHY)) {
      rig.report("data", report);
      rig.run(10);
    }
    rig.fail(EVENTS + "/", responseToUpdate);
    rig.report("data", SLOW);
    rig.run(0);
  }

  @ParameterizedTest
  @CsvSource({"404, <html>, 0", "404, '', 0", "403, <html>, 1", "405, '', 1"})
  void anEventIsCreatedAnewIfAGatewayRejectsItsUpdate(int status, String body, int warnings) {
    repeatFault(Gateways.of(status, body));

    assertThat(rig.events("data")).containsExactly("Abnormal 1", "Recovered 1", "Abnormal 1");
    assertThat(rig.warnings).hasSize(warnings);
  }

  @ParameterizedTest
  @CsvSource({
    "200, <html>",
    "200, {}",
    "200, {'metadata': {'name': 'other'}}",
    "302, ''",
    "401, {}",
    "429, {}"
  })
  void aFailedUpdateOfAnEventIsRetried(int status, String body) {
    repeatFault(Gateways.of(status, body));

    rig.heal();
    rig.run(2);

    assertThat(rig.events("data")).containsExactly("Recovered 1", "Abnormal 2");
  }

  @ParameterizedTest
  @ValueSource(strings = {"system:anonymous", "system:unauthenticated"})
  void a403ForAUserWithoutCredentialsIsNoVerdict(String user) {
    rig.options.explicitHealth(true);
    rig.restart();
    String status = "{\"message\": \"User \\\"%s\\\" cannot patch resource\"}".formatted(user);
    rig.fail(PATCHES, new ApiAnswer(403, Map.of(), status));
    rig.report("data", VolumeHealthReport.HEALTHY);
    rig.run(0);

    rig.heal();
    rig.run(2);

    assertThat(rig.stored("data").isReportedHealthy()).isTrue();
    assertThat(rig.warnings).singleElement().asString().endsWith("; check the credentials");
  }

  @Test
  void onlyTheFifthConflictInARowIsLogged() {
    rig.fail(PATCHES, Gateways.of(409, "{}"));
    rig.report("data", SLOW);

    rig.run(14);
    assertThat(rig.sent(PATCHES)).hasSize(4);
    assertThat(rig.warnings).isEmpty();
    rig.run(5);
    assertThat(rig.warnings).singleElement().asString().contains("returned 409");
  }

  @Test
  void aGatewaysRetryAfterDelaysAFaultNoLongerThanTheLongestBackoff() {
    rig.fail("/", new ApiAnswer(429, Map.of("Retry-After", List.of("3600")), "<html>"));
    rig.report("data", SLOW);
    rig.run(0);
    rig.heal();

    rig.run(255);
    assertThat(rig.stored("data").conditions()).isEmpty();
    rig.run(55);
    assertThat(rig.stored("data").conditions()).isEqualTo(SLOW.conditions());
  }

  @ParameterizedTest
  @CsvSource({"/leases, 429", "/leases, 503", "/events?, 429", "/events?, 503"})
  void theHeartbeatAndTheListOfEventsWaitForRetryAfter(String path, int status) {
    rig.options.heartbeat("storage", Duration.ofMinutes(5));
    rig.fail(path, new ApiAnswer(status, Map.of("Retry-After", List.of("30")), "slow down"));
    rig.restart();

    rig.run(29);
    assertThat(rig.sent(path)).hasSize(1);

    rig.run(7); // The jitter is at most 20%.
    assertThat(rig.sent(path)).hasSize(2);
  }

  @Test
  void anEventWaitsForTheRetryAfterOfA503() {
    rig.fail(EVENTS, new ApiAnswer(503, Map.of("Retry-After", List.of("30")), ""));
    rig.report("data", SLOW);

    rig.run(29);
    assertThat(rig.sent(EVENTS)).hasSize(1);

    rig.run(7); // The jitter is at most 20%.
    assertThat(rig.sent(EVENTS)).hasSize(2);
  }

  @Test
  void aWatchThatFailsIsNotBlamedOnTheClientAlone() {
    rig.isWatching = false;
    rig.report("data", SLOW);

    rig.run(600);

    assertThat(rig.warnings)
        .singleElement()
        .asString()
        .contains("differs from its cached copy", "check that the watch of PVCs works");
  }

  @Test
  void aPageThatQuotesTheEventDoesNotCountAsItsCreation() {
    rig.network =
        request ->
            request.path().contains(EVENTS)
                ? Gateways.of(200, "<pre>" + request.body() + "</pre>")
                : rig.api.handle(request);
    rig.report("data", SLOW);
    rig.run(0);

    rig.heal();
    rig.run(60);

    assertThat(rig.events("data")).containsExactly("Abnormal 1");
  }

  @Test
  void theEventOfAShortFaultSurvivesAWebPage() {
    rig.fail(EVENTS, Gateways.page(404));
    rig.report("data", SLOW);
    rig.run(2);
    rig.report("data", VolumeHealthReport.HEALTHY);
    rig.run(10);

    rig.heal();
    rig.run(120);

    assertThat(rig.events("data")).hasSize(2).startsWith("Abnormal 1");
  }

  @Test
  void theEarlierEventsAreListedAgainAfterAWebPage() {
    rig.fail("/events?", Gateways.page(404));
    rig.restart();

    rig.heal();
    rig.run(10);

    assertThat(rig.sent("/events?")).hasSize(2);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # status | body | attempts
          200 | {"metadata": {}}  | 2
          403 | <html>            | 2
          403 | {}                | 2
          401 | {"message": "no"} | 2
          408 | {"message": "no"} | 2
          409 | {"message": "no"} | 2
          410 | {"message": "no"} | 2
          429 | {"message": "no"} | 2
          403 | {"message": "no"} | 1
          200 | {"items": []}     | 1
          """)
  void onlyAListOrARejectionInAStatusEndsTheAttemptsToListEvents(
      int status, String body, int attempts) {
    rig.fail("/events?", Gateways.of(status, body));
    rig.restart();

    rig.heal();
    rig.run(10);

    assertThat(rig.sent("/events?")).hasSize(attempts);
  }
}

package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.Plans.STATUS_BODY;
import static io.github.csihealth.reconcile.fixtures.Plans.respond;
import static io.github.csihealth.reconcile.fixtures.Plans.waitSeconds;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.fixtures.SinglePvc;
import io.github.csihealth.reconcile.fixtures.WriterFixture;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How {@link ClaimHealthWriter} reads the response to a write, and when it retries. The backoff
 * doubles from 1 to 256 seconds, so attempts come at seconds 0, 1, 3, 7, 15 and 31. Content that
 * the API server itself rejects waits for an hour instead, and a new fault or a recovery waits for
 * at most two seconds, unless the response has Retry-After. In {@code degraded("Slow:1")}, Slow is
 * the reason and 1 the message.
 *
 * <p>A body without a field of a Status may be from a gateway.
 */
class WriteRetryTest {

  private final WriterFixture fixture = new WriterFixture();
  private final SinglePvc pvc = fixture.pvc;

  /** The last failure is at second 15, and starts a backoff of 16 seconds. */
  private void failFiveTimes(VolumeHealthReport report) {
    for (long second : new long[] {0, 1, 3, 7, 15}) {
      respond(fixture.planAt(second, report), 500, STATUS_BODY);
    }
  }

  @Test
  void aFailedChangeOfAMessageIsRetriedWithBackoff() {
    fixture.writeAt(0, degraded("Slow:1"));
    respond(fixture.planAt(10, degraded("Slow:2")), 500, STATUS_BODY);
    assertThat(fixture.planAt(10, degraded("Slow:2")))
        .isEqualTo(waitSeconds(1, Reason.UNAVAILABLE));
    assertThat(fixture.planAt(11, degraded("Slow:2")).write()).isPresent();
  }

  // What the API server answers

  @Test
  void aConflictIsRetriedAfterASecond() {
    Plan next = respond(fixture.planAt(0, degraded("Slow")), 409, STATUS_BODY);
    assertThat(next).isEqualTo(waitSeconds(1, Reason.BUSY));
    assertThat(fixture.planAt(0, degraded("Slow"))).isEqualTo(waitSeconds(1, Reason.BUSY));
    assertThat(fixture.planAt(1, degraded("Slow")).write()).isPresent();
  }

  @Test
  void aWriteToADeletedPvcIsNotRetried() {
    Plan write = fixture.planAt(0, degraded("Slow"));
    String gone = "{\"details\": {\"name\": \"data\", \"kind\": \"persistentvolumeclaims\"}}";
    assertThat(respond(write, 404, gone)).isEqualTo(Plan.done(Reason.GONE));
    String otherUid = "{\"details\": {\"causes\": [{\"field\": \"metadata.uid\"}]}}";
    assertThat(respond(write, 422, otherUid)).isEqualTo(Plan.done(Reason.GONE));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # status | causes | reason
          422 | {"field": "status"}, {"field": "metadata.uid"} | GONE
          422 | {"field": "metadata.annotations"}              | REFUSED
          422 | {"field": "status", "message": "metadata.uid"} | REFUSED
          400 | {"field": "metadata.uid"}                      | REFUSED
          """)
  void onlyA422ForTheUidMeansThatThePvcWasRecreated(int status, String causes, Reason reason) {
    String body = "{\"details\": {\"causes\": [" + causes + "]}}";
    assertThat(respond(fixture.planAt(0, degraded("Slow")), status, body).reason())
        .isEqualTo(reason);
  }

  @ParameterizedTest
  @ValueSource(ints = {405, 408, 410, 429, 500, 502, 503, 504})
  void onlyA404ThatNamesThePvcMeansThatItWasDeleted(int status) {
    String body = "{\"details\": {\"name\": \"data\", \"kind\": \"persistentvolumeclaims\"}}";
    Plan next = respond(fixture.planAt(0, degraded("Slow")), status, body);
    assertThat(next.reason()).isEqualTo(Reason.UNAVAILABLE);
    assertThat(next.lookAgain()).hasValue(ofSeconds(1));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "<html>no such page</html>",
        "404 page not found",
        "{\"details\": {\"name\": \"data-1\", \"kind\": \"persistentvolumeclaims\"}}",
        "{\"details\": {\"kind\": \"persistentvolumeclaims\"}}",
        "{\"details\": {\"name\": \"shop\", \"kind\": \"namespaces\"}}",
        "{\"details\": {\"name\": \"other\", \"kind\": \"persistentvolumeclaims\"}}"
      })
  void a404AboutSomethingElseDoesNotMeanThatThePvcIsGone(String body) {
    Plan next = respond(fixture.planAt(0, degraded("Slow")), 404, body);
    assertThat(next.reason()).isEqualTo(Reason.UNAVAILABLE);
    assertThat(next.problem().orElseThrow()).contains("check the address");
    assertThat(fixture.planAt(1, degraded("Slow")).write()).isPresent();
  }

  private static String statusWith(String message) {
    return "{\"kind\": \"Status\", \"message\": \"" + message + "\"}";
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 413, 415, 422})
  void rejectedContentIsNotSentAgainForAnHour(int status) {
    Plan next = respond(fixture.planAt(0, degraded("Slow:1")), status, statusWith("bad reason"));
    assertThat(next.lookAgain()).hasValue(ofSeconds(3600));
    assertThat(next.problem().orElseThrow())
        .startsWith("the API server returned " + status + ": bad reason");
    assertThat(next.reason().concernsAllClaims()).isFalse();
    assertThat(fixture.planAt(3599, degraded("Slow:1"))).isEqualTo(waitSeconds(1, Reason.REFUSED));
    assertThat(fixture.planAt(3600, degraded("Slow:1")).write()).isPresent();
  }

  @Test
  void newContentIsSentAtOnceAfterARejection() {
    respond(fixture.planAt(0, degraded("Slow:1")), 422, STATUS_BODY);
    assertThat(fixture.planAt(10, degraded("Slow:2")).write()).isPresent();
  }

  @Test
  void newContentWaitsOneSecondAfterARejection() {
    respond(fixture.planAt(0, degraded("Slow:1")), 422, STATUS_BODY);
    assertThat(fixture.planAt(0, degraded("Slow:2"))).isEqualTo(waitSeconds(1, Reason.REFUSED));
    assertThat(fixture.planAt(1, degraded("Slow:2")).write()).isPresent();
  }

  @ParameterizedTest
  @ValueSource(ints = {400, 403, 413, 415, 422})
  void aDeniedPatchIsRetriedAsSoonAsAnyMessageOrThePvcChanges(int status) {
    for (int second = 0; second < 4; second++) {
      Plan withNewMessage = fixture.planAt(second, degraded("A", "B:" + second));
      respond(withNewMessage, status, STATUS_BODY); // Throws if the plan has no write.
    }
    pvc.incrementVersion();
    assertThat(fixture.planAt(4, degraded("A", "B:3")).write())
        .as("the same content for a changed PVC")
        .isPresent();
  }

  @Test
  void aCacheThatLagsIsNoChangeOfThePvcAfterARejection() {
    String old = pvc.claim();
    fixture.writeAt(0, degraded("Slow"));

    respond(fixture.planAt(0, degraded("Down"), old), 422, STATUS_BODY);
    assertThat(fixture.planAt(10, degraded("Down"), old))
        .isEqualTo(waitSeconds(3600 - 10, Reason.REFUSED));
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          # body                | delay in seconds
          {"kind": "Status"}    | 3600
          {"kind": "Status", "message": "<nil>"} | 3600
          {"message": "no"}     | 1
          {"reason": "Invalid"} | 1
          {"details": {}}       | 1
          ''                    | 1
          {}                    | 1
          {"kind": "Error"}     | 1
          {"error": "no"}       | 1
          no                    | 1
          """)
  void aRejectionDelaysTheRetryByAnHourOnlyIfItsBodyIsAStatus(String body, long delay) {
    assertThat(respond(fixture.planAt(0, degraded("Slow")), 422, body).lookAgain())
        .hasValue(ofSeconds(delay));
  }

  @ParameterizedTest
  @ValueSource(strings = {"<html>", "\n<html>", "<!DOCTYPE html>"})
  void aWebPageMeansThatTheApiServerIsUnavailable(String page) {
    assertThat(respond(fixture.planAt(0, degraded("Slow")), 403, page).reason())
        .isEqualTo(Reason.UNAVAILABLE);
  }

  @Test
  void aRejectedRecoveryIsRetriedAfterAnHour() {
    fixture.writeAt(0, degraded("Slow"));
    respond(fixture.planAt(10, HEALTHY), 422, STATUS_BODY);
    assertThat(fixture.planAt(10 + 3599, HEALTHY).write()).isEmpty();
    assertThat(fixture.planAt(10 + 3600, HEALTHY).write()).isPresent();
  }

  @ParameterizedTest
  @CsvSource({
    // status, message, hint, reason
    "429, slow down, '',                                             UNAVAILABLE",
    "500, oops,      '',                                             UNAVAILABLE",
    "401, who?,      ; check the credentials,                        FORBIDDEN",
    "403, no,        ; allow patch on persistentvolumeclaims/status, FORBIDDEN",
    "403, admission webhook, ; ask the owner of that admission webhook or policy to let the request pass, FORBIDDEN",
    "200, other,     ; the response is not the PVC,                  UNAVAILABLE"
  })
  void serverAndAuthErrorsAreRetriedWithExponentialBackoff(
      int status, String message, String hint, Reason reason) {
    long now = 0;
    for (long delay : new long[] {1, 2, 4, 8, 16, 32, 64, 128, 256, 256}) {
      Plan next = respond(fixture.planAt(now, degraded("Slow")), status, statusWith(message));
      assertThat(next.lookAgain()).hasValue(ofSeconds(delay));
      assertThat(next.problem())
          .hasValue("the API server returned " + status + ": " + message + hint);
      assertThat(fixture.planAt(now + delay - 1, degraded("Slow")))
          .isEqualTo(waitSeconds(1, reason));
      now += delay;
    }
    // A stored write resets the backoff.
    fixture.writeAt(now, degraded("Slow"));
    assertThat(respond(fixture.planAt(now, HEALTHY), status, "").lookAgain())
        .hasValue(ofSeconds(1));
  }

  /** The early attempt at second 17 does not move the retry at second 31. */
  @Test
  void aNewFaultWaitsOnlyTwoSecondsButItsFailureContinuesTheBackoff() {
    failFiveTimes(degraded("Slow"));
    assertThat(fixture.planAt(15, degraded("Slow"))).isEqualTo(waitSeconds(16, Reason.UNAVAILABLE));

    assertThat(fixture.planAt(15, degraded("Down"))).isEqualTo(waitSeconds(2, Reason.UNAVAILABLE));
    assertThat(respond(fixture.planAt(17, degraded("Down")), 500, STATUS_BODY).lookAgain())
        .hasValue(ofSeconds(31 - 17));
    assertThat(respond(fixture.planAt(31, degraded("Down")), 500, STATUS_BODY).lookAgain())
        .hasValue(ofSeconds(32));
  }

  @Test
  void aRecoveryWaitsOnlyTwoSecondsButANewMessageWaitsForTheBackoff() {
    fixture.writeAt(0, degraded("Slow"));
    failFiveTimes(degraded("Down:1"));
    assertThat(fixture.planAt(15, degraded("Down:2")))
        .isEqualTo(waitSeconds(16, Reason.UNAVAILABLE));
    assertThat(fixture.planAt(15, HEALTHY)).isEqualTo(waitSeconds(2, Reason.UNAVAILABLE));
  }

  @ParameterizedTest
  @CsvSource({
    // status, body
    "401, {}",
    "403, blocked",
    "404, {}",
    "409, {}",
    "422, blocked",
    "503, {}"
  })
  void eachTransitionDuringAnOutageIsSentAfterTwoSeconds(int status, String body) {
    fixture.writeAt(0, degraded("Slow"));
    for (long second : new long[] {0, 1, 3, 7, 15}) {
      respond(fixture.planAt(second, degraded("Down")), status, body);
    }
    respond(fixture.planAt(17, HEALTHY), status, body);
    assertThat(fixture.planAt(19, HEALTHY).lookAgain())
        .as("the failed recovery waits for the backoff")
        .hasValue(ofSeconds(31 - 19));
    assertThat(fixture.planAt(19, degraded("Down")).write()).as("the next transition").isPresent();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStoredRecoveryOrMessageEndsTheBackoff(boolean isRecovery) {
    fixture.writeAt(0, degraded("Slow:1"));
    VolumeHealthReport report = isRecovery ? HEALTHY : degraded("Slow:2");
    failFiveTimes(report);
    fixture.writeAt(31, report);
    assertThat(respond(fixture.planAt(31, degraded("Down")), 500, STATUS_BODY).lookAgain())
        .hasValue(ofSeconds(1));
  }

  @Test
  void theRetryAfterOfAPatchForANewFaultLengthensTheBackoff() {
    failFiveTimes(degraded("Slow"));
    var headers = Map.of("Retry-After", List.of("120"));
    assertThat(respond(fixture.planAt(17, degraded("Down")), 429, headers, STATUS_BODY).lookAgain())
        .hasValue(ofSeconds(120));
    assertThat(fixture.planAt(18, degraded("Gone")))
        .isEqualTo(waitSeconds(17 + 120 - 18, Reason.UNAVAILABLE));
  }

  @Test
  void aShortRetryAfterDoesNotShortenTheBackoff() {
    failFiveTimes(degraded("Slow"));
    var headers = Map.of("Retry-After", List.of("1"));
    assertThat(respond(fixture.planAt(31, degraded("Slow")), 429, headers, STATUS_BODY).lookAgain())
        .hasValue(ofSeconds(32));
  }

  /** The retry is due at second 31, and the writer remembers the failures for another minute. */
  @Test
  void aLateRetryContinuesTheBackoff() {
    failFiveTimes(degraded("Slow"));
    assertThat(respond(fixture.planAt(90, degraded("Slow")), 500, STATUS_BODY).lookAgain())
        .hasValue(ofSeconds(32));
  }

  @ParameterizedTest
  @CsvSource({
    // status, delay in seconds
    "403, 1",
    "401, 8",
    "404, 8",
    "409, 8",
    "429, 8",
    "500, 8"
  })
  void aChangeOfThePvcShortensTheBackoffOfA403Only(int status, long delay) {
    // The last failure starts a backoff of 8 seconds.
    for (long second : new long[] {0, 1, 3, 7}) {
      respond(fixture.planAt(second, degraded("Slow")), status, STATUS_BODY);
    }
    pvc.incrementVersion();
    assertThat(fixture.planAt(7, degraded("Slow")).lookAgain()).hasValue(ofSeconds(delay));
  }

  @Test
  void aRetryAfterBeyondAnIntIsCappedToo() {
    var headers = Map.of("Retry-After", List.of("4294967296"));
    assertThat(new ApiAnswer(429, headers, "").retryAfter()).hasHours(1);
  }

  @ParameterizedTest
  @CsvSource({
    // Retry-After, delay in seconds
    "30, 30",
    "0, 1",
    "-5, 1",
    "86400, 3600",
    "soon, 1"
  })
  void retryAfterDelaysTheRetryByUpToAnHour(String retryAfter, long delay) {
    // The other header must be ignored, and the case of the name must not matter.
    var headers = Map.of("date", List.of("60"), "retry-after", List.of(retryAfter));
    Plan next = respond(fixture.planAt(0, degraded("Slow")), 429, headers, STATUS_BODY);
    assertThat(next.lookAgain()).hasValue(ofSeconds(delay));
    assertThat(fixture.planAt(delay - 1, degraded("Slow")).write()).isEmpty();
    assertThat(fixture.planAt(delay, degraded("Slow")).write()).isPresent();
  }

  @ParameterizedTest
  @CsvSource({
    // status, body, delay
    "401, {\"kind\": \"Status\"}, 600",
    "404, {\"kind\": \"Status\"}, 600",
    "409, {\"kind\": \"Status\"}, 600",
    "500, {\"kind\": \"Status\"}, 600",
    "503, {\"kind\": \"Status\"}, 600",
    "429, slow down, 256",
    "500, {},        256",
    "503, '',        256",
    "422, <html>,    256"
  })
  void anyRetryAfterCountsButWithoutAStatusOnlyUpTo256Seconds(int status, String body, long delay) {
    var headers = Map.of("Retry-After", List.of("600"));
    assertThat(respond(fixture.planAt(0, degraded("Slow")), status, headers, body).lookAgain())
        .hasValue(ofSeconds(delay));
    assertThat(fixture.planAt(0, degraded("Down")).lookAgain()).hasValue(ofSeconds(delay));
  }

  @Test
  void theRetryAfterAConnectionErrorWritesTheNewestReport() {
    Plan next =
        fixture.planAt(0, degraded("Slow")).write().orElseThrow().failed(new IOException("reset"));
    assertThat(next.lookAgain()).hasValue(ofSeconds(1));
    assertThat(next.problem()).hasValueSatisfying(problem -> assertThat(problem).contains("reset"));
    assertThat(fixture.planAt(1, degraded("Down")).write().orElseThrow().body()).contains("Down");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "<html>",
        "5",
        "[]",
        "{}",
        "{\"metadata\": {\"uid\": \"u2\"}}",
        "{\"kind\": \"Status\", \"metadata\": {\"uid\": \"u1\"}}",
        "{\"metadata\": {\"uid\": \"u1\"}} oops"
      })
  void aResponseThatIsNotAPvcIsAFailure(String body) {
    Plan next = respond(fixture.planAt(0, degraded("Slow")), 200, body);
    assertThat(next.lookAgain()).hasValue(ofSeconds(1));
    assertThat(next.problem()).isPresent();
  }

  @Test
  void healthThatAWebhookChangedIsNotDropped() {
    Plan plan = fixture.planAt(0, degraded("Slow:secret"));
    var response =
        (ObjectNode) Response.parse(pvc.patch(plan.write().orElseThrow()).replace("secret", "*"));
    response.put("kind", "PersistentVolumeClaim");
    assertThat(respond(plan, 200, response.toString()).reason()).isEqualTo(Reason.STORED);
  }

  @Test
  void anErrorStatusIsAFailureEvenIfTheBodyIsThePvc() {
    assertThat(respond(fixture.planAt(0, degraded("Slow")), 500, pvc.claim()).lookAgain())
        .hasValue(ofSeconds(1));
  }

  @ParameterizedTest
  @ValueSource(ints = {301, 302, 303, 307, 308})
  void aRedirectIsAFailureEvenIfTheBodyIsThePvc(int status) {
    Plan next = respond(fixture.planAt(0, degraded("Slow")), status, pvc.claim());
    assertThat(next.problem().orElseThrow()).contains("that is a redirect");
    assertThat(next.reason()).isEqualTo(Reason.UNAVAILABLE);
    assertThat(next.lookAgain()).hasValue(ofSeconds(1));
  }

  @Test
  void aLongResponseIsTruncatedInTheProblem() {
    Plan next = respond(fixture.planAt(0, degraded("Slow")), 500, "x".repeat(9999));
    assertThat(next.problem().orElseThrow())
        .as("500 characters of the body, and a prefix")
        .hasSizeLessThan(600)
        .endsWith("x...");
  }

  @Test
  void aServerErrorDelaysNewContentToo() {
    respond(fixture.planAt(0, degraded("Slow")), 500, STATUS_BODY);
    // The second failure delays even a new fault for two seconds, until second 3.
    respond(fixture.planAt(1, degraded("Slow")), 500, STATUS_BODY);
    assertThat(fixture.planAt(2, degraded("Down"))).isEqualTo(waitSeconds(1, Reason.UNAVAILABLE));
  }

  /** Without the header, other content would be sent after a second. */
  @Test
  void aRejectionWithRetryAfterHoldsBackOtherContentToo() {
    respond(
        fixture.planAt(0, degraded("Slow")),
        403,
        Map.of("Retry-After", List.of("30")),
        STATUS_BODY);
    assertThat(fixture.planAt(10, degraded("Down")))
        .isEqualTo(waitSeconds(30 - 10, Reason.FORBIDDEN));
  }

  @Test
  void theHourAfterARejectionWithRetryAfterHoldsBackNoOtherContent() {
    respond(
        fixture.planAt(0, degraded("Slow")),
        422,
        Map.of("Retry-After", List.of("30")),
        STATUS_BODY);
    assertThat(fixture.planAt(29, degraded("Down"))).isEqualTo(waitSeconds(1, Reason.REFUSED));
    assertThat(fixture.planAt(30, degraded("Down")).write()).isPresent();
  }

  @ParameterizedTest
  @CsvSource({"400, 500", "422, 429", "413, 401", "400, 403"})
  void theHourAfterARejectionEndsWithTheNextAttempt(int rejection, int failure) {
    respond(fixture.planAt(0, degraded("Slow")), rejection, STATUS_BODY);
    assertThat(respond(fixture.planAt(10, degraded("Down")), failure, STATUS_BODY).lookAgain())
        .hasValue(ofSeconds(2));
    assertThat(fixture.planAt(12, degraded("Down")).write()).isPresent();
  }

  @Test
  void aRejectedFaultThatEndsAndReturnsDoesNotWaitForTheHour() {
    respond(fixture.planAt(0, degraded("Slow")), 422, STATUS_BODY);
    assertThat(fixture.planAt(10, VolumeHealthReport.HEALTHY).write()).isEmpty();
    assertThat(fixture.planAt(20, degraded("Slow")).write()).isPresent();
  }

  @Test
  void aMissingNamespaceIsNamedInTheProblem() {
    // This namespace has the PVC's name, so only the kind shows that the 404 is not about the PVC.
    String body = "{\"details\": {\"name\": \"data\", \"kind\": \"namespaces\"}}";
    assertThat(respond(fixture.planAt(0, degraded("Slow")), 404, body).problem().orElseThrow())
        .contains("the namespace does not exist");
    assertThat(respond(fixture.planAt(1, degraded("Slow")), 500, body).problem().orElseThrow())
        .doesNotContain("does not exist");
    assertThat(
            respond(fixture.planAt(3, degraded("Slow")), 404, STATUS_BODY).problem().orElseThrow())
        .doesNotContain("does not exist");
  }

  @Test
  void a404OfAGatewayHoldsBackOtherContentToo() {
    respond(fixture.planAt(0, degraded("Slow")), 404, "");
    // The second failure delays even a new fault for two seconds, until second 3.
    respond(fixture.planAt(1, degraded("Slow")), 404, "");
    assertThat(fixture.planAt(2, degraded("Down"))).isEqualTo(waitSeconds(1, Reason.UNAVAILABLE));
  }
}

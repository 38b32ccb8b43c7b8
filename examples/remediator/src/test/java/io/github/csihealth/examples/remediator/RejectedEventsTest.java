package io.github.csihealth.examples.remediator;

import static io.github.csihealth.examples.remediator.RemediatorFixture.CONSENT;
import static io.github.csihealth.examples.remediator.RemediatorFixture.HOUR;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** No PVC is deleted without its Events, but a rejected Event does not stop a later step. */
@Timeout(600)
@Tag("slow")
class RejectedEventsTest {
  @AutoClose private final RemediatorFixture remediator = new RemediatorFixture();
  private final InMemoryApiServer server = remediator.server();
  private final Database database = remediator.database();

  @ParameterizedTest
  @CsvSource({
    // status code, message
    "404, namespace shop not found",
    "403, namespace shop is being terminated"
  })
  void theEventsOfADeletedNamespaceDoNotHoldUpAReplacement(int code, String message) {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching("create", "events", ""),
        Fault.status(code, message));
    remediator.startActing();
    database.runClusterUntil(() -> !database.hasPod("db-0"));
  }

  @ParameterizedTest
  @CsvSource({
    // reason of the rejected Event, status code
    "DeletingPod, 400",
    "CreatingClaim, 403",
    "VolumeReplaced, 422"
  })
  void aRejectedEventDoesNotStopAReplacementThatHasDeletedThePvc(String reason, int code) {
    database.start("db-0", CONSENT);
    String volume = database.volumeName("db-0");
    database.failDisk("db-0", HOUR);
    failEvents(Integer.MAX_VALUE, reason, code);
    remediator.startActing();
    database.runClusterUntil(
        () -> eventAttempts(reason) > 0 && !remediator.hasReplacementRecord(volume));
    assertThat(database.eventReasons())
        .as("the other four steps")
        .hasSize(4)
        .doesNotContain(reason);
  }

  @Test
  void anEventIsRetriedAfterAServerError() {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    failEvents(/* times= */ 1, "CreatingClaim", 500);
    remediator.startActing();
    remediator.awaitEvent("VolumeReplaced");
    assertThat(database.eventReasons()).contains("CreatingClaim");
  }

  @ParameterizedTest
  @ValueSource(strings = {"ReplacingVolume", "DeletingClaim"})
  void noPvcIsDeletedWithoutItsEvents(String reason) {
    database.start("db-0", CONSENT);
    database.failDisk("db-0", HOUR);
    failEvents(Integer.MAX_VALUE, reason, 400);
    remediator.startActing();
    // Wait until the Event was retried twice, or the replacement has wrongly continued.
    database.runClusterUntil(() -> eventAttempts(reason) > 2 || eventAttempts("DeletingPod") > 0);
    assertThat(server.requestCount("delete", "persistentvolumeclaims", "")).isZero();
  }

  private void failEvents(int times, String reason, int code) {
    server.failNext(times, eventWith(reason), Fault.status(code, "Denied"));
  }

  private long eventAttempts(String reason) {
    return server.requests().stream().filter(eventWith(reason)).count();
  }

  private static Predicate<ApiRequest> eventWith(String reason) {
    return ApiRequest.matching("create", "events", "")
        .and(request -> request.body().contains('"' + reason + '"'));
  }
}

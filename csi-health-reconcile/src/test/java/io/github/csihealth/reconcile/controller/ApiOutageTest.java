package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The PVC controller on an API server that fails for a long time, or for many PVCs. The controller
 * has ten slots for concurrent patches. A patch without a response holds its slot for 30 seconds.
 */
class ApiOutageTest {
  /** In place of a status code, this stands for a request that gets no response. */
  private static final int SILENT = -1;

  /** A backoff that doubles from 1 to 256 seconds allows 22 attempts. Three more are slack. */
  private static final int MAX_ATTEMPTS_IN_AN_HOUR = 25;

  private final ClaimControllerFixture fixture = new ClaimControllerFixture();

  /** Fails the requests whose path contains this text, each with another message. */
  private void failRequests(String path, int status) {
    fixture.respondWith(request -> {
      if (!request.path().contains(path)) {
        return fixture.api.handle(request);
      } else if (status == SILENT) {
        return null;
      }
      return new ApiAnswer(status, Map.of(), "request " + fixture.sent().size());
    });
  }

  private List<String> createPvcs(String namespace, int count) {
    List<String> names = IntStream.range(0, count).mapToObj(i -> namespace + "." + i).toList();
    names.forEach(fixture::create);
    return names;
  }

  @ParameterizedTest
  @ValueSource(ints = {SILENT, 403, 422, 500})
  void anHourOfFailuresFromTheStartIsFewRequestsAndFewLines(int status) {
    List<String> names = createPvcs("shop", 100);
    failRequests("/", status);
    fixture.restart();
    names.forEach(name -> fixture.report(name, LOST));
    fixture.runSeconds(3600);
    assertThat(fixture.sent(PATCHES))
        .hasSizeLessThanOrEqualTo(MAX_ATTEMPTS_IN_AN_HOUR * names.size());
    assertThat(fixture.sent("/events"))
        .hasSizeLessThanOrEqualTo(MAX_ATTEMPTS_IN_AN_HOUR * names.size());
    assertThat(fixture.warnings()).as("far fewer lines than PVCs").hasSizeBetween(2, 25);

    fixture.healNetwork();
    // Each retry is due within the longest backoff, which is about five minutes.
    fixture.runSeconds(360);
    for (String name : names) {
      assertThat(fixture.stored(name).conditions()).isEqualTo(LOST.faults());
      assertThat(fixture.events(name)).isNotEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {SILENT, 500})
  void retriesForHalfOfThePvcsDoNotCrowdOutTheOtherHalf(int status) {
    fixture.options.rateLimit(/* qps= */ 0.2, /* burst= */ 1);
    List<String> down = createPvcs("down", 100);
    List<String> up = createPvcs("up", 100);
    fixture.restart();
    failRequests("/down/", status);
    down.forEach(name -> fixture.report(name, LOST));
    fixture.runSeconds(1200);

    // At this rate, 100 patches take 500 seconds, or 1000 if retries get half of the turns.
    up.forEach(name -> fixture.report(name, SLOW));
    fixture.clearSent();
    fixture.runSeconds(1100);
    for (String name : up) {
      assertThat(fixture.stored(name).conditions()).isEqualTo(SLOW.faults());
      assertThat(fixture.events(name)).isNotEmpty();
    }
    // The rate allows 220 patches in 1100 seconds, and the retries get about half of them.
    assertThat(fixture.sent("/down/persistentvolumeclaims/").size()).isGreaterThan(90);
  }

  @Test
  void retriesThatHangLeaveHalfOfTheSlotsFree() {
    List<String> down = createPvcs("down", 200);
    List<String> up = createPvcs("up", 10);
    fixture.restart();
    failRequests("/down/", SILENT);
    down.forEach(name -> fixture.report(name, LOST));
    // First attempts get at least five slots, so all are sent within 200 / 5 * 30 = 1200 seconds.
    // After that, only retries are left.
    fixture.runSeconds(1210);
    up.forEach(name -> fixture.report(name, SLOW));
    fixture.clearSent();
    fixture.runSeconds(3);
    assertThat(fixture.sent("/up/persistentvolumeclaims/")).hasSameSizeAs(up);
    assertThat(fixture.sent("/up/events")).hasSameSizeAs(up);
    fixture.clearSent();
    fixture.runSeconds(30);
    assertThat(fixture.sent(PATCHES)).as("half of the ten slots").hasSize(5);
  }

  /**
   * The first patch is a trial, which tests the feature gate while the other PVCs wait. If it has
   * no response after five seconds, all PVCs go ahead, instead of waiting for one trial after
   * another.
   */
  @Test
  void trialsOfTheFeatureGateThatHangDoNotHoldUpOtherPvcsOneAfterAnother() {
    List<String> down = createPvcs("down", 30);
    fixture.create("data");
    fixture.restart();
    failRequests("/down/", SILENT);
    down.forEach(name -> fixture.report(name, LOST));
    fixture.report("data", SLOW);
    fixture.runSeconds(45); // The first patches that hang free their slots after 30 seconds.
    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
  }

  @Test
  void aRetryDoesNotWaitForABacklogOfFirstAttempts() {
    fixture.create("data");
    fixture.restart();
    failRequests(PATCHES, 500);
    fixture.report("data", LOST);
    fixture.runNow();
    fixture.healNetwork();
    fixture.createAndReportMany(100, SLOW);
    // The retry is due after a second, while the backlog takes far longer at 5 patches a second.
    fixture.runSeconds(3);
    assertThat(fixture.stored("data").conditions()).isEqualTo(LOST.faults());
  }

  @Test
  void aSingleSlotServesRetriesToo() {
    fixture.options.maxConcurrentRequests(1);
    fixture.create("data");
    fixture.restart();
    fixture.respondTo(PATCHES, FakeApiServer.status(500));
    fixture.report("data", SLOW);
    fixture.runSeconds(10);
    fixture.healNetwork();
    fixture.runSeconds(30);
    assertThat(fixture.stored("data").isHealthy()).isFalse();
  }
}

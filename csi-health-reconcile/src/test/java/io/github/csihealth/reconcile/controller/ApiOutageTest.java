package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.ControllerRig.LOST;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerRig.SLOW;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import io.github.csihealth.reconcile.fixtures.SimulatedApi;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The PVC controller on an API server that fails for a long time, or for many PVCs. */
class ApiOutageTest {
  /** In place of a status code, this stands for a request that gets no response. */
  private static final int SILENT = -1;

  private final ControllerRig rig = new ControllerRig();

  /** Fails the requests whose path contains this text, each with another message. */
  private void fail(String path, int status) {
    rig.network =
        request -> {
          if (!request.path().contains(path)) {
            return rig.api.handle(request);
          } else if (status == SILENT) {
            return null;
          }
          return new ApiAnswer(status, Map.of(), "request " + rig.sent.size());
        };
  }

  private List<String> create(String namespace, int count) {
    List<String> names = IntStream.range(0, count).mapToObj(i -> namespace + "." + i).toList();
    names.forEach(rig::create);
    return names;
  }

  @ParameterizedTest
  @ValueSource(ints = {SILENT, 403, 422, 500})
  void anHourOfFailuresFromTheStartIsFewRequestsAndFewLines(int status) {
    List<String> names = create("shop", 100);
    fail("", status);
    rig.restart();
    names.forEach(name -> rig.report(name, LOST));
    rig.run(3600);
    assertThat(rig.sent(PATCHES)).hasSizeLessThanOrEqualTo(25 * names.size());
    assertThat(rig.sent("/events")).hasSizeLessThanOrEqualTo(25 * names.size());
    assertThat(rig.warnings).hasSizeBetween(2, 25);

    rig.heal();
    rig.run(status == 422 ? 1000 : 360); // An invalid patch is retried only after an hour.
    for (String name : names) {
      assertThat(rig.stored(name).conditions()).isEqualTo(LOST.conditions());
      assertThat(rig.events(name)).isNotEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {SILENT, 500})
  void retriesForHalfOfThePvcsDoNotCrowdOutTheOtherHalf(int status) {
    rig.options.rateLimit(0.2, 1);
    List<String> down = create("down", 100);
    List<String> up = create("up", 100);
    rig.restart();
    fail("/down/", status);
    down.forEach(name -> rig.report(name, LOST));
    rig.run(1200);

    // At this rate, 100 requests take 500 seconds, and twice as long with every other turn.
    up.forEach(name -> rig.report(name, SLOW));
    rig.sent.clear();
    rig.run(1100);
    for (String name : up) {
      assertThat(rig.stored(name).conditions()).isEqualTo(SLOW.conditions());
      assertThat(rig.events(name)).isNotEmpty();
    }
    assertThat(rig.sent("/down/persistentvolumeclaims/").size()).isGreaterThan(90);
  }

  @Test
  void retriesThatHangLeaveHalfOfTheSlotsFree() {
    List<String> down = create("down", 200);
    List<String> up = create("up", 10);
    rig.restart();
    fail("/down/", SILENT);
    down.forEach(name -> rig.report(name, LOST));
    rig.run(1210);
    up.forEach(name -> rig.report(name, SLOW));
    rig.sent.clear();
    rig.run(3);
    assertThat(rig.sent("/up/persistentvolumeclaims/")).hasSize(10);
    assertThat(rig.sent("/up/events")).hasSize(10);
    rig.sent.clear();
    rig.run(30);
    assertThat(rig.sent(PATCHES)).hasSize(5);
  }

  @Test
  void trialsOfTheFeatureGateThatHangDoNotHoldUpOtherPvcsOneAfterAnother() {
    List<String> down = create("down", 30);
    rig.create("data");
    rig.restart();
    fail("/down/", SILENT);
    down.forEach(name -> rig.report(name, LOST));
    rig.report("data", SLOW);
    rig.run(45);
    assertThat(rig.stored("data").conditions()).isEqualTo(SLOW.conditions());
  }

  @Test
  void aRetryDoesNotWaitForABacklogOfFirstAttempts() {
    rig.create("data");
    rig.restart();
    fail(PATCHES, 500);
    rig.report("data", LOST);
    rig.run(0);
    rig.heal();
    rig.reportMany(100, SLOW);
    rig.run(3);
    assertThat(rig.stored("data").conditions()).isEqualTo(LOST.conditions());
  }

  @Test
  void aSingleSlotServesRetriesToo() {
    rig.options.maxConcurrentRequests(1);
    rig.create("data");
    rig.restart();
    rig.fail(PATCHES, SimulatedApi.status(500));
    rig.report("data", SLOW);
    rig.run(10);
    rig.heal();
    rig.run(30);
    assertThat(rig.stored("data").isHealthy()).isFalse();
  }
}

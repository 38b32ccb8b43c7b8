package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The owner of a PVC may reset its annotations again and again, on a cluster that needs them. */
class RemovedAnnotationTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  @BeforeEach
  void storeAFault() {
    fixture.api.disableGate();
    fixture.report("data", LOST);
    fixture.runNow();
  }

  /** Lets the time pass without a call of the controller, and then removes the health. */
  private void removeAfterSeconds(int seconds) {
    fixture.skipSeconds(seconds);
    fixture.api.stripHealth("data");
    fixture.runNow();
  }

  private void assertFaultIsBack() {
    assertThat(fixture.stored("data")).isEqualTo(new VolumeHealthStatus(LOST.faults(), T0));
  }

  private List<String> warningsAboutRepeats() {
    return fixture.warnings().stream().filter(line -> line.contains("keep being undone")).toList();
  }

  @ParameterizedTest
  @ValueSource(ints = {50, 60, 120, 1200, 7200})
  void aSlowRemovalIsUndoneAtOnceAndLoggedOnceItRepeats(int seconds) {
    removeAfterSeconds(seconds);
    assertThat(warningsAboutRepeats()).isEmpty();

    for (int round = 0; round < 30; round++) {
      removeAfterSeconds(seconds);
      assertFaultIsBack();
      assertThat(warningsAboutRepeats()).singleElement().asString().doesNotContain("backing off");
    }
  }

  @Test
  void aTransitionForgetsEarlierRemovals() {
    removeAfterSeconds(60);
    fixture.reportAndSettle("data", SLOW);

    removeAfterSeconds(60);

    assertThat(warningsAboutRepeats()).isEmpty();
  }

  @Test
  void newMessagesAreNoRemovals() {
    for (int round = 0; round < 5; round++) {
      fixture.report("data", degraded("Slow:" + round));
      fixture.runSeconds(400);
    }

    assertThat(fixture.warnings()).isEmpty();
  }

  @Test
  void newMessagesDoNotMakeASlowRemovalLookPrompt() {
    for (int round = 0; round < 30; round++) {
      fixture.report("data", degraded("Slow:" + round));
      fixture.runNow();
      removeAfterSeconds(60);
      assertThat(fixture.stored("data").isHealthy()).isFalse();
    }
  }

  @Test
  void theBackoffOfAFightEndsWithTheFirstSlowRemoval() {
    for (int round = 0; round < 600; round++) {
      removeAfterSeconds(1);
    }
    fixture.runSeconds(400); // The last write waits for the longest backoff.

    for (int round = 0; round < 30; round++) {
      removeAfterSeconds(60);
      assertFaultIsBack();
    }
  }

  /** Each of these PVCs waits for two minutes in the queue before its health is restored. */
  @Test
  void promptRemovalsAreBackedOffInABacklogToo() {
    fixture.options.rateLimit(/* qps= */ 0.25, /* burst= */ 1);
    fixture.restart();
    fixture.createAndReportMany(30, SLOW);
    keepRemovingAllForSeconds(2400);
    fixture.clearSent();

    keepRemovingAllForSeconds(1200);

    assertThat(fixture.sent(PATCHES)).as("of the 300 that the limit allows").hasSizeLessThan(160);
  }

  private void keepRemovingAllForSeconds(int seconds) {
    for (int second = 0; second < seconds; second += 2) {
      fixture.runSeconds(2);
      fixture.api.claimNames().forEach(fixture.api::stripHealth);
    }
  }

  @Test
  void twoControllersThatFightBackOff() {
    var rival = ClaimHealthController.builder(FakeApiServer.DRIVER).log((_, _) -> {}).build();
    rival.observe(fixture.api.volume("data"));
    rival.observe(fixture.api.claim("data"));
    rival.report("data", SLOW, fixture.now());
    var patchesOfRival = new ArrayList<ControllerRequest>();
    for (int second = 0; second < 3600; second++) {
      rival.observe(fixture.api.claim("data"));
      rival.sendDue(
          request -> {
            patchesOfRival.add(request);
            return fixture.api.handle(request);
          },
          fixture::now);
      fixture.runSeconds(1);
    }

    assertThat(patchesOfRival)
        .filteredOn(ClaimControllerFixture::isAnnotationPatch)
        .hasSizeBetween(10, 25);
    assertThat(fixture.sent(PATCHES))
        .filteredOn(sent -> ClaimControllerFixture.isAnnotationPatch(sent.request()))
        .hasSizeBetween(10, 25);
  }
}

package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.Reachable;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The PVC controller keeps state only as long as its object lives. */
class ObjectLifetimeTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  /** The controller loses sight of the PVC or of its PV. Meanwhile the health is removed. */
  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aPvcThatReturnsDoesNotGetItsOldFailureBack(boolean isPvcForgotten) {
    fixture.report("data", OFFLINE);
    fixture.runSeconds(10);
    fixture.pauseWatch();
    if (isPvcForgotten) {
      fixture.controller().forgetClaim(fixture.api.claim("data").uid());
    } else {
      fixture.controller().forgetVolume("data");
    }
    fixture.api.stripHealth("data");
    fixture.clearSent();
    fixture.runSeconds(24 * 3600);
    fixture
        .controller()
        .observeAll(List.of(fixture.api.claim("data")), List.of(fixture.api.volume("data")));
    fixture.runSeconds(600);
    assertThat(fixture.sent()).isEmpty();
  }

  @Test
  void aReportWaitsForItsPvcForMinutesOnly() {
    fixture.report("soon", SLOW);
    fixture.report("late", SLOW);
    fixture.runSeconds(60);
    fixture.create("soon");
    fixture.runSeconds(3600);
    assertThat(Reachable.strings(fixture.controller())).doesNotContain("late");
    fixture.create("late");
    fixture.runSeconds(60);
    assertThat(fixture.controller().snapshot().unhealthyClaims()).containsOnlyKeys("shop/soon");
  }

  @ParameterizedTest
  @CsvSource({
    // seconds until the PVC is created, isStored
    "599, true",
    "600, false"
  })
  void aReportWaitsTenMinutesForItsPvc(int seconds, boolean isStored) {
    fixture.report("late", SLOW);
    fixture.runSeconds(seconds);
    fixture.runNow(); // Observing a PVC does not tell the controller the time.
    fixture.create("late");
    fixture.runSeconds(1);
    assertThat(fixture.stored("late").conditions().equals(SLOW.faults())).isEqualTo(isStored);
  }

  /** The successor takes over the open Warning of its predecessor, and keeps it for an hour. */
  @Test
  void eventsOfPvcsThatWereDeletedBeforeARestartAreForgotten() {
    fixture.report("data", SLOW);
    fixture.runSeconds(10);
    fixture.api.deleteAllClaims();
    fixture.options.after(fixture.controller());
    fixture.restart();
    fixture.runSeconds(3600 - 100);
    fixture.runNow(); // An idle controller tidies up only when it is called.
    assertThat(Reachable.strings(fixture.controller())).contains("data");
    fixture.runSeconds(100 + 1);
    fixture.runNow();
    assertThat(Reachable.strings(fixture.controller())).doesNotContain("data");
  }

  @Test
  void theDeletionOfAnUnknownObjectChangesNothing() {
    fixture.controller().forgetClaim("unknown");
    fixture.controller().forgetVolume("unknown");
    assertThat(fixture.controller().volumes()).containsExactly("data");
  }

  @Test
  void aPvThatIsRecreatedWithAnotherHandleLeavesNothingOfTheOldOne() {
    fixture.observeVolume("data", FakeApiServer.DRIVER, "old-handle", /* isBound= */ true);
    fixture.observeVolume("data", FakeApiServer.DRIVER, "new-handle", /* isBound= */ true);
    assertThat(fixture.controller().volumes()).containsExactly("new-handle");
    assertThat(Reachable.strings(fixture.controller())).doesNotContain("old-handle");
  }

  @ParameterizedTest
  @CsvSource({
    // driver, isBound; the controller's driver is disk.example.com
    "disk.example.com, false",
    "tape.example.com, true"
  })
  void aForgottenPvcWithoutABoundPvOfTheDriverIsNotLogged(String driver, boolean isBound) {
    fixture.report("data", OFFLINE);
    fixture.runSeconds(10);
    fixture.observeVolume("data", driver, "data", isBound);
    fixture.controller().forgetClaim(fixture.api.claim("data").uid());
    fixture.runSeconds(10);
    assertThat(fixture.warnings()).isEmpty();
  }

  @Test
  void aReportWithoutAPvcIsDroppedOnceAPollOmitsItOrItsVolumeIsMissing() {
    fixture.controller().report(Map.of("omitted", SLOW, "missing", SLOW), fixture.now());
    fixture.controller().reportMissing(List.of("missing"), fixture.now());
    assertThat(Reachable.strings(fixture.controller()))
        .contains("omitted")
        .doesNotContain("missing");
    fixture.controller().report(Map.of(), fixture.now()); // A poll without any volume.
    assertThat(Reachable.strings(fixture.controller())).doesNotContain("omitted");
  }

  @Test
  void aRecentReportWaitsWhileItsPvIsNotBound() {
    fixture.report("data", SLOW);
    fixture.observeVolume("data", FakeApiServer.DRIVER, "data", /* isBound= */ false);
    fixture.observeVolume("data", FakeApiServer.DRIVER, "data", /* isBound= */ true);
    assertThat(fixture.controller().snapshot().unhealthyClaims()).containsOnlyKeys("shop/data");
  }

  @Test
  void observeAllForgetsTheObjectsThatItOmits() {
    fixture.create("kept");
    fixture.reportAndSettle("data", SLOW);
    fixture
        .controller()
        .observeAll(List.of(fixture.api.claim("kept")), List.of(fixture.api.volume("kept")));
    assertThat(fixture.controller().volumes()).containsExactly("kept");
    assertThat(fixture.controller().nextWakeUp()).isEmpty();
  }

  @Test
  void aPvcThatIsRecreatedGetsNothingOfTheOldOne() {
    fixture.reportAndSettle("data", SLOW);
    String oldUid = fixture.api.claim("data").uid();
    fixture.api.create("data"); // With a new UID, which the controller's PV does not name yet.
    fixture.runSeconds(60);
    assertThat(fixture.controller().volumes()).isEmpty();
    assertThat(fixture.controller().snapshot().unhealthyClaims()).isEmpty();
    fixture.controller().observe(fixture.api.volume("data"));
    fixture.runSeconds(60);
    assertThat(fixture.stored("data").conditions()).isEmpty();
    assertThat(Reachable.strings(fixture.controller())).doesNotContain(oldUid);
  }

  @Test
  void aDeletedPvcLeavesNothingBehind() {
    fixture
        .options
        .heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5))
        .explicitHealth(true);
    fixture.api.disableGate(); // The controller also remembers whose writes were dropped.
    fixture.restart();
    fixture.reportAndSettle("data", HEALTHY, SLOW);
    String uid = fixture.api.claim("data").uid();
    fixture.controller().observeAll(List.of(), List.of());
    assertThat(Reachable.strings(fixture.controller()))
        .doesNotContain(uid, "data", "shop/data", "shop");
  }

  @Test
  void aReportDoesNotWaitForItsPvcBeyondTenMinutesOrTheNextPoll() {
    fixture.report("omitted", SLOW);
    fixture.controller().report(Map.of("late", SLOW), fixture.now()); // A poll without "omitted".
    fixture.create("omitted");
    // This unrelated report only tells the controller that ten minutes have passed.
    fixture.controller().report("data", HEALTHY, T0.plusSeconds(600));
    fixture.create("late");
    assertThat(fixture.controller().snapshot().unhealthyClaims()).isEmpty();
  }

  @Test
  void unrelatedAnnotationsAreNotKeptInMemory() {
    fixture.api.patch("data", "{'metadata': {'annotations': {'last-applied': 'large'}}}");
    fixture.deliver();
    assertThat(Reachable.strings(fixture.controller())).doesNotContain("large");
  }
}

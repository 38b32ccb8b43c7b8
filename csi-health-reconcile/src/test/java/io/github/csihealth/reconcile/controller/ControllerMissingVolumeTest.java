package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.reconcile.fixtures.Conditions.LOST;
import static io.github.csihealth.reconcile.fixtures.Conditions.OFFLINE;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.withFailedCheck;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.EVENTS;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.PATCHES;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A volume that the driver no longer finds. The handle "unbound" belongs to no PVC. */
class ControllerMissingVolumeTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  private void reportMissingAndRunAMinute() {
    fixture.controller().reportMissing(List.of("data", "unbound"), fixture.now());
    fixture.runSeconds(60);
  }

  private void reportAndRunAMinute(VolumeHealthReport report) {
    fixture.report("data", report);
    fixture.runSeconds(60);
  }

  @Test
  void withoutTheConditionAMissingVolumeGetsOnlyARetriedEventAndAMetric() {
    fixture.options.missingVolumeCondition(false);
    fixture.restart();
    fixture.respondTo(EVENTS, new ApiAnswer(503, Map.of(), ""));
    reportMissingAndRunAMinute();
    fixture.healNetwork();
    fixture.runSeconds(600);
    reportMissingAndRunAMinute();
    assertThat(fixture.events("data")).containsExactly("NotFound 1");
    assertThat(fixture.controller().snapshot().missingClaims()).containsExactly("shop/data");
    assertThat(fixture.controller().snapshot().unhealthyClaims()).isEmpty();
    assertThat(fixture.controller().snapshot().unknownReportsTotal()).isZero();
    assertThat(fixture.controller().unhealthyVolumes()).containsExactly("data");

    reportAndRunAMinute(VolumeHealthReport.HEALTHY);
    assertThat(fixture.events("data")).containsExactly("NotFound 1", "Recovered 1");
    assertThat(fixture.controller().snapshot().missingClaims()).isEmpty();
    assertThat(fixture.sent(PATCHES)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theVolumeNotFoundConditionIsOptionalAndClearsNoOther(boolean enabled) {
    fixture.options.missingVolumeCondition(enabled);
    fixture.restart();
    reportAndRunAMinute(LOST);
    reportMissingAndRunAMinute();
    assertThat(fixture.stored("data").conditions())
        .extracting(VolumeHealthCondition::reason)
        .isEqualTo(enabled ? List.of("Lost", "VolumeNotFound") : List.of("Lost"));

    reportAndRunAMinute(LOST);
    assertThat(fixture.stored("data").conditions()).isEqualTo(LOST.faults());
    assertThat(fixture.events("data")).containsExactly("NotFound 1", "Abnormal 2");
  }

  @Test
  void withoutTheConditionEachMissingVolumeKeepsItsFaults() {
    fixture.options.missingVolumeCondition(false);
    fixture.create("logs");
    reportAndRunAMinute(SLOW);
    fixture.restart();

    fixture.controller().reportMissing(List.of("unbound", "data", "logs"), fixture.now());
    fixture.runSeconds(60);

    assertThat(fixture.stored("data").conditions()).isEqualTo(SLOW.faults());
    assertThat(fixture.stored("logs").conditions()).isEmpty();
    assertThat(fixture.controller().snapshot().missingClaims())
        .containsExactlyInAnyOrder("shop/data", "shop/logs");
  }

  @Test
  void theVolumeNotFoundConditionIsInaccessibleAndJoinsTheFaultsFromBeforeARestart() {
    reportAndRunAMinute(OFFLINE);
    fixture.restart();

    reportMissingAndRunAMinute();

    assertThat(fixture.stored("data").conditions())
        .extracting(condition -> condition.status() + "/" + condition.reason())
        .containsExactly("INACCESSIBLE/Offline", "INACCESSIBLE/VolumeNotFound");
    assertThat(fixture.controller().snapshot().missingClaims()).containsExactly("shop/data");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theConditionSurvivesARestartAndEndsWithTheNextReport(boolean hasGate) {
    fixture.api.setGateEnabled(hasGate);
    reportMissingAndRunAMinute();
    fixture.restart();
    fixture.reportFailedPoll();
    fixture.runSeconds(600);
    assertThat(storedReasons()).containsExactly("VolumeNotFound");
    assertThat(fixture.controller().snapshot().unhealthyClaims()).containsOnlyKeys("shop/data");
    assertThat(fixture.controller().unhealthyVolumes()).containsExactly("data");

    reportAndRunAMinute(VolumeHealthReport.HEALTHY);
    assertThat(storedReasons()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aPartlyUnknownReportEndsTheConditionButAWhollyUnknownOneDoesNot(boolean hasGate) {
    fixture.api.setGateEnabled(hasGate);
    reportAndRunAMinute(LOST);
    reportMissingAndRunAMinute();

    reportAndRunAMinute(VolumeHealthReport.UNKNOWN);
    assertThat(storedReasons()).containsExactly("Lost", "VolumeNotFound");

    reportAndRunAMinute(withFailedCheck(SLOW));
    assertThat(storedReasons()).containsExactly("Lost", "Slow");
  }

  @Test
  void theConditionDoesNotReplaceTheDriversOwnOrLendItsAgeToIt() {
    var own = new VolumeHealthCondition(INACCESSIBLE, "VolumeNotFound", "no such LUN");
    reportMissingAndRunAMinute();
    Instant reportedAt = fixture.now();
    reportAndRunAMinute(VolumeHealthReport.of(own));
    var expected = new VolumeHealthStatus(List.of(own), reportedAt);
    assertThat(fixture.stored("data")).isEqualTo(expected);

    reportMissingAndRunAMinute();
    fixture.runSeconds(600);
    assertThat(fixture.stored("data")).isEqualTo(expected);
  }

  /** The volume has moved to another node, whose monitor finds it healthy. */
  @Test
  void aConditionThatAnotherWriterHasClearedIsNotRestored() {
    reportMissingAndRunAMinute();
    fixture.clearSent();

    fixture.api.stripHealth("data");
    for (int minute = 0; minute < 60; minute++) {
      reportMissingAndRunAMinute();
    }

    assertThat(fixture.sent(PATCHES)).isEmpty();
    assertThat(fixture.controller().snapshot().missingClaims()).containsExactly("shop/data");
    assertThat(fixture.events("data")).singleElement().asString().startsWith("NotFound");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aReportedFaultOfAMissingVolumeIsRestored(boolean hasCondition) {
    fixture.options.missingVolumeCondition(hasCondition);
    fixture.restart();
    reportAndRunAMinute(LOST);
    reportMissingAndRunAMinute();

    fixture.api.stripHealth("data");
    reportMissingAndRunAMinute();

    assertThat(storedReasons()).containsExactly("Lost");
  }

  @Test
  void theFaultOfAnotherWriterReplacesTheCondition() {
    reportMissingAndRunAMinute();
    fixture.clearSent();

    fixture.storeByAnotherWriter("data", SLOW);
    reportMissingAndRunAMinute();
    reportMissingAndRunAMinute();

    assertThat(storedReasons()).containsExactly("Slow");
    assertThat(fixture.sent(PATCHES)).isEmpty();
  }

  private List<String> storedReasons() {
    return fixture.stored("data").conditions().stream().map(VolumeHealthCondition::reason).toList();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMissingVolumeIsStaleEvenIfThePollConfirmsAllVolumes(boolean hasCondition) {
    fixture
        .options
        .missingVolumeCondition(hasCondition)
        .heartbeat("storage", /* pollInterval= */ Duration.ofMinutes(5));
    fixture.restart();
    reportAndRunAMinute(LOST);
    assertThat(freshnessAfterAPoll()).isEqualTo(Freshness.FRESH);

    reportMissingAndRunAMinute();

    assertThat(freshnessAfterAPoll()).isEqualTo(Freshness.STALE);
  }

  private Freshness freshnessAfterAPoll() {
    fixture.controller().confirm(volume -> true, fixture.now(), fixture.now());
    fixture.runSeconds(60);
    return fixture.freshness("data");
  }
}

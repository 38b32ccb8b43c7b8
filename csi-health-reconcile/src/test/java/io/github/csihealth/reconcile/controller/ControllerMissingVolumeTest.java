package io.github.csihealth.reconcile.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ControllerMissingVolumeTest {
  private final ControllerRig rig = new ControllerRig("data");

  private void reportMissing() {
    rig.controller.reportMissing(List.of("data", "unbound"), rig.now);
    rig.run(60);
  }

  private void report(VolumeHealthReport report) {
    rig.report("data", report);
    rig.run(60);
  }

  @Test
  void byDefaultAMissingVolumeGetsOnlyARetriedEventAndAMetric() {
    rig.fail(ControllerRig.EVENTS, new ApiAnswer(503, Map.of(), ""));
    reportMissing();
    rig.heal();
    rig.run(600);
    reportMissing();
    assertThat(rig.events("data")).containsExactly("NotFound 1");
    assertThat(rig.controller.snapshot().missingClaims()).containsExactly("shop/data");
    assertThat(rig.controller.snapshot().unhealthyClaims()).isEmpty();
    assertThat(rig.controller.snapshot().unknownReportsTotal()).isZero();
    assertThat(rig.controller.unhealthyVolumes()).containsExactly("data");

    report(VolumeHealthReport.HEALTHY);
    assertThat(rig.events("data")).containsExactly("NotFound 1", "Recovered 1");
    assertThat(rig.controller.snapshot().missingClaims()).isEmpty();
    assertThat(rig.sent(ControllerRig.PATCHES)).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theVolumeNotFoundConditionIsOptInAndClearsNoOther(boolean enabled) {
    rig.options.missingVolumeCondition(enabled);
    rig.restart();
    report(ControllerRig.LOST);
    reportMissing();
    assertThat(rig.stored("data").conditions())
        .extracting(VolumeHealthCondition::reason)
        .isEqualTo(enabled ? List.of("Lost", "VolumeNotFound") : List.of("Lost"));

    report(ControllerRig.LOST);
    assertThat(rig.stored("data").conditions()).isEqualTo(ControllerRig.LOST.conditions());
    assertThat(rig.events("data")).containsExactly("NotFound 1", "Abnormal 2");
  }

  @Test
  void byDefaultEachMissingVolumeKeepsItsFaultsAndGetsNoCondition() {
    rig.create("logs");
    report(ControllerRig.SLOW);
    rig.restart();

    rig.controller.reportMissing(List.of("unbound", "data", "logs"), rig.now);
    rig.run(60);

    assertThat(rig.stored("data").conditions()).isEqualTo(ControllerRig.SLOW.conditions());
    assertThat(rig.stored("logs").conditions()).isEmpty();
    assertThat(rig.controller.snapshot().missingClaims())
        .containsExactlyInAnyOrder("shop/data", "shop/logs");
  }

  @Test
  void theVolumeNotFoundConditionIsInaccessibleAndJoinsTheFaultsFromBeforeARestart() {
    report(ControllerRig.OFFLINE);
    rig.options.missingVolumeCondition(true);
    rig.restart();

    reportMissing();

    assertThat(rig.stored("data").conditions())
        .extracting(condition -> condition.status() + "/" + condition.reason())
        .containsExactly("INACCESSIBLE/Offline", "INACCESSIBLE/VolumeNotFound");
    assertThat(rig.controller.snapshot().missingClaims()).containsExactly("shop/data");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aMissingVolumeIsStaleEvenIfThePollConfirmsAllVolumes(boolean hasCondition) {
    rig.options.missingVolumeCondition(hasCondition).heartbeat("storage", Duration.ofMinutes(5));
    rig.restart();
    report(ControllerRig.LOST);
    assertThat(freshnessAfterAPoll()).isEqualTo(Freshness.FRESH);

    reportMissing();

    assertThat(freshnessAfterAPoll()).isEqualTo(Freshness.STALE);
  }

  private Freshness freshnessAfterAPoll() {
    rig.controller.confirm(volume -> true, rig.now, rig.now);
    rig.run(60);
    return rig.freshness("data");
  }
}

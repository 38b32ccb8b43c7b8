package io.github.csihealth.reconcile.controller;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.fixtures.ControllerRig;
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
}

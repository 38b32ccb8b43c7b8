package io.github.csihealth.reconcile.controller;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.SLOW;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.fixtures.ClaimControllerFixture;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Which volumes the PVC controller wants to have polled, and in which order. {@code volumes}
 * returns all of them. {@code unhealthyVolumes} returns those that need a call of their own if the
 * driver's list omits them. With explicit health, that includes volumes that are not yet marked
 * Healthy.
 */
class PollOrderTest {
  private final ClaimControllerFixture fixture = new ClaimControllerFixture("data");

  @Test
  void volumesWithoutAReportArePolledFirst() {
    fixture.create("other");
    fixture.reportAndSettle("data", HEALTHY);
    assertThat(fixture.controller().volumes()).containsExactly("other", "data");
    assertThat(fixture.controller().unhealthyVolumes()).isEmpty();
  }

  @Test
  void unhealthyAndUnknownVolumesArePolledBeforeThoseToBeMarkedHealthy() {
    fixture.options.explicitHealth(true);
    fixture.restart();
    List.of("marked", "slow", "unknown").forEach(fixture::create);
    fixture.report("marked", HEALTHY); // This PVC is marked Healthy now, and needs no more polls.
    fixture.runSeconds(1);
    fixture.controller().report(Map.of("slow", SLOW, "unknown", UNRECOGNIZED), fixture.now());

    // The PVC data has had no report, so it has yet to be marked Healthy.
    assertThat(fixture.controller().unhealthyVolumes()).containsExactly("slow", "unknown", "data");
  }

  @Test
  void aRecoveredVolumeIsPolledUntilItsRecoveryIsStored() {
    fixture.reportAndSettle("data", SLOW);
    fixture.report("data", HEALTHY);
    assertThat(fixture.controller().unhealthyVolumes()).containsExactly("data");
  }
}

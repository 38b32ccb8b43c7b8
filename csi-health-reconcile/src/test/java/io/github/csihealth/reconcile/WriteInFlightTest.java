package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static io.github.csihealth.reconcile.fixtures.Plans.waitSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.fixtures.SinglePvc;
import io.github.csihealth.reconcile.fixtures.WriterFixture;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * A PVC that is planned again before the response to its last write is known. A write counts as in
 * flight for at most 30 seconds. The writer forgets idle PVCs once a minute, counted from its first
 * plan. Times are seconds.
 */
class WriteInFlightTest {
  private static final Plan BUSY = waitSeconds(1, Reason.BUSY);

  private final WriterFixture fixture = new WriterFixture();
  private final ClaimHealthWriter writer = fixture.writer;
  private final SinglePvc pvc = fixture.pvc;

  @Test
  void nothingIsWrittenWhileAWriteIsInFlight() {
    Plan first = fixture.planAt(0, degraded("Slow"));
    // If this plan were UP_TO_DATE, the caller would not plan again, and lose the recovery.
    assertThat(fixture.planAt(0, HEALTHY)).isEqualTo(BUSY);
    pvc.send(first);
    fixture.writeAt(1, HEALTHY);
    assertThat(pvc.health()).isEqualTo(VolumeHealthStatus.ABSENT);
  }

  @Test
  void nothingIsWrittenWhileAWriteOfHealthyIsInFlight() {
    ClaimHealthWriter explicit = writer.withExplicitHealth();
    assertThat(pvc.plan(explicit, HEALTHY, T0).write()).isPresent();
    assertThat(pvc.plan(explicit, UNRECOGNIZED, T0)).isEqualTo(BUSY);
    assertThat(pvc.plan(explicit, degraded("Slow"), T0)).isEqualTo(BUSY);
  }

  @Test
  void aWriteThatIsNeverCompletedBlocksThePvcForThirtySeconds() {
    pvc.patch(fixture.planAt(0, degraded("Slow")).write().orElseThrow());
    assertThat(fixture.planAt(29, HEALTHY)).isEqualTo(BUSY);
    assertThat(fixture.planAt(30, HEALTHY).write()).isPresent();
  }

  @Test
  void theResponseWithTheNewestVersionCountsEvenIfItArrivesFirst() {
    ClaimWrite early = fixture.planAt(0, degraded("Early")).write().orElseThrow();
    ClaimWrite late = fixture.planAt(30, degraded("Late")).write().orElseThrow();
    String old = pvc.claim();
    String earlyResponse = pvc.patch(early);
    String lateResponse = pvc.patch(late);
    late.completed(200, Map.of(), lateResponse);
    early.completed(200, Map.of(), earlyResponse);

    assertThat(fixture.planAt(31, degraded("Late"), old).reason()).isEqualTo(Reason.UP_TO_DATE);
  }

  @Test
  void anOldWriteThatIsStoredLastIsReplaced() {
    ClaimWrite early = fixture.planAt(0, degraded("Early")).write().orElseThrow();
    ClaimWrite late = fixture.planAt(30, degraded("Late")).write().orElseThrow();
    String old = pvc.claim();
    late.completed(200, Map.of(), pvc.patch(late));
    early.completed(200, Map.of(), pvc.patch(early));

    assertThat(fixture.planAt(31, degraded("Late"), old).write()).isPresent();
  }

  @Test
  void aLateResponseDoesNotEndTheWriteAfterIt() {
    Plan early = fixture.planAt(0, degraded("Early"));
    assertThat(fixture.planAt(30, degraded("Late")).write()).isPresent();
    pvc.send(early);
    assertThat(fixture.planAt(31, degraded("Latest"))).isEqualTo(BUSY);
  }

  @Test
  void aWriteInFlightIsNotForgottenWithTheIdlePvcs() {
    fixture.planAt(0, HEALTHY);
    assertThat(fixture.planAt(50, degraded("Slow")).write()).isPresent();
    assertThat(fixture.planAt(61, degraded("Slow"))).isEqualTo(BUSY);
  }

  @Test
  void aRecentRecoveryIsNotForgottenWithTheIdlePvcs() {
    fixture.writeAt(0, degraded("Slow"));
    String old = pvc.claim();
    fixture.writeAt(50, HEALTHY);
    Plan next = fixture.planAt(61, HEALTHY, old);
    assertThat(next.reason()).isEqualTo(Reason.UP_TO_DATE);
  }
}

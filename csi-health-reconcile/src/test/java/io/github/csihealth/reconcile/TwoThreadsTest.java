package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNRECOGNIZED;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.Plans;
import io.github.csihealth.reconcile.fixtures.SinglePvc;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** A claim that is planned again before the answer to its last write is known. */
class TwoThreadsTest {

  private static final Instant T0 = Instant.parse("2026-01-01T00:00:00Z");
  private static final Plan BUSY = Plans.lookAgain(Duration.ofSeconds(1), Reason.BUSY);

  private final ClaimHealthWriter writer = ClaimHealthWriter.forDriver(FakeApiServer.DRIVER);
  private final SinglePvc pvc = new SinglePvc("u1");

  private Plan plan(VolumeHealthReport report, long seconds) {
    return pvc.plan(writer, report, T0.plusSeconds(seconds));
  }

  @Test
  void nothingIsWrittenWhileAWriteIsInFlight() {
    Plan first = plan(degraded("Slow"), 0);
    assertThat(plan(HEALTHY, 0)).isEqualTo(BUSY); // It would get lost if this said "up to date".
    pvc.send(first);
    pvc.send(plan(HEALTHY, 1));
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
    pvc.patch(plan(degraded("Slow"), 0).write().orElseThrow());
    assertThat(plan(HEALTHY, 29)).isEqualTo(BUSY);
    assertThat(plan(HEALTHY, 30).write()).isPresent();
  }

  @Test
  void theResponseWithTheNewestVersionCountsEvenIfItArrivesFirst() {
    ClaimWrite early = plan(degraded("Early"), 0).write().orElseThrow();
    ClaimWrite late = plan(degraded("Late"), 30).write().orElseThrow();
    String old = pvc.claim();
    String earlyAnswer = pvc.patch(early);
    String lateAnswer = pvc.patch(late);
    late.completed(200, Map.of(), lateAnswer);
    early.completed(200, Map.of(), earlyAnswer);
    var reports = Map.of(SinglePvc.NAME, degraded("Late"));
    assertThat(writer.plan(old, pvc.volume(), reports, T0.plusSeconds(31)).reason())
        .isEqualTo(Reason.UP_TO_DATE);
  }

  @Test
  void anOldWriteThatIsStoredLastIsReplaced() {
    ClaimWrite early = plan(degraded("Early"), 0).write().orElseThrow();
    ClaimWrite late = plan(degraded("Late"), 30).write().orElseThrow();
    String old = pvc.claim();
    late.completed(200, Map.of(), pvc.patch(late));
    early.completed(200, Map.of(), pvc.patch(early));
    var reports = Map.of(SinglePvc.NAME, degraded("Late"));
    assertThat(writer.plan(old, pvc.volume(), reports, T0.plusSeconds(31)).write()).isPresent();
  }

  @Test
  void aLateResponseDoesNotEndTheWriteAfterIt() {
    Plan early = plan(degraded("Early"), 0);
    assertThat(plan(degraded("Late"), 30).write()).isPresent();
    pvc.send(early);
    assertThat(plan(degraded("Latest"), 31)).isEqualTo(BUSY);
  }

  @Test
  void aWriteInFlightIsNotForgottenWithTheIdlePvcs() {
    plan(HEALTHY, 0);
    assertThat(plan(degraded("Slow"), 50).write()).isPresent();
    assertThat(plan(degraded("Slow"), 61)).isEqualTo(BUSY);
  }

  @Test
  void aRecentRecoveryIsNotForgottenWithTheIdlePvcs() {
    pvc.send(plan(degraded("Slow"), 0));
    String old = pvc.claim();
    pvc.send(plan(HEALTHY, 50));
    Plan next = writer.plan(old, pvc.volume(), Map.of(SinglePvc.NAME, HEALTHY), T0.plusSeconds(61));
    assertThat(next.reason()).isEqualTo(Reason.UP_TO_DATE);
  }
}

package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.fixtures.FakeApiServer;
import io.github.csihealth.reconcile.fixtures.Plans;
import io.github.csihealth.reconcile.fixtures.SinglePvc;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Some clients have classes without the field healthStatus. What they read from claims lacks it.
 */
class ClientThatDropsHealthTest {

  private static final Instant T0 = Instant.parse("2026-01-01T00:00:00Z");
  private static final VolumeHealthStatus SLOW =
      new VolumeHealthStatus(degraded("Slow").conditions(), T0);

  private final ClaimHealthWriter writer = ClaimHealthWriter.forDriver(FakeApiServer.DRIVER);
  private final SinglePvc pvc = new SinglePvc("u1");

  private Plan plan(String claim, VolumeHealthReport report, long seconds) {
    var reports = Map.of(SinglePvc.NAME, report);
    return writer.plan(claim, pvc.volume(), reports, T0.plusSeconds(seconds));
  }

  /** The PVC as such a client returns it, without its health. */
  private ObjectNode withoutHealth() {
    var claim = (ObjectNode) Response.parse(pvc.claim());
    claim.withObject("/status").remove("healthStatus");
    return claim;
  }

  private String claim() {
    return withoutHealth().toString();
  }

  /** The PVC without its health, from a client that also returns its managedFields. */
  private String claimWithOwners() {
    ObjectNode claim = withoutHealth();
    claim
        .withArray("/metadata/managedFields")
        .addObject()
        .withObject("/fieldsV1/f:status/f:healthStatus");
    return claim.toString();
  }

  @Test
  void theResponseToAWriteRevealsAClientThatDropsHealth() {
    pvc.send(plan(claim(), degraded("Slow"), 0));
    Plan next = plan(claim(), degraded("Slow"), 1);
    assertThat(next.reason()).isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    assertThat(next.problem().orElseThrow())
        .contains("drops status.healthStatus", "DynamicKubernetesApi");
    assertThat(plan(claim(), degraded("Slow"), 2)) // The log has it already.
        .isEqualTo(Plan.done(Reason.CLIENT_DROPS_HEALTH));

    pvc.send(plan(claim(), HEALTHY, 3));
    assertThat(pvc.health()).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(plan(claim(), HEALTHY, 4)).isEqualTo(Plan.done(Reason.UP_TO_DATE));
  }

  @Test
  void healthThatOnlyManagedFieldsShowIsReadAndCleared() {
    pvc.setHealth(SLOW);
    Plan question = plan(claimWithOwners(), HEALTHY, 60);
    ClaimWrite patch = question.write().orElseThrow();
    assertThat(patch.path()).endsWith("/data/status");
    assertThat(patch.body()).isEqualTo("{\"metadata\":{\"uid\":\"u1\"}}");
    assertThat(patch.change()).isEqualTo(HealthChange.NONE);
    Plan next = Plans.answer(question, 200, pvc.claim());
    assertThat(next.lookAgain()).hasValue(Duration.ZERO);
    assertThat(next.reason()).isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    assertThat(next.problem()).isPresent();

    Plan recovery = plan(claimWithOwners(), HEALTHY, 60);
    assertThat(recovery.write().orElseThrow().change()).isEqualTo(HealthChange.RECOVERED);
    pvc.send(recovery);
    assertThat(pvc.health()).isEqualTo(VolumeHealthStatus.ABSENT);
  }

  @Test
  void eachVersionOfAPvcIsReadOnce() {
    pvc.setHealth(SLOW);
    Plans.answer(plan(claimWithOwners(), degraded("Slow"), 0), 200, pvc.claim());
    for (int minute = 0; minute < 600; minute += 30) {
      assertThat(plan(claimWithOwners(), degraded("Slow"), minute * 60L).reason())
          .isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    }
    pvc.incrementVersion();
    assertThat(plan(claimWithOwners(), degraded("Slow"), 36000).write()).isPresent();
  }

  @Test
  void aFailedReadIsRetriedWithBackoff() {
    pvc.setHealth(SLOW);
    Plans.answer(plan(claimWithOwners(), HEALTHY, 0), 503, "");
    assertThat(plan(claimWithOwners(), HEALTHY, 0))
        .isEqualTo(Plans.lookAgain(Duration.ofSeconds(1), Reason.UNAVAILABLE));
    assertThat(plan(claimWithOwners(), HEALTHY, 1).write()).isPresent();
  }

  @Test
  void aForbiddenReadIsRetriedWithBackoff() {
    assertThat(Plans.answer(plan(claimWithOwners(), HEALTHY, 0), 403, "{}").lookAgain())
        .hasValue(Duration.ofSeconds(1));
  }

  @Test
  void nothingIsSentWhileAReadIsInFlight() {
    assertThat(plan(claimWithOwners(), HEALTHY, 0).write()).isPresent();
    assertThat(plan(claimWithOwners(), degraded("Slow"), 1))
        .isEqualTo(Plans.lookAgain(Duration.ofSeconds(1), Reason.BUSY));
  }

  /** A closed feature gate leaves the name of the field among those that somebody wrote. */
  @Test
  void healthThatTheApiServerDroppedIsNotBlamedOnTheClient() {
    assertThat(Plans.answer(plan(claimWithOwners(), HEALTHY, 0), 200, claimWithOwners()))
        .isEqualTo(Plans.lookAgain(Duration.ZERO, Reason.BUSY));
    assertThat(plan(claimWithOwners(), HEALTHY, 0)).isEqualTo(Plan.done(Reason.UP_TO_DATE));
  }

  /** The informers of some clients stop at a claim that they cannot read. */
  @Test
  void aRecoveryIsWrittenEvenIfTheInformerHasStalled() {
    String old = claim();
    pvc.send(plan(old, degraded("Slow"), 0));
    Plan question = plan(old, HEALTHY, 7200);
    assertThat(Plans.answer(question, 200, pvc.claim()).reason())
        .isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    pvc.send(plan(old, HEALTHY, 7200));
    assertThat(pvc.health()).isEqualTo(VolumeHealthStatus.ABSENT);
  }
}

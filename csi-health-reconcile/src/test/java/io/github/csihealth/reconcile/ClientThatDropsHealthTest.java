package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static io.github.csihealth.reconcile.fixtures.ControllerFixture.T0;
import static io.github.csihealth.reconcile.fixtures.Plans.STATUS_BODY;
import static io.github.csihealth.reconcile.fixtures.Plans.respond;
import static io.github.csihealth.reconcile.fixtures.Plans.waitSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.fixtures.Plans;
import io.github.csihealth.reconcile.fixtures.SinglePvc;
import io.github.csihealth.reconcile.fixtures.WriterFixture;
import io.github.csihealth.reconcile.internal.queue.Response;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Some clients have classes without the field healthStatus, so the PVCs that they return lack it.
 * To see the real PVC, the writer plans a <em>read</em>, which is a patch that changes nothing. A
 * plan returns it from {@code write()}, like any other patch.
 *
 * <p>The writer reads a PVC if only its managedFields show health, and no response has shown that
 * version yet. It also reads a PVC that is still older than the last response after a minute. Times
 * are seconds.
 */
class ClientThatDropsHealthTest {
  private static final VolumeHealthStatus SLOW =
      new VolumeHealthStatus(degraded("Slow").faults(), T0);

  private final WriterFixture fixture = new WriterFixture();
  private final SinglePvc pvc = fixture.pvc;

  /** The PVC as such a client returns it, without its health. */
  private ObjectNode withoutHealth() {
    var claim = (ObjectNode) Response.parse(pvc.claim());
    claim.withObject("/status").remove("healthStatus");
    return claim;
  }

  private String claimWithoutHealth() {
    return withoutHealth().toString();
  }

  /** The PVC without its health, but with managedFields that show that it has some. */
  private String claimWithManagedFields() {
    ObjectNode claim = withoutHealth();
    claim
        .withArray("/metadata/managedFields")
        .addObject()
        .withObject("/fieldsV1/f:status/f:healthStatus");
    return claim.toString();
  }

  @Test
  void theResponseToAWriteRevealsAClientThatDropsHealth() {
    pvc.send(fixture.planAt(0, degraded("Slow"), claimWithoutHealth()));
    Plan next = fixture.planAt(1, degraded("Slow"), claimWithoutHealth());
    assertThat(next.reason()).isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    assertThat(next.problem().orElseThrow())
        .contains("drops status.healthStatus", "DynamicKubernetesApi");
    assertThat(fixture.planAt(2, degraded("Slow"), claimWithoutHealth()))
        .as("the problem is reported only once")
        .isEqualTo(Plan.done(Reason.CLIENT_DROPS_HEALTH));

    pvc.send(fixture.planAt(3, HEALTHY, claimWithoutHealth()));
    assertThat(pvc.health()).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(fixture.planAt(4, HEALTHY, claimWithoutHealth()))
        .isEqualTo(Plan.done(Reason.UP_TO_DATE));
  }

  @Test
  void healthThatOnlyManagedFieldsShowIsReadAndCleared() {
    pvc.setHealth(SLOW);
    Plan read = fixture.planAt(60, HEALTHY, claimWithManagedFields());
    ClaimWrite patch = read.write().orElseThrow();
    assertThat(patch.path()).endsWith("/data/status");
    assertThat(patch.body()).isEqualTo("{\"metadata\":{\"uid\":\"u1\"}}");
    assertThat(patch.change()).isEqualTo(HealthChange.NONE);
    Plan next = respond(read, 200, pvc.claim());
    assertThat(next.lookAgain()).hasValue(Duration.ZERO);
    assertThat(next.reason()).isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    assertThat(next.problem()).isPresent();

    Plan recovery = fixture.planAt(60, HEALTHY, claimWithManagedFields());
    assertThat(recovery.write().orElseThrow().change()).isEqualTo(HealthChange.RECOVERED);
    pvc.send(recovery);
    assertThat(pvc.health()).isEqualTo(VolumeHealthStatus.ABSENT);
  }

  @Test
  void eachVersionOfAPvcIsReadOnce() {
    pvc.setHealth(SLOW);
    respond(fixture.planAt(0, degraded("Slow"), claimWithManagedFields()), 200, pvc.claim());
    for (int minute = 0; minute < 600; minute += 30) {
      assertThat(fixture.planAt(minute * 60L, degraded("Slow"), claimWithManagedFields()).reason())
          .as("no other read")
          .isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    }
    pvc.incrementVersion();
    assertThat(fixture.planAt(600 * 60, degraded("Slow"), claimWithManagedFields()).write())
        .isPresent();
  }

  @Test
  void aFailedReadIsRetriedWithBackoff() {
    pvc.setHealth(SLOW);
    respond(fixture.planAt(0, HEALTHY, claimWithManagedFields()), 503, "");
    assertThat(fixture.planAt(0, HEALTHY, claimWithManagedFields()))
        .isEqualTo(waitSeconds(1, Reason.UNAVAILABLE));
    assertThat(fixture.planAt(1, HEALTHY, claimWithManagedFields()).write()).isPresent();
  }

  @Test
  void aForbiddenReadIsRetriedWithBackoff() {
    assertThat(
            respond(fixture.planAt(0, HEALTHY, claimWithManagedFields()), 403, STATUS_BODY)
                .lookAgain())
        .hasValue(Duration.ofSeconds(1));
  }

  @Test
  void nothingIsSentWhileAReadIsInFlight() {
    assertThat(fixture.planAt(0, HEALTHY, claimWithManagedFields()).write()).isPresent();
    assertThat(fixture.planAt(1, degraded("Slow"), claimWithManagedFields()))
        .isEqualTo(waitSeconds(1, Reason.BUSY));
  }

  /** A disabled feature gate drops the field, but leaves its name in managedFields. */
  @Test
  void healthThatTheApiServerDroppedIsNotBlamedOnTheClient() {
    Plan read = fixture.planAt(0, HEALTHY, claimWithManagedFields());
    assertThat(respond(read, 200, claimWithManagedFields()))
        .as("after a read, the caller plans again at once")
        .isEqualTo(Plans.lookAgain(Duration.ZERO, Reason.BUSY));
    assertThat(fixture.planAt(0, HEALTHY, claimWithManagedFields()))
        .isEqualTo(Plan.done(Reason.UP_TO_DATE));
  }

  /** The informers of some clients stop at a PVC that they cannot read. */
  @Test
  void aRecoveryIsWrittenEvenIfTheInformerHasStalled() {
    String old = claimWithoutHealth();
    pvc.send(fixture.planAt(0, degraded("Slow"), old));
    int longAfterTheWrite = 2 * 3600; // Far beyond the minute for which the cache may lag.
    Plan read = fixture.planAt(longAfterTheWrite, HEALTHY, old);
    assertThat(respond(read, 200, pvc.claim()).reason()).isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    pvc.send(fixture.planAt(longAfterTheWrite, HEALTHY, old));
    assertThat(pvc.health()).isEqualTo(VolumeHealthStatus.ABSENT);
  }
}

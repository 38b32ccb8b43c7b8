package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.fixtures.Cluster;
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

  private final ClaimHealthWriter writer = ClaimHealthWriter.forDriver(Cluster.DRIVER);
  private final Cluster cluster = new Cluster("u1");

  private Plan plan(String claim, VolumeHealthReport report, long seconds) {
    var reports = Map.of("vol-1", report);
    return writer.plan(claim, cluster.volume(), reports, T0.plusSeconds(seconds));
  }

  /** The claim as such a client returns it. */
  private String claim() {
    return cluster.claim().replaceAll("\"healthStatus\": .*}}", "\"capacity\": {}}}");
  }

  /** The claim without its health, from a client that also returns who wrote which fields. */
  private String claimWithOwners() {
    return claim()
        .replace(
            "\"annotations\":",
            "\"managedFields\": [{\"fieldsV1\": {\"f:status\": {\"f:healthStatus\": {}}}}],"
                + " \"annotations\":");
  }

  @Test
  void ourOwnWriteShowsItAndItsAnswerCounts() {
    cluster.send(plan(claim(), degraded("Slow"), 0));
    Plan next = plan(claim(), degraded("Slow"), 1);
    assertThat(next.reason()).isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    assertThat(next.problem().orElseThrow())
        .contains("drops status.healthStatus", "DynamicKubernetesApi");
    assertThat(plan(claim(), degraded("Slow"), 2)) // The log has it already.
        .isEqualTo(Plan.done(Reason.CLIENT_DROPS_HEALTH));

    cluster.send(plan(claim(), HEALTHY, 3));
    assertThat(cluster.health).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(plan(claim(), HEALTHY, 4)).isEqualTo(Plan.done(Reason.UP_TO_DATE));
  }

  @Test
  void whatSomebodyWroteBeforeIsAskedForAndCleared() {
    cluster.health = SLOW;
    Plan question = plan(claimWithOwners(), HEALTHY, 60);
    ClaimWrite patch = question.write().orElseThrow();
    assertThat(patch.path()).endsWith("/data/status");
    assertThat(patch.body()).isEqualTo("{\"metadata\":{\"uid\":\"u1\"}}");
    assertThat(patch.change()).isEqualTo(HealthChange.NONE);
    Plan next = Cluster.answer(question, 200, cluster.claim());
    assertThat(next.lookAgain()).hasValue(Duration.ZERO);
    assertThat(next.reason()).isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    assertThat(next.problem()).isPresent();

    Plan recovery = plan(claimWithOwners(), HEALTHY, 60);
    assertThat(recovery.write().orElseThrow().change()).isEqualTo(HealthChange.RECOVERED);
    cluster.send(recovery);
    assertThat(cluster.health).isEqualTo(VolumeHealthStatus.ABSENT);
  }

  @Test
  void aVersionOfAClaimIsAskedForOnce() {
    cluster.health = SLOW;
    Cluster.answer(plan(claimWithOwners(), degraded("Slow"), 0), 200, cluster.claim());
    for (int minute = 0; minute < 600; minute += 30) {
      assertThat(plan(claimWithOwners(), degraded("Slow"), minute * 60L).reason())
          .isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    }
    cluster.version++;
    assertThat(plan(claimWithOwners(), degraded("Slow"), 36000).write()).isPresent();
  }

  @Test
  void aQuestionThatFailsIsAskedLater() {
    cluster.health = SLOW;
    Cluster.answer(plan(claimWithOwners(), HEALTHY, 0), 503, "");
    assertThat(plan(claimWithOwners(), HEALTHY, 0))
        .isEqualTo(Cluster.lookAgain(Duration.ofSeconds(1), Reason.UNAVAILABLE));
    assertThat(plan(claimWithOwners(), HEALTHY, 1).write()).isPresent();
  }

  /** A closed feature gate leaves the name of the field among those that somebody wrote. */
  @Test
  void healthThatTheApiServerDroppedIsNoFaultOfTheClient() {
    assertThat(Cluster.answer(plan(claimWithOwners(), HEALTHY, 0), 200, claimWithOwners()))
        .isEqualTo(Cluster.lookAgain(Duration.ZERO, Reason.BUSY));
    assertThat(plan(claimWithOwners(), HEALTHY, 0)).isEqualTo(Plan.done(Reason.UP_TO_DATE));
  }

  /** The informers of some clients stop at a claim that they cannot read. */
  @Test
  void aRecoveryIsWrittenForACallerWhoGetsNoNews() {
    String old = claim();
    cluster.send(plan(old, degraded("Slow"), 0));
    Plan question = plan(old, HEALTHY, 7200);
    assertThat(Cluster.answer(question, 200, cluster.claim()).reason())
        .isEqualTo(Reason.CLIENT_DROPS_HEALTH);
    cluster.send(plan(old, HEALTHY, 7200));
    assertThat(cluster.health).isEqualTo(VolumeHealthStatus.ABSENT);
  }
}

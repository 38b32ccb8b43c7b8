package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthAnnotation;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.fixtures.Cluster;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Health goes to annotations as long as the API server does not store it in the status. */
class AnnotationsTest {

  private static final Instant T0 = Instant.parse("2026-01-01T00:00:00Z");
  private static final VolumeHealthStatus SLOW =
      new VolumeHealthStatus(degraded("Slow").conditions(), T0);

  private final ClaimHealthWriter writer =
      ClaimHealthWriter.forDriver(Cluster.DRIVER).withAnnotations();
  private final Cluster cluster = new Cluster("u1");

  /** Every change that a reader of the claim could have seen. */
  private final List<HealthChange> changes = new ArrayList<>();

  /** Does what the plans say, until nothing is to be done at once. Returns the last plan. */
  private Plan reconcile(VolumeHealthReport report, long seconds) {
    Plan plan = cluster.plan(writer, report, T0.plusSeconds(seconds));
    for (int i = 0; i < 10; i++) {
      if (plan.write().isPresent()) {
        VolumeHealthStatus before = claim().health();
        plan = cluster.send(plan);
        changes.add(HealthChange.between(before, claim().health()));
      } else if (plan.lookAgain().equals(Optional.of(Duration.ZERO))) {
        plan = cluster.plan(writer, report, T0.plusSeconds(seconds));
      } else {
        changes.removeIf(HealthChange.NONE::equals);
        return plan;
      }
    }
    throw new AssertionError("it does not come to an end: " + plan);
  }

  private Claim claim() {
    return Claim.parse(cluster.claim());
  }

  @Test
  void whereTheStatusTakesItThereIsNoAnnotation() {
    assertThat(reconcile(degraded("Slow"), 0)).isEqualTo(Plan.done(Reason.STORED));
    assertThat(claim().healthByPlace()).containsOnlyKeys(HealthPlace.STATUS);
    assertThat(cluster.writes).isEqualTo(1);
  }

  @Test
  void whileTheGateIsClosedTheAnnotationHoldsTheSame() {
    cluster.gateIsOpen = false;
    Plan last = reconcile(degraded("Slow"), 0);
    assertThat(last).isEqualTo(Cluster.lookAgain(Duration.ofMinutes(5), Reason.UP_TO_DATE));
    assertThat(cluster.annotations)
        .containsEntry(HealthAnnotation.HEALTH, SLOW.toJson())
        .containsEntry(HealthAnnotation.CLAIM_UID, "u1");
    assertThat(claim().place()).isEqualTo(HealthPlace.ANNOTATION);
    assertThat(claim().health()).isEqualTo(SLOW);
    assertThat(cluster.writes).isEqualTo(2);

    reconcile(degraded("Slow"), 60);
    assertThat(cluster.writes).isEqualTo(2);

    assertThat(reconcile(HEALTHY, 61)).isEqualTo(Plan.done(Reason.STORED));
    assertThat(cluster.annotations).isEmpty();
    assertThat(changes).containsExactly(HealthChange.CONDITIONS, HealthChange.RECOVERED);
  }

  @Test
  void itGoesUpWhenTheGateOpensAndDownWhenItClosesWithItsTime() {
    cluster.gateIsOpen = false;
    reconcile(degraded("Slow"), 0);
    cluster.gateIsOpen = true;
    assertThat(reconcile(degraded("Slow"), 300)).isEqualTo(Plan.done(Reason.STORED));
    assertThat(cluster.annotations).isEmpty();
    assertThat(cluster.health).isEqualTo(SLOW);

    cluster.gateIsOpen = false;
    for (Cluster other : List.of(new Cluster("u2"), new Cluster("u3"))) {
      reconcile(degraded("Slow"), 400);
      assertThat(claim().healthByPlace())
          .as("without evidence")
          .containsOnlyKeys(HealthPlace.STATUS);
      other.gateIsOpen = false;
      other.send(other.plan(writer, degraded("New"), T0.plusSeconds(400)));
    }
    reconcile(degraded("Slow"), 401);
    assertThat(claim().healthByPlace()).containsOnlyKeys(HealthPlace.ANNOTATION);
    assertThat(claim().health()).isEqualTo(SLOW);
    assertThat(changes).containsExactly(HealthChange.CONDITIONS);
  }

  @Test
  void whileTheGateStaysClosedOneWriteInFiveMinutesFindsOut() {
    cluster.gateIsOpen = false;
    for (int second = 0; second < 3600; second += 20) {
      reconcile(degraded("Slow"), second);
    }
    assertThat(cluster.writes).isEqualTo(1 + 3600 / 300);
  }

  @Test
  void aCopyOfAClaimDoesNotKeepTheHealthOfTheFirst() {
    cluster.gateIsOpen = false;
    reconcile(degraded("Slow"), 0);
    cluster.uid = "u2";
    assertThat(claim().health()).isEqualTo(VolumeHealthStatus.ABSENT);
    assertThat(claim().problems().toString()).contains("another PVC");
    reconcile(HEALTHY, 10);
    assertThat(cluster.annotations).isEmpty();
  }

  @Test
  void messagesAreLeftOutIfTheClaimHasNoSpaceForThem() {
    cluster.gateIsOpen = false;
    cluster.annotations.put("example.com/notes", "x".repeat((256 << 10) - 300));
    reconcile(degraded("Slow:" + "m".repeat(200)), 0);
    assertThat(claim().health()).isEqualTo(SLOW);
    int writes = cluster.writes;
    reconcile(degraded("Slow:" + "m".repeat(200)), 200);
    assertThat(cluster.writes).isEqualTo(writes);
  }

  @Test
  void withoutTheRightToPatchClaimsTheProblemSaysSo() {
    cluster.gateIsOpen = false;
    cluster.send(cluster.plan(writer, degraded("Slow"), T0));
    Plan toAnnotation = cluster.plan(writer, degraded("Slow"), T0);
    assertThat(toAnnotation.write().orElseThrow().path())
        .isEqualTo("/api/v1/namespaces/shop/persistentvolumeclaims/data");
    Plan refused = Cluster.answer(toAnnotation, 403, "{\"message\": \"forbidden\"}");
    assertThat(refused.problem().orElseThrow()).endsWith("allow patch on persistentvolumeclaims");
  }

  @Test
  void anAnnotationThatIsDroppedIsNotSentAgainAndAgain() {
    cluster.gateIsOpen = false;
    assertThat(cluster.send(cluster.plan(writer, degraded("Slow"), T0)))
        .isEqualTo(Cluster.lookAgain(Duration.ZERO, Reason.GATE_CLOSED));
    Plan toAnnotation = cluster.plan(writer, degraded("Slow"), T0);
    Plan dropped = Cluster.answer(toAnnotation, 200, cluster.claim());
    assertThat(dropped.lookAgain()).hasValue(Duration.ofSeconds(1));
    assertThat(dropped.reason()).isEqualTo(Reason.REFUSED);
    assertThat(dropped.problem().orElseThrow()).contains(HealthAnnotation.HEALTH);
  }
}

package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.fixtures.Cluster;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** An API server whose feature gate is closed answers 200 and stores no health. */
class FeatureGateTest {

  private static final Instant T0 = Instant.parse("2026-01-01T00:00:00Z");

  private final ClaimHealthWriter writer = ClaimHealthWriter.forDriver(Cluster.DRIVER);
  private final Cluster one = new Cluster("u1");
  private final Cluster other = new Cluster("u2");

  private Plan plan(Cluster cluster, long seconds) {
    return cluster.plan(writer, degraded("Slow:" + seconds), T0.plusSeconds(seconds));
  }

  private void drop(Cluster cluster, long seconds) {
    cluster.gateIsOpen = false;
    assertThat(cluster.send(plan(cluster, seconds)).reason()).isEqualTo(Reason.GATE_CLOSED);
  }

  @Test
  @Tag("exhaustive")
  void whileItIsClosedOneWriteInFiveMinutesStandsForAllClaims() throws Exception {
    List<Cluster> clusters = IntStream.range(0, 100).mapToObj(i -> new Cluster("u" + i)).toList();
    clusters.forEach(cluster -> cluster.gateIsOpen = false);
    ExecutorService threads = Executors.newFixedThreadPool(16);
    try {
      for (int second = 0; second < 900; second += 20) {
        reconcile(clusters, second, threads);
        reconcile(clusters, second, threads); // A PVC may have waited for another's turn.
        assertThat(clusters.stream().mapToInt(cluster -> cluster.writes).sum())
            .isEqualTo(2 + second / 300);
      }
      clusters.forEach(cluster -> cluster.gateIsOpen = true);
      reconcile(clusters, 900, threads);
      reconcile(clusters, 901, threads);
      assertThat(clusters).noneMatch(cluster -> cluster.health.equals(VolumeHealthStatus.ABSENT));
    } finally {
      threads.shutdownNow();
    }
  }

  private void reconcile(List<Cluster> clusters, long seconds, ExecutorService threads)
      throws Exception {
    List<Callable<Plan>> work =
        clusters.stream()
            .<Callable<Plan>>map(
                cluster ->
                    () -> {
                      Plan plan = plan(cluster, seconds);
                      return plan.write().isPresent() ? cluster.send(plan) : plan;
                    })
            .toList();
    for (Future<Plan> done : threads.invokeAll(work)) {
      done.get();
    }
  }

  @Test
  void theFirstWriteGoesAloneAndTheOthersWaitForItsAnswer() {
    Plan first = plan(one, 0);
    assertThat(plan(other, 0)).isEqualTo(Cluster.lookAgain(Duration.ofSeconds(1), Reason.BUSY));
    one.send(first);
    assertThat(plan(other, 1).write()).isPresent();
    assertThat(plan(new Cluster("u3"), 1).write()).isPresent();
  }

  @Test
  void aClosedGateIsTold() {
    one.gateIsOpen = false;
    Plan next = one.send(plan(one, 0));
    assertThat(next.lookAgain()).hasValue(Duration.ofMinutes(5));
    assertThat(next.problem().orElseThrow()).contains("feature gate CSIVolumeHealth");
    assertThat(next.reason().concernsAllClaims()).isTrue();
    other.gateIsOpen = false;
    other.send(plan(other, 0));
    for (Cluster waiting : List.of(one, other)) {
      assertThat(plan(waiting, 10))
          .isEqualTo(Cluster.lookAgain(Duration.ofSeconds(290), Reason.GATE_CLOSED));
    }
    assertThat(plan(one, 300).write()).isPresent();
    assertThat(plan(other, 300))
        .isEqualTo(Cluster.lookAgain(Duration.ofSeconds(1), Reason.GATE_CLOSED));
  }

  @Test
  void aClaimThatHoldsHealthTakesUpdatesWhichProveNothing() {
    other.health = new VolumeHealthStatus(degraded("Old").conditions(), T0);
    other.gateIsOpen = false;
    one.gateIsOpen = false;
    one.send(plan(one, 0));
    assertThat(other.send(plan(other, 1)).reason()).isEqualTo(Reason.STORED);
    assertThat(plan(one, 2).write()).isEmpty();
    assertThat(other.send(other.plan(writer, HEALTHY, T0.plusSeconds(3))).reason())
        .isEqualTo(Reason.STORED);
    assertThat(plan(one, 4).write()).isEmpty();
  }

  @Test
  void afterAFailedTrialAnotherClaimIsTried() {
    Cluster.answer(plan(one, 0), 500, "{}");
    Plan second = plan(other, 0);
    assertThat(second.write().orElseThrow().failed(new Exception()).lookAgain()).isPresent();
    assertThat(plan(new Cluster("u3"), 0).write()).isPresent();
  }

  @Test
  void aFailedUpdateOfAnotherClaimDoesNotEndTheTrial() {
    other.health = new VolumeHealthStatus(degraded("Old").conditions(), T0);
    assertThat(plan(one, 0).write()).isPresent();
    Cluster.answer(plan(other, 0), 500, "{}");
    plan(other, 1).write().orElseThrow().failed(new Exception());
    assertThat(plan(new Cluster("u3"), 1).write()).isEmpty();
  }

  @Test
  void aTrialWithoutAnAnswerIsGivenUp() {
    assertThat(plan(one, 0).write()).isPresent();
    assertThat(plan(other, 4).write()).isEmpty();
    assertThat(plan(other, 5).write()).isPresent();
  }

  @Test
  void aFailureOfAnotherWriteDoesNotOpenAClosedGate() {
    Plan early = plan(one, 0);
    other.gateIsOpen = false;
    other.send(plan(other, 30)); // The trial before it was given up.
    drop(new Cluster("u3"), 30);
    Cluster.answer(early, 500, "{}");
    assertThat(plan(one, 40).write()).isEmpty();
  }

  @Test
  void anOpenGateCanCloseAgain() {
    one.send(plan(one, 0));
    drop(other, 1);
    drop(new Cluster("u4"), 1);
    assertThat(plan(other, 2))
        .isEqualTo(Cluster.lookAgain(Duration.ofSeconds(299), Reason.GATE_CLOSED));
    assertThat(plan(new Cluster("u3"), 2).write()).as("a PVC that was never dropped").isPresent();
  }
}

package io.github.csihealth.reconcile;

import static io.github.csihealth.reconcile.fixtures.Conditions.HEALTHY;
import static io.github.csihealth.reconcile.fixtures.Conditions.UNKNOWN;
import static io.github.csihealth.reconcile.fixtures.Conditions.degraded;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.Plan.Reason;
import io.github.csihealth.reconcile.fixtures.Cluster;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.Provide;
import org.junit.jupiter.api.Test;

/** Whatever happened before, a claim ends with the health that was reported last. */
class ClaimHistoryTest {

  private static final Instant T0 = Instant.parse("2026-01-01T00:00:00Z");

  /** What may happen to a write, or to the cluster before it. */
  private enum Event {
    STORED,
    STORED_WITHOUT_AN_ANSWER,
    CONFLICT,
    REFUSED,
    UNAVAILABLE,
    NEVER_SENT,
    GATE_CLOSES,
    GATE_OPENS,
    OLD_COPY,
    RESTORED_FROM_A_BACKUP,
    MADE_ANEW
  }

  private record Step(Event event, VolumeHealthReport report, long seconds) {}

  @Provide
  Arbitrary<List<Step>> histories() {
    Arbitrary<VolumeHealthReport> reports =
        Arbitraries.of(HEALTHY, degraded("A:1"), degraded("A:2"), degraded("A:2", "B"));
    Arbitrary<Long> seconds = Arbitraries.of(0L, 1L, 30L, 60L, 299L, 300L, 3600L);
    return Combinators.combine(Arbitraries.of(Event.class), reports, seconds)
        .as(Step::new)
        .list()
        .ofMaxSize(30);
  }

  private final ClaimHealthWriter writer = ClaimHealthWriter.forDriver(Cluster.DRIVER);
  private final Cluster cluster = new Cluster("u1");
  private String oldCopy = cluster.claim();
  private Instant now = T0;

  @Property
  void aClaimEndsWithTheLastReport(@ForAll("histories") List<Step> history) {
    VolumeHealthReport report = HEALTHY;
    for (Step step : history) {
      now = now.plusSeconds(step.seconds);
      report = step.report;
      play(step);
    }
    cluster.gateIsOpen = true;
    Plan plan = cluster.plan(writer, report, now);
    for (int i = 0; plan.write().isPresent() || plan.lookAgain().isPresent(); i++) {
      // A first write that was never sent holds up the others for 30 seconds, one at a time.
      assertThat(i).as("plans until the claim is right").isLessThan(35);
      if (plan.write().isPresent()) {
        plan = cluster.send(plan);
      } else {
        now = now.plus(plan.lookAgain().orElseThrow());
        plan = cluster.plan(writer, report, now);
      }
    }
    assertThat(cluster.health.conditions()).isEqualTo(report.conditions());
    assertThat(cluster.plan(writer, UNKNOWN, now).reason()).isEqualTo(Reason.UNKNOWN_STATUS);
  }

  private void play(Step step) {
    String copy = cluster.claim();
    switch (step.event) {
      case GATE_CLOSES -> cluster.gateIsOpen = false;
      case GATE_OPENS -> cluster.gateIsOpen = true;
      case OLD_COPY -> copy = oldCopy;
      case RESTORED_FROM_A_BACKUP -> {
        cluster.version = 5;
        cluster.health = VolumeHealthStatus.ABSENT;
      }
      case MADE_ANEW -> {
        cluster.uid += "x";
        cluster.health = VolumeHealthStatus.ABSENT;
        copy = cluster.claim();
      }
      default -> {}
    }
    oldCopy = cluster.claim();
    var reports = Map.of("vol-1", step.report);
    Plan plan = writer.plan(copy, cluster.volume(), reports, now);
    plan.write().ifPresent(write -> answer(write, step.event));
  }

  private void answer(ClaimWrite write, Event event) {
    switch (event) {
      case CONFLICT -> write.completed(409, Map.of(), "{}");
      case REFUSED -> write.completed(422, Map.of(), "{}");
      case UNAVAILABLE -> write.completed(503, Map.of(), "");
      case NEVER_SENT -> {}
      case STORED_WITHOUT_AN_ANSWER -> {
        cluster.patch(write);
        write.failed(new IOException("reset"));
      }
      default -> write.completed(200, Map.of(), cluster.patch(write));
    }
  }

  @Test
  void memoryDoesNotGrow() {
    for (int i = 0; i < 100; i++) {
      var claim = new Cluster("u" + i);
      now = now.plusSeconds(60);
      claim.send(claim.plan(writer, degraded("A:1"), now));
      claim.send(claim.plan(writer, degraded("A:2"), now)); // Remembered for five minutes.
      claim.plan(writer, degraded("A:2"), now); // The caller has got the claim with its health.
      assertThat(writer.writers).hasSizeLessThan(10);
    }
  }
}

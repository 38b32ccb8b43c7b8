package io.github.csihealth.reconcile.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.LongFunction;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Seeded histories of both controllers: see {@link ClaimSimulation}, {@link AnnotationSimulation}
 * and {@link NodeSimulation}.
 */
@Tag("slow")
@Tag("simulation")
class ControllerSimulationTest {

  @Test
  void pvcsConvergeOnTheDriversReportsAndLeaveNothingBehind() {
    simulate(ClaimSimulation::new);
  }

  @Test
  void podsAndCsiNodesConvergeOnTheChecksAndLeaveNothingBehind() {
    simulate(NodeSimulation::new);
  }

  @Test
  void annotationsKeepTheirRulesAmongForgeriesAndDenials() {
    for (long seed : seeds()) {
      var history = new AnnotationSimulation(seed);
      try {
        history.playAndCheck();
      } catch (AssertionError | RuntimeException e) {
        throw failure(seed, history.steps(), e);
      }
    }
  }

  private static long[] seeds() {
    long first = Long.getLong("csihealth.seed", 0);
    return LongStream.range(first, first + Long.getLong("csihealth.histories", 100)).toArray();
  }

  private static AssertionError failure(long seed, List<String> steps, Throwable cause) {
    return new AssertionError("-Dcsihealth.seed=" + seed + " " + steps + cause.getMessage(), cause);
  }

  private static void simulate(LongFunction<Simulation<?>> simulations) {
    for (long seed : seeds()) {
      Simulation<?> history = simulations.apply(seed);
      try {
        history.play();
        history.checkConvergence();
        history.checkMixedFailures();
        history.checkNothingIsRetained();
      } catch (AssertionError | RuntimeException e) {
        throw failure(seed, history.steps(), e);
      }
    }
  }

  @Test
  void theSameInputGivesTheSameRequests() {
    for (int seed = 0; seed < 20; seed++) {
      assertThat(requests(new ClaimSimulation(seed)))
          .isNotEmpty()
          .isEqualTo(requests(new ClaimSimulation(seed)));
      assertThat(requests(new NodeSimulation(seed))).isEqualTo(requests(new NodeSimulation(seed)));
    }
  }

  private static List<String> requests(Simulation<?> history) {
    history.play();
    return history.fixture.sent().stream().map(sent -> sent + sent.request().body()).toList();
  }
}

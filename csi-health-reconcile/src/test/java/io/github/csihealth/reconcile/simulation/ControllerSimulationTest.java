package io.github.csihealth.reconcile.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.function.LongFunction;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Seeded histories of both controllers: see {@link ClaimSimulation} and {@link NodeSimulation}. */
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

  private static void simulate(LongFunction<Simulation<?>> simulations) {
    long first = Long.getLong("csihealth.seed", 0);
    for (long seed = first; seed < first + Long.getLong("csihealth.histories", 100); seed++) {
      Simulation<?> history = simulations.apply(seed);
      try {
        history.play();
        history.checkConvergence();
        history.checkMixedFailures();
        history.checkNothingIsRetained();
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(
            "-Dcsihealth.seed=" + seed + " " + history.steps() + e.getMessage(), e);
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

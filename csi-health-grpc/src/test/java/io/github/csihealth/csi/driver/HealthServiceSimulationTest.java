package io.github.csihealth.csi.driver;

import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.github.csihealth.csi.driver.HealthServiceSimulation.Setup;
import io.github.csihealth.csi.driver.HealthServiceSimulation.Source;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestFactory;

/** Seeded histories of a driver and its sidecar: see {@link HealthServiceSimulation}. */
@Tag("slow")
@Tag("simulation")
class HealthServiceSimulationTest {
  /** By default, each kind of source has one history with each setup. */
  private static final int HISTORIES = Integer.getInteger("csihealth.serviceHistories", 12);

  private static final int FIRST_SEED = Integer.getInteger("csihealth.serviceSeed", 0);

  @TestFactory
  Stream<DynamicTest> theRulesHoldInEachHistory() {
    return IntStream.range(FIRST_SEED, FIRST_SEED + HISTORIES)
        .mapToObj(seed -> dynamicTest("seed " + seed, () -> simulate(seed)));
  }

  private static void simulate(int seed) {
    Source source = Source.values()[seed % Source.values().length];
    Setup setup = Setup.values()[seed % Setup.values().length];
    try (var simulation = new HealthServiceSimulation(seed, source, setup)) {
      simulation.run();
    }
  }
}

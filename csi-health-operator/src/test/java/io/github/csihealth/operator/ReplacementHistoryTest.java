package io.github.csihealth.operator;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Runs a watcher through random histories, and judges each "safe" by where the data really is. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
@Tag("slow")
class ReplacementHistoryTest {
  private static final int EPISODES = 6;

  /**
   * {@code -Dcsihealth.tries}, 100 by default, scales the random tests. This one runs a quarter as
   * many seeds, and at most 1,000.
   */
  static IntStream seeds() {
    return IntStream.range(0, Math.min(Integer.getInteger("csihealth.tries", 100) / 4, 1000));
  }

  @ParameterizedTest
  @MethodSource("seeds")
  void theLastGoodCopyIsKeptAndALoneFailureIsRemediated(int seed) throws Exception {
    try (var simulation = new ReplacementSimulation(seed)) {
      for (int i = 0; i < EPISODES; i++) {
        simulation.playEpisode();
        simulation.repairAllAndSettle();
      }
      simulation.assertALoneFailureIsRemediated();
    }
  }
}

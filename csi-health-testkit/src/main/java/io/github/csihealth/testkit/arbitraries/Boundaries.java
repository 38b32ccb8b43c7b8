package io.github.csihealth.testkit.arbitraries;

import java.util.List;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.RandomDistribution;

/** Declares values as jqwik edge cases. */
final class Boundaries {
  private Boundaries() {}

  /**
   * Generates these values, each of which is an edge case. They shrink toward the first, whereas
   * jqwik cannot shrink a value that is added to the edge cases directly.
   */
  static <T> Arbitrary<T> of(List<T> values) {
    return Arbitraries.integers()
        .between(0, values.size() - 1)
        .withDistribution(RandomDistribution.uniform())
        .edgeCases(cases -> {
          // Drop the built-in edge cases. They would be duplicates, and jqwik uses only
          // a limited number of edge cases.
          cases.filter(builtIn -> false);
          for (int index = 0; index < values.size(); index++) {
            cases.add(index);
          }
        })
        .map(values::get);
  }
}

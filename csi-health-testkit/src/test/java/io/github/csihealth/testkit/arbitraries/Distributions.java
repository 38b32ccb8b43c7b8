package io.github.csihealth.testkit.arbitraries;

import java.util.List;
import java.util.Random;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Shrinkable;
import net.jqwik.api.statistics.Statistics;

/** Looks at what a generator produces. */
public final class Distributions {
  private Distributions() {}

  /** Returns the same samples in each run. */
  static <T> List<T> samples(Arbitrary<T> arbitrary, int count) {
    return arbitrary.generator(/* genSize= */ 1000).stream(new Random(1))
        .limit(count)
        .map(Shrinkable::value)
        .toList();
  }

  /** Fails the running property unless the case occurs in at least this percentage of its tries. */
  public static void requirePercent(double minimum, String label, boolean occurs) {
    Statistics.label(label)
        .collect(occurs)
        .coverage(coverage -> coverage.check(true).percentage(percent -> percent >= minimum));
  }
}

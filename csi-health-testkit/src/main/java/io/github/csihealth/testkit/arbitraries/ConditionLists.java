package io.github.csihealth.testkit.arbitraries;

import io.github.csihealth.model.HealthCondition;
import java.util.List;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import net.jqwik.api.Arbitraries;
import net.jqwik.api.Arbitrary;
import net.jqwik.api.Combinators;

/**
 * Reshapes lists of conditions. The key of a condition is its status, reason and modes, which is
 * what {@code compareTo} compares.
 */
final class ConditionLists {

  /** The most conditions that Kubernetes accepts in a status. */
  static final int MAX_SIZE = 16;

  private ConditionLists() {}

  /** Generates the same lists, but lets shrinking drop conditions from either end. */
  static <C> Arbitrary<List<C>> trimmable(Arbitrary<List<C>> lists) {
    // Each count is generated as MAX_SIZE, which keeps the whole list. Only shrinking lowers it.
    Arbitrary<Integer> counts =
        Arbitraries.integers()
            .between(0, MAX_SIZE)
            .withDistribution((size, min, max, center) -> random -> max)
            .edgeCases(cases -> cases.includeOnly(MAX_SIZE));
    return Combinators.combine(counts, counts, lists)
        .as((keepFirst, keepLast, list) -> {
          int end = Math.min(keepFirst, list.size());
          return list.subList(Math.max(0, end - keepLast), end);
        });
  }

  /** Truncates the list to the size, or pads it with copies of its conditions under new reasons. */
  static <C extends HealthCondition<C>> List<C> resize(int size, List<C> list) {
    return IntStream.range(0, size)
        .mapToObj(
            i -> i < list.size() ? list.get(i) : list.get(i % list.size()).with("Disk" + i, ""))
        .toList();
  }

  /** Returns the first condition of each key, in the given order. */
  static <C extends HealthCondition<C>> List<C> distinct(List<C> conditions) {
    var seen = new TreeSet<C>();
    return conditions.stream().filter(seen::add).toList();
  }

  static <C> List<C> prepend(C first, List<C> rest) {
    return Stream.concat(Stream.of(first), rest.stream()).toList();
  }
}

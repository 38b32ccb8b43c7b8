package io.github.csihealth.model;

import com.google.common.collect.ImmutableList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Operations on lists of conditions that are sorted by {@linkplain HealthCondition key}, with one
 * condition per key. Two conditions have the same key if they compare as equal.
 */
final class SortedConditions {

  private SortedConditions() {}

  /** Returns a sorted copy of any list. Of conditions with the same key, the first is kept. */
  static <C extends HealthCondition<C>> ImmutableList<C> of(List<C> conditions) {
    if (conditions.size() <= 1) {
      return ImmutableList.copyOf(conditions);
    }
    return ImmutableList.copyOf(new TreeSet<>(conditions));
  }

  /** Returns the condition in the sorted list that has the same key as {@code key}. */
  static <C extends HealthCondition<C>> Optional<C> find(List<C> sorted, C key) {
    int index = Collections.binarySearch(sorted, key);
    return index < 0 ? Optional.empty() : Optional.of(sorted.get(index));
  }

  /** Returns a copy with this condition, which replaces any with the same key. */
  static <C extends HealthCondition<C>> List<C> with(List<C> sorted, C condition) {
    return union(List.of(condition), sorted);
  }

  /** Returns the conditions of both lists. For a key that both have, the preferred list wins. */
  static <C extends HealthCondition<C>> List<C> union(List<C> preferred, List<C> other) {
    return of(Stream.concat(preferred.stream(), other.stream()).toList());
  }

  /** Returns a copy without the condition that has the same key as {@code key}. */
  static <C extends HealthCondition<C>> List<C> without(List<C> sorted, C key) {
    return sorted.stream().filter(condition -> condition.compareTo(key) != 0).toList();
  }
}

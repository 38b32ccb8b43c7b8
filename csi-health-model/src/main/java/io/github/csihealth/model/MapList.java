package io.github.csihealth.model;

import com.google.common.collect.ImmutableList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Sorted lists with one condition per key. Conditions have the same key if they compare as equal.
 */
final class MapList {

  private MapList() {}

  /** Of conditions with the same key, the first stays. */
  static <C extends HealthCondition<C>> ImmutableList<C> of(List<C> conditions) {
    return ImmutableList.copyOf(conditions.size() < 2 ? conditions : new TreeSet<>(conditions));
  }

  static <C extends HealthCondition<C>> Optional<C> get(List<C> conditions, C key) {
    int index = Collections.binarySearch(conditions, key);
    return index < 0 ? Optional.empty() : Optional.of(conditions.get(index));
  }

  static <C extends HealthCondition<C>> List<C> with(List<C> conditions, C condition) {
    return union(List.of(condition), conditions);
  }

  /** Of conditions with the same key, that of the first list stays. */
  static <C extends HealthCondition<C>> List<C> union(List<C> first, List<C> second) {
    return of(Stream.concat(first.stream(), second.stream()).toList());
  }

  static <C extends HealthCondition<C>> List<C> without(List<C> conditions, C key) {
    return conditions.stream().filter(condition -> condition.compareTo(key) != 0).toList();
  }

  static HealthState state(
      List<? extends HealthCondition<?>> conditions, boolean isReportedHealthy) {
    if (conditions.isEmpty()) {
      return isReportedHealthy ? HealthState.REPORTED_HEALTHY : HealthState.NOT_REPORTED;
    }
    return conditions.stream().anyMatch(condition -> condition.isKnown())
        ? HealthState.UNHEALTHY
        : HealthState.UNKNOWN;
  }
}

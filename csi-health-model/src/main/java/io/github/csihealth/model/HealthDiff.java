package io.github.csihealth.model;

import com.google.common.collect.ImmutableList;
import java.util.List;

/**
 * The difference between two lists of conditions, by key. Each list has the worst first.
 *
 * @param changed the conditions whose message changed, with the new message
 */
public record HealthDiff<C extends HealthCondition<C>>(
    List<C> added, List<C> removed, List<C> changed) {

  public HealthDiff {
    added = ImmutableList.copyOf(added);
    removed = ImmutableList.copyOf(removed);
    changed = ImmutableList.copyOf(changed);
  }

  static <C extends HealthCondition<C>> HealthDiff<C> between(List<C> before, List<C> after) {
    return new HealthDiff<>(
        after.stream().filter(condition -> MapList.get(before, condition).isEmpty()).toList(),
        before.stream().filter(condition -> MapList.get(after, condition).isEmpty()).toList(),
        after.stream()
            .filter(
                condition ->
                    MapList.get(before, condition)
                        .filter(old -> !old.message().equals(condition.message()))
                        .isPresent())
            .toList());
  }

  /** Whether nothing was added, removed or changed. */
  public boolean isEmpty() {
    return added.isEmpty() && removed.isEmpty() && changed.isEmpty();
  }
}

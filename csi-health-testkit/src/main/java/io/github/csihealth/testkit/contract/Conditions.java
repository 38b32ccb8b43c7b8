package io.github.csihealth.testkit.contract;

import io.github.csihealth.model.VolumeHealthCondition;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Compares lists of conditions, ignoring their order. The key of a condition is its status and
 * reason. These comparisons do not use the SDK's own reconciler, because the contracts also test
 * that reconciler.
 */
final class Conditions {
  private Conditions() {}

  static Set<String> keys(List<VolumeHealthCondition> conditions) {
    return conditions.stream()
        .map(condition -> condition.status() + "/" + condition.reason())
        .collect(Collectors.toSet());
  }

  static boolean sameKeys(List<VolumeHealthCondition> one, List<VolumeHealthCondition> other) {
    return keys(one).equals(keys(other));
  }

  /** Whether both lists have the same keys and the same messages. */
  static boolean sameContent(List<VolumeHealthCondition> one, List<VolumeHealthCondition> other) {
    return Set.copyOf(one).equals(Set.copyOf(other));
  }
}

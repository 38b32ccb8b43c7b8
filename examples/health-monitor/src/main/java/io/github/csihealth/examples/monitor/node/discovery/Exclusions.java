package io.github.csihealth.examples.monitor.node.discovery;

import java.util.Map;
import java.util.Set;

/**
 * The volumes that are not checked.
 *
 * @param labels of pods or PVCs, each as {@code key} or {@code key=value}
 */
public record Exclusions(Set<String> drivers, Set<String> labels) {

  /** Whether the labels of a pod or PVC include an excluded one. */
  public boolean matches(Map<String, String> actual) {
    return actual.entrySet().stream()
        .anyMatch(label ->
            labels.contains(label.getKey())
                || labels.contains(label.getKey() + "=" + label.getValue()));
  }
}

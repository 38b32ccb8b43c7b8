package io.github.csihealth.testkit.assertions;

import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.StorageHealthCondition;
import java.util.List;
import java.util.stream.Collectors;

/** Formats conditions for failure messages. */
final class ConditionText {

  private ConditionText() {}

  static String lines(String label, List<? extends HealthCondition<?>> conditions) {
    return conditions.stream()
        .map(condition -> "\n  " + label + of(condition))
        .collect(Collectors.joining());
  }

  static String of(HealthCondition<?> condition) {
    if (!(condition instanceof StorageHealthCondition c)) {
      return condition.toString();
    }
    return c.statusText()
        + "/"
        + c.reason()
        + (c.accessMode() == null ? "" : " " + c.accessMode().value())
        + (c.volumeMode() == null ? "" : " " + c.volumeMode().value())
        + (c.lastTransitionTime() == null ? "" : " since " + c.lastTransitionTime())
        + (c.message().isEmpty() ? "" : ": " + c.message());
  }
}

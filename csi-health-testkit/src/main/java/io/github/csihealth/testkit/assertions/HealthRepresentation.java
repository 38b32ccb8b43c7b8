package io.github.csihealth.testkit.assertions;

import io.github.csihealth.model.HealthCondition;
import io.github.csihealth.model.HealthReport;
import io.github.csihealth.model.HealthState;
import org.assertj.core.presentation.Representation;
import org.assertj.core.presentation.StandardRepresentation;

/**
 * Formats values for the assertions that are inherited from AssertJ, such as {@code isEqualTo}. It
 * adds what {@code equals} compares and {@code toString} omits: the time of a storage condition,
 * and the conditions of an unknown report.
 */
final class HealthRepresentation extends StandardRepresentation {
  private final Representation configured;

  /**
   * Creates a representation that delegates other objects to the representation that the user has
   * configured.
   */
  HealthRepresentation(Representation configured) {
    this.configured = configured;
  }

  @Override
  protected String fallbackToStringOf(Object value) {
    if (value instanceof HealthCondition<?> condition) {
      return ConditionText.of(condition);
    }
    String text = configured.toStringOf(value);
    if (value instanceof HealthReport<?> report && report.state() == HealthState.UNKNOWN) {
      return text + ConditionText.lines("", report.unknownConditions());
    }
    return text;
  }
}

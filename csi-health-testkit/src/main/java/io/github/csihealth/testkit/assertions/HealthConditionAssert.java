package io.github.csihealth.testkit.assertions;

import io.github.csihealth.model.HealthCondition;
import java.util.function.Function;
import org.assertj.core.api.AbstractComparableAssert;

/**
 * Assertions on one condition, in addition to those for any {@link Comparable}. Create them with
 * {@link HealthAssertions}.
 *
 * @param <S> the type of the condition's status
 * @param <C> the type of the condition
 */
public final class HealthConditionAssert<S, C extends HealthCondition<C>>
    extends AbstractComparableAssert<HealthConditionAssert<S, C>, C> {

  private final Function<C, S> statusOf;

  HealthConditionAssert(C actual, Function<C, S> statusOf) {
    super(actual, HealthConditionAssert.class);
    this.statusOf = statusOf;
    info.useRepresentation(new HealthRepresentation(info.representation()));
  }

  /** Verifies that the condition has the given status. */
  public HealthConditionAssert<S, C> hasStatus(S expected) {
    return check("status", statusOf, expected);
  }

  /** Verifies that the condition has the given reason. */
  public HealthConditionAssert<S, C> hasReason(String expected) {
    return check("reason", HealthCondition::reason, expected);
  }

  /** Verifies that the condition has exactly the given message. */
  public HealthConditionAssert<S, C> hasMessage(String expected) {
    return check("message", HealthCondition::message, expected);
  }

  private <T> HealthConditionAssert<S, C> check(String field, Function<C, T> getter, T expected) {
    isNotNull();
    T found = getter.apply(actual);
    if (!found.equals(expected)) {
      throw failureWithActualExpected(
          found,
          expected,
          "Expecting %s <%s> but found <%s> in%n  %s",
          field,
          expected,
          found,
          ConditionText.of(actual));
    }
    return this;
  }
}

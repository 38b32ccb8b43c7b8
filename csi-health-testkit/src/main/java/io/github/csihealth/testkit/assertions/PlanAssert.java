package io.github.csihealth.testkit.assertions;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.Plan;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Predicate;
import org.assertj.core.api.AbstractObjectAssert;

/**
 * Assertions on a reconciliation {@link Plan}. Create them with {@link
 * HealthAssertions#assertThat(Plan)}.
 */
public final class PlanAssert extends AbstractObjectAssert<PlanAssert, Plan> {

  PlanAssert(Plan actual) {
    super(actual, PlanAssert.class);
  }

  /** Verifies the plan's reason for writing or not writing. */
  public PlanAssert hasReason(Plan.Reason expected) {
    return check(plan -> plan.reason() == expected, "to have reason " + expected);
  }

  /** Verifies that the plan has no patch to send. */
  public PlanAssert writesNothing() {
    return check(plan -> plan.write().isEmpty(), "to write nothing");
  }

  /**
   * Verifies that the plan has a patch, and returns assertions on the health that it stores on the
   * PersistentVolumeClaim.
   */
  public HealthAssert<VolumeHealthStatus, VolumeHealthStatusType, VolumeHealthCondition> writes() {
    check(plan -> plan.write().isPresent(), "to write");
    return HealthAssertions.assertThat(actual.write().orElseThrow().health())
        .as("%s", descriptionText());
  }

  /** Verifies that the plan requests a requeue after exactly the given delay. */
  public PlanAssert looksAgainAfter(Duration expected) {
    return check(
        plan -> plan.lookAgain().equals(Optional.of(expected)), "to look again after " + expected);
  }

  /** Verifies that the plan has no problem to log. */
  public PlanAssert hasNoProblem() {
    return check(plan -> plan.problem().isEmpty(), "to have no problem");
  }

  /** Verifies that the plan has a problem to log, and that it contains the given text. */
  public PlanAssert hasProblemContaining(String text) {
    return check(
        plan -> plan.problem().filter(problem -> problem.contains(text)).isPresent(),
        "to have a problem containing \"" + text + "\"");
  }

  private PlanAssert check(Predicate<Plan> holds, String expectation) {
    isNotNull();
    if (!holds.test(actual)) {
      throw failure("Expecting the plan %s%nbut it is %s", expectation, describe(actual));
    }
    return this;
  }

  private static String describe(Plan plan) {
    String write =
        plan.write()
            .map(patch -> "\n  stored: " + patch.stored().toJson() + "\n  patch: " + patch.body())
            .orElse("");
    String requeue = plan.lookAgain().map(delay -> "\n  look again after " + delay).orElse("");
    String problem = plan.problem().map(text -> "\n  problem: " + text).orElse("");
    return plan.reason() + write + requeue + problem;
  }
}

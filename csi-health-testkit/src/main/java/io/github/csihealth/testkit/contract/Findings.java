package io.github.csihealth.testkit.contract;

import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * The violations that the tests of one session have found, and the tests that they fail or skip.
 * The lock of the {@link ContractSession} guards this state.
 */
final class Findings {
  private final ContractOptions options;

  /** The first violation of each rule, in whichever test it occurred. */
  private final Map<ContractRule, Failure> violated = new EnumMap<>(ContractRule.class);

  /** The rules whose test has failed. */
  private final Set<ContractRule> reported = EnumSet.noneOf(ContractRule.class);

  /** The rule whose violation keeps the controller from working at all, or null if it works. */
  private @Nullable ContractRule blocker;

  Findings(ContractOptions options) {
    this.options = options;
  }

  /**
   * Records a failure that the test of the given rule has found, unless its rule already has one.
   */
  void record(Failure failure, ContractRule tested) {
    violated.putIfAbsent(failure.rule(), failure.foundBy(tested));
  }

  boolean isViolated(ContractRule rule) {
    return violated.containsKey(rule);
  }

  void failIfViolated(ContractRule rule) {
    Failure failure = violated.get(rule);
    if (failure != null) {
      recordReported(rule);
      throw failure.toError();
    }
  }

  /**
   * Records that a test fails for this rule, so that the rule needs no additional test at the end.
   */
  void recordReported(ContractRule rule) {
    reported.add(rule);
  }

  /** Returns the enabled rules that were violated only after their own test had ended. */
  List<ContractRule> unreportedRules() {
    return violated.keySet().stream()
        .filter(rule -> options.isEnabled(rule) && !reported.contains(rule))
        .toList();
  }

  /** Whether a test has failed, or an additional test will fail at the end. */
  boolean failsATest() {
    return blocker != null || !reported.isEmpty() || !unreportedRules().isEmpty();
  }

  /** Records that a violation of this rule keeps the controller from working at all. */
  void recordBlocker(ContractRule rule) {
    blocker = rule;
  }

  void skipIfBlocked() {
    Assumptions.assumeTrue(
        blocker == null,
        () -> "the controller cannot work at all; see the violation of the rule " + blocker);
  }

  void skipIfAnEnabledRuleIsViolated() {
    violationsOfEnabledRules().findFirst().ifPresent(this::skipBecauseOf);
  }

  void skipBecauseOf(Failure other) {
    String state = options.isEnabled(other.rule()) ? "" : ", which is disabled";
    Assumptions.abort(
        "it depends on the rule %s%s: %s"
            .formatted(other.rule(), state, other.violation().summary()));
  }

  /**
   * Returns an earlier failure with the same exception, or else the given failure. A controller
   * that keeps throwing has one bug, whichever rule is being tested at the time.
   */
  Failure firstWithSameCrash(Failure failure) {
    return violationsOfEnabledRules()
        .filter(earlier -> earlier.violation().isSameCrashAs(failure.violation()))
        .findFirst()
        .orElse(failure);
  }

  private Stream<Failure> violationsOfEnabledRules() {
    return violated.values().stream().filter(failure -> options.isEnabled(failure.rule()));
  }
}

package io.github.csihealth.testkit.conformance;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.mapping;
import static java.util.stream.Collectors.toSet;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.Map;
import java.util.Set;

/** Helpers for assertions about the results of rules. */
final class Verdicts {

  private Verdicts() {}

  /**
   * Whether the result reports something about the driver, even if it only left a rule unchecked.
   */
  static boolean failsOrWarns(RuleResult result) {
    return Set.of(Verdict.FAIL, Verdict.WARN, Verdict.NOT_CHECKED).contains(result.verdict());
  }

  static void assertVerdict(RuleResult result, Verdict verdict) {
    assertThat(result.verdict()).as("%s", result).isEqualTo(verdict);
  }

  static Map<Verdict, Set<String>> rulesByVerdict(List<RuleResult> results) {
    return results.stream()
        .collect(groupingBy(RuleResult::verdict, mapping(RuleResult::rule, toSet())));
  }
}

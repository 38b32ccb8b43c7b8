package io.github.csihealth.testkit.conformance;

import java.time.Duration;

/**
 * The result of checking one conformance rule against a driver.
 *
 * @param rule the description of the rule
 * @param source where the rule is specified
 * @param verdict the outcome of the check
 * @param detail why the rule did not pass; empty if it did
 * @param time how long the check took
 */
public record RuleResult(
    String rule, String source, Verdict verdict, String detail, Duration time) {

  /** Returns the verdict and the rule, followed by any detail on a second line. */
  @Override
  public String toString() {
    String line = "%-12s  %s".formatted(verdict, rule);
    return detail.isEmpty() ? line : line + "\n" + " ".repeat(14) + detail;
  }
}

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

  static final String NOT_ENABLED = "not enabled: ";

  /** Whether the rule was left out, because it needs an optional part of the setup. */
  boolean isNotEnabled() {
    return verdict == Verdict.SKIPPED && detail.startsWith(NOT_ENABLED);
  }

  /** Returns the verdict and the rule, followed by any detail on a second line. */
  @Override
  public String toString() {
    if (isNotEnabled()) {
      return format("NOT ENABLED", detail.substring(NOT_ENABLED.length()));
    }
    return format(verdict.name(), detail);
  }

  private String format(String outcome, String explanation) {
    String line = "%-12s  %s".formatted(outcome, rule);
    return explanation.isEmpty() ? line : line + "\n" + " ".repeat(14) + explanation;
  }
}

package io.github.csihealth.testkit.conformance;

import com.google.common.base.Strings;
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

  /**
   * The start of the detail of a rule that is not enabled, as {@link Verdict#SKIPPED} documents.
   */
  static final String NOT_ENABLED = "not enabled: ";

  /** The width of the verdict's column in {@link #toString}, including the gap after it. */
  private static final int VERDICT_WIDTH = "INCONCLUSIVE  ".length();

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
    String line = Strings.padEnd(outcome, VERDICT_WIDTH, ' ') + rule;
    return explanation.isEmpty() ? line : line + "\n" + " ".repeat(VERDICT_WIDTH) + explanation;
  }
}

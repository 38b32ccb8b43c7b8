package io.github.csihealth.testkit.conformance;

import com.google.common.base.Strings;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.time.Duration;

/**
 * The result of checking one conformance rule against a driver.
 *
 * @param rule the description of the rule
 * @param source where the rule is specified
 * @param verdict the outcome of the check
 * @param detail why the rule did not pass. If it did, this is empty, or says what the driver's
 *     users must set
 * @param time how long the check took
 */
public record RuleResult(
    @EmptyIfMissing String rule,
    @EmptyIfMissing String source,
    Verdict verdict,
    @EmptyIfMissing String detail,
    Duration time) {

  /** The width of the verdict's column in {@link #toString}, including the gap after it. */
  private static final int VERDICT_WIDTH = "INCONCLUSIVE  ".length();

  /** Returns the verdict and the rule, followed by any detail on a second line. */
  @Override
  public String toString() {
    String line = Strings.padEnd(verdict.name().replace('_', ' '), VERDICT_WIDTH, ' ') + rule;
    return detail.isEmpty() ? line : line + "\n" + " ".repeat(VERDICT_WIDTH) + detail;
  }
}

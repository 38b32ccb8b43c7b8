package io.github.csihealth.testkit.conformance;

import java.time.Duration;

/** Checks one rule in a new {@link Trial}, cleans up, and turns the way it ended into a result. */
final class RuleRunner {

  private RuleRunner() {}

  static RuleResult run(Rule rule, DriverConformance options, RunState run) {
    long start = System.nanoTime();
    var trial = new Trial(options, run);
    DriverClient driver = trial.driver();
    Verdict verdict = Verdict.PASS;
    String detail = "";
    try {
      check(rule, trial);
    } catch (RuleEndedException e) {
      boolean violatesOptionalRule = e.verdict() == Verdict.FAIL && !rule.isRequired();
      verdict = violatesOptionalRule ? Verdict.WARN : e.verdict();
      detail = String.valueOf(e.getMessage());
      if (verdict.fails(/* failsOnWarning= */ true)) {
        detail = trial.withCacheHint(detail);
      }
      if (e.isApplicable()) {
        detail = driver.withMountHint(detail);
      }
    } catch (Exception e) {
      verdict = Verdict.INCONCLUSIVE;
      detail = "could not be tried: " + e;
    }
    // A failed clean-up does not change the verdict. The run reports it after the last rule.
    trial.cleanUp((key, error) -> run.recordCleanUpFailure(key, driver.redact(error)));
    Duration time = Duration.ofNanos(System.nanoTime() - start);
    return new RuleResult(rule.name(), rule.source(), verdict, driver.redact(detail), time);
  }

  /**
   * Runs the rule's check. If the check ends early and the user's setup is the likely cause, throws
   * an exception about the setup instead, so that the driver is not blamed.
   */
  private static void check(Rule rule, Trial trial) throws Exception {
    try {
      rule.check().run(trial);
    } catch (RuleEndedException e) {
      if (e.isApplicable()) {
        trial.driver().endRuleIfSecretsAreMissing();
      }
      if (e.verdict() == Verdict.FAIL) {
        // A volume of the user may have been deleted during the rule.
        trial.volumes().requireUserVolumesExist();
      }
      throw e;
    }
  }
}

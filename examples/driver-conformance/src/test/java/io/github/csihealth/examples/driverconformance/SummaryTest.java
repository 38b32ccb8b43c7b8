package io.github.csihealth.examples.driverconformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.conformance.RuleResult;
import io.github.csihealth.testkit.conformance.Verdict;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class SummaryTest {

  @ParameterizedTest
  @CsvSource({
    // verdict, exit code, exit code with --fail-on-warnings, words in the summary
    "WARN, 0, 1, with a warning",
    "FAIL, 1, 1, failed",
    "SKIPPED, 0, 0, skipped for a missing capability",
    "INCONCLUSIVE, 3, 3, could not be checked",
    "NOT_CHECKED, 0, 0, not checked",
    "NOT_ENABLED, 0, 0, not enabled"
  })
  void eachVerdictIsCountedAndHasAnExitCode(
      Verdict verdict, int exitCode, int strictExitCode, String words) {
    List<RuleResult> results = List.of(result(verdict), result(Verdict.PASS));

    var lenient = new Summary(results, /* failsOnWarnings= */ false, /* note= */ "");
    var strict = new Summary(results, /* failsOnWarnings= */ true, /* note= */ "");

    assertThat(lenient.text()).endsWith(": of 2 rules, 1 passed, 1 " + words + ".");
    assertThat(lenient.exitCode()).isEqualTo(exitCode);
    assertThat(strict.exitCode()).isEqualTo(strictExitCode);
  }

  private static RuleResult result(Verdict verdict) {
    return new RuleResult("a rule", "CSI", verdict, /* detail= */ "", Duration.ZERO);
  }
}

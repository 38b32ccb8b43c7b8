package io.github.csihealth.examples.driverconformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.conformance.RuleResult;
import io.github.csihealth.testkit.conformance.Verdict;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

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

    var lenient = new Summary(results, /* failsOnWarnings= */ false);
    var strict = new Summary(results, /* failsOnWarnings= */ true);

    assertThat(lenient.text()).contains(": of 2 rules, 1 passed, 1 " + words + ".");
    assertThat(lenient.exitCode()).isEqualTo(exitCode);
    assertThat(strict.exitCode()).isEqualTo(strictExitCode);
  }

  @ParameterizedTest
  @EnumSource
  void theCommandAndJUnitAgree(Verdict verdict) {
    for (boolean isStrict : List.of(false, true)) {
      assertThat(new Summary(List.of(result(verdict)), isStrict).exitCode() != 0)
          .isEqualTo(verdict.fails(isStrict));
    }
  }

  @ParameterizedTest
  @CsvSource({
    "NOT_ENABLED, NOT_ENABLED, stories 1 and 2 were not checked: see --inject-deletions and --inject-data-path-cuts.",
    "NOT_ENABLED, SKIPPED, stories 1 and 2 were not checked: see --inject-deletions.",
    "NOT_ENABLED, PASS, story 1 was not checked: see --inject-deletions.",
    "FAIL, INCONCLUSIVE, story 2 was not checked.",
    "SKIPPED, SKIPPED, 'stories 1 and 2 were not checked, because the driver lacks the required health RPCs.'",
    "PASS, PASS, 2 passed."
  })
  void uncheckedStoriesAreNamed(Verdict first, Verdict second, String end) {
    var results =
        List.of(
            story(1, first, first == Verdict.NOT_ENABLED ? "add --inject-deletions" : ""),
            story(2, second, second == Verdict.NOT_ENABLED ? "add --inject-data-path-cuts" : ""));

    assertThat(new Summary(results, /* failsOnWarnings= */ false).text()).endsWith(end);
  }

  @Test
  void anOptionThatWouldNotHelpIsNotAdvised() {
    var results =
        List.of(story(1, Verdict.NOT_ENABLED, "leave out --volume-id"), story(2, Verdict.PASS, ""));

    assertThat(new Summary(results, /* failsOnWarnings= */ false).text())
        .endsWith("story 1 was not checked.");
  }

  @Test
  void adviceIsRepeatedOnce() {
    var results = List.of(story(1, Verdict.PASS, "Set it."), story(2, Verdict.PASS, "Set it."));

    assertThat(new Summary(results, /* failsOnWarnings= */ true).text())
        .isEqualTo("The driver conforms: of 2 rules, 2 passed. Set it.");
  }

  private static RuleResult story(int number, Verdict verdict, String detail) {
    return new RuleResult("a rule", "KEP-1432 story " + number, verdict, detail, Duration.ZERO);
  }

  private static RuleResult result(Verdict verdict) {
    return new RuleResult("a rule", "CSI", verdict, /* detail= */ "", Duration.ZERO);
  }
}

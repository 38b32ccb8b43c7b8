package io.github.csihealth.examples.driverconformance;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.github.csihealth.testkit.conformance.RuleResult;
import io.github.csihealth.testkit.conformance.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * The overall result of a conformance run: its last line of output, and its exit code.
 *
 * @param note a sentence that ends the line, or an empty string
 */
record Summary(List<RuleResult> results, boolean failsOnWarnings, String note) {

  /** The exit code if some rules could not be checked, or if the driver is unreachable. */
  static final int EXIT_INCOMPLETE = 3;

  private enum Outcome {
    CONFORMS(0, "The driver conforms"),
    FAILED(1, "The driver does not conform"),
    INCOMPLETE(EXIT_INCOMPLETE, "The check is incomplete");

    final int exitCode;
    final String sentence;

    Outcome(int exitCode, String sentence) {
      this.exitCode = exitCode;
      this.sentence = sentence;
    }
  }

  int exitCode() {
    return outcome().exitCode;
  }

  /** Returns a line such as {@code The driver conforms: of 9 rules, 7 passed, 2 not enabled.} */
  String text() {
    Map<Verdict, Long> counts =
        results.stream().collect(groupingBy(RuleResult::verdict, TreeMap::new, counting()));
    var parts = new ArrayList<String>();
    counts.forEach((verdict, count) -> parts.add(count + " " + label(verdict)));
    String text =
        "%s: of %s rules, %s."
            .formatted(outcome().sentence, results.size(), String.join(", ", parts));
    return note.isEmpty() ? text : text + " " + note;
  }

  private Outcome outcome() {
    if (has(Verdict.FAIL) || (failsOnWarnings && has(Verdict.WARN))) {
      return Outcome.FAILED;
    }
    return has(Verdict.INCONCLUSIVE) ? Outcome.INCOMPLETE : Outcome.CONFORMS;
  }

  private boolean has(Verdict verdict) {
    return results.stream().anyMatch(result -> result.verdict() == verdict);
  }

  private static String label(Verdict verdict) {
    return switch (verdict) {
      case PASS -> "passed";
      case WARN -> "with a warning";
      case FAIL -> "failed";
      case SKIPPED -> "skipped for a missing capability";
      case INCONCLUSIVE -> "could not be checked";
      case NOT_CHECKED -> "not checked";
      case NOT_ENABLED -> "not enabled";
    };
  }
}

package io.github.csihealth.examples.driverconformance;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;

import io.github.csihealth.testkit.conformance.RuleResult;
import io.github.csihealth.testkit.conformance.Verdict;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The overall result of a conformance run: its last line of output, and its exit code. */
record Summary(List<RuleResult> results, boolean failsOnWarnings) {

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

  /**
   * Returns a line such as {@code The driver conforms: of 9 rules, 7 passed, 2 not enabled.} The
   * line goes on with what the driver's users must set, and with the stories that were not checked.
   */
  String text() {
    Map<Verdict, Long> counts =
        results.stream().collect(groupingBy(RuleResult::verdict, TreeMap::new, counting()));
    var parts = new ArrayList<String>();
    counts.forEach((verdict, count) -> parts.add(count + " " + label(verdict)));
    var sentences = new LinkedHashSet<String>();
    sentences.add(
        "%s: of %s rules, %s."
            .formatted(outcome().sentence, results.size(), String.join(", ", parts)));
    for (RuleResult result : results) {
      if (result.verdict() == Verdict.PASS && !result.detail().isEmpty()) {
        sentences.add(result.detail());
      }
    }
    describeUncheckedStories().ifPresent(sentences::add);
    return String.join(" ", sentences);
  }

  /** Names the stories that no rule has checked, and the options that would enable their rules. */
  private Optional<String> describeUncheckedStories() {
    var numbers = new ArrayList<String>();
    var unchecked = new ArrayList<RuleResult>();
    for (String number : List.of("1", "2")) {
      List<RuleResult> rules =
          results.stream()
              .filter(result -> result.source().equals("KEP-1432 story " + number))
              .toList();
      if (rules.stream().noneMatch(result -> result.verdict().isChecked())) {
        numbers.add(number);
        unchecked.addAll(rules);
      }
    }
    if (numbers.isEmpty()) {
      return Optional.empty();
    }
    String stories =
        numbers.size() == 1 ? "story " + numbers.getFirst() + " was" : "stories 1 and 2 were";
    return Optional.of("KEP-1432's %s not checked%s.".formatted(stories, explain(unchecked)));
  }

  /**
   * Returns the end of a sentence about unchecked rules. It repeats only options that they advise.
   */
  private static String explain(List<RuleResult> unchecked) {
    List<String> options =
        Stream.of(FaultCommand.Extra.values())
            .map(extra -> extra.option)
            .filter(option -> unchecked.stream().anyMatch(rule -> rule.detail().contains(option)))
            .toList();
    if (!options.isEmpty()) {
      return ": see " + String.join(" and ", options);
    }
    if (unchecked.stream().allMatch(rule -> rule.verdict() == Verdict.SKIPPED)) {
      return ", because the driver lacks the required health RPCs";
    }
    return "";
  }

  private Outcome outcome() {
    List<Verdict> failures =
        results.stream()
            .map(RuleResult::verdict)
            .filter(verdict -> verdict.fails(failsOnWarnings))
            .toList();
    if (failures.isEmpty()) {
      return Outcome.CONFORMS;
    }
    return failures.stream().anyMatch(Verdict::isChecked) ? Outcome.FAILED : Outcome.INCOMPLETE;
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

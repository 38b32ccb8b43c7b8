package io.github.csihealth.testkit.conformance;

import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;

/** Collects the clean-up steps that fail during a run, so that each is explained once. */
final class CleanUpFailures {
  private final Map<String, String> firstByStep = new LinkedHashMap<>();

  /** Records a failure, unless the same step has failed after an earlier rule. */
  void add(String step, String detail) {
    firstByStep.putIfAbsent(step, detail);
  }

  /** Returns a warning to show after the rules, if any step has failed. */
  Optional<RuleResult> warning() {
    if (firstByStep.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new RuleResult(
            "The run leaves no volume, path or fault behind",
            "CSI v1.13, Volume Lifecycle",
            Verdict.WARN,
            "could not clean up: " + String.join("; ", firstByStep.values()),
            Duration.ZERO));
  }
}

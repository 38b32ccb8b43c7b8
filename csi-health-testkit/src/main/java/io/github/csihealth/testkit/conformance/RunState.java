package io.github.csihealth.testkit.conformance;

import java.time.Duration;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What a run remembers from one rule to the next. */
final class RunState {
  private final Map<String, String> firstByStep = new LinkedHashMap<>();

  /** The RPCs that have missed a change. Later rules do not wait for them. */
  final Set<HealthView> missedAChange = new HashSet<>();

  /** Whether the faults of different volumes have affected each other. */
  boolean faultsInterfere;

  /** Records a failed clean-up, unless the same step has failed after an earlier rule. */
  void addCleanUpFailure(String step, String detail) {
    firstByStep.putIfAbsent(step, detail);
  }

  /** Returns a warning to show after the rules, if any step has failed. */
  Optional<RuleResult> cleanUpWarning() {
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

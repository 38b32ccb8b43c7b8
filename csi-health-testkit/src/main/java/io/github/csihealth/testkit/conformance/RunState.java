package io.github.csihealth.testkit.conformance;

import java.time.Duration;
import java.util.Collections;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/** What a run remembers from one rule to the next. The rules run one after another. */
final class RunState {

  /** The first error message of the failed clean-up steps, by their {@link CleanUp} key. */
  private final Map<String, String> cleanUpFailures = new LinkedHashMap<>();

  /** The RPCs that have missed a fault or a repair. Later rules do not wait for them. */
  private final Set<HealthView> viewsThatMissedAChange = new HashSet<>();

  private boolean haveFaultsInterfered;

  void recordMissedChange(HealthView view) {
    viewsThatMissedAChange.add(view);
  }

  Set<HealthView> viewsThatMissedAChange() {
    return Collections.unmodifiableSet(viewsThatMissedAChange);
  }

  /** Records that the faults of different volumes have affected each other. */
  void recordInterference() {
    haveFaultsInterfered = true;
  }

  boolean haveFaultsInterfered() {
    return haveFaultsInterfered;
  }

  /** Records a failed clean-up, unless a step with the same key has failed before. */
  void recordCleanUpFailure(String failureKey, String detail) {
    cleanUpFailures.putIfAbsent(failureKey, detail);
  }

  /** Returns a warning to show after the rules, if any step has failed. */
  Optional<RuleResult> cleanUpWarning() {
    if (cleanUpFailures.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        new RuleResult(
            "The run leaves no volume, path or fault behind",
            "CSI v1.13, Volume Lifecycle",
            Verdict.WARN,
            "could not clean up: " + String.join("; ", cleanUpFailures.values()),
            Duration.ZERO));
  }
}

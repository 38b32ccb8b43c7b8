package io.github.csihealth.testkit.contract;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import io.github.csihealth.testkit.internal.history.History;
import io.github.csihealth.testkit.internal.history.Step;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/** A violation, and the history that ends with it. */
record Failure(Violation violation, History history) {
  interface Player {
    /** Throws a {@link Violation} if a rule is broken. */
    void play(History history) throws Exception;
  }

  ContractRule rule() {
    return violation.rule;
  }

  /** Adds how to reproduce the failure, if the test that found it belongs to another rule. */
  Failure foundBy(ContractRule test) {
    if (test == rule()) {
      return this;
    }
    String advice =
        "\nThe test %s found this violation. Rerun the whole class, because this test may pass alone"
            .formatted(test);
    return new Failure(
        violation.withEvidence(advice, Optional.ofNullable(violation.getCause())), history);
  }

  /**
   * Returns the error of the smallest variant of the history that breaks the same rule.
   *
   * @param limit the real time after which the smallest variant so far is used
   */
  AssertionError shrink(long seed, Duration limit, Player player) throws Exception {
    var elapsed = Stopwatch.createStarted();
    Failure smallest = this;
    Iterator<History> candidates = history.smaller().iterator();
    while (candidates.hasNext()
        && Duration.ofNanos(elapsed.elapsed(NANOSECONDS)).compareTo(limit) < 0) {
      History candidate = candidates.next();
      try {
        player.play(candidate);
      } catch (Violation again) {
        if (again.rule == rule()) {
          smallest = new Failure(again, candidate);
          candidates = candidate.smaller().iterator();
        }
      }
    }
    return smallest.toError(
        "Shrunk history (replay with -D" + ContractOptions.SEED_PROPERTY + "=" + seed + ")");
  }

  AssertionError toError() {
    return toError("History");
  }

  private AssertionError toError(String origin) {
    var text = new StringBuilder(violation.getMessage() + "\n" + origin + ":");
    List<Step> steps = history.steps();
    for (int i = 0; i < steps.size(); i++) {
      text.append("\n  ").append(i + 1).append(". ").append(steps.get(i));
    }
    return new AssertionError(text.toString(), violation.getCause());
  }
}

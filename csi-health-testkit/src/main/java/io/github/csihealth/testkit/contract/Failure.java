package io.github.csihealth.testkit.contract;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Stopwatch;
import io.github.csihealth.testkit.internal.history.History;
import io.github.csihealth.testkit.internal.history.Step;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/**
 * A violation, and the history that ends with it.
 *
 * @param kindsOfPvcs one line for each PVC of the history that is not of the plain kind
 */
record Failure(Violation violation, History history, List<String> kindsOfPvcs) {
  interface Player {
    /** Plays a history, and returns the violations of all rules. */
    List<Failure> play(History history) throws Exception;
  }

  ContractRule rule() {
    return violation.rule();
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
        violation.withEvidence(advice, Optional.ofNullable(violation.getCause())),
        history,
        kindsOfPvcs);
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
    while (candidates.hasNext() && elapsed.elapsed(NANOSECONDS) < NANOSECONDS.convert(limit)) {
      Optional<Failure> again =
          player.play(candidates.next()).stream()
              .filter(found -> found.rule() == rule())
              .findFirst();
      if (again.isPresent()) {
        smallest = again.get();
        candidates = smallest.history.smaller().iterator();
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
    if (!kindsOfPvcs.isEmpty()) {
      text.append("\nThe kind of PVC may matter:");
      kindsOfPvcs.forEach(kind -> text.append("\n  ").append(kind));
    }
    return new AssertionError(text.toString(), violation.getCause());
  }
}

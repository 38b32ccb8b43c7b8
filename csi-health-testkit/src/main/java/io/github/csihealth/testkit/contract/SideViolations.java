package io.github.csihealth.testkit.contract;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The violations in one history that do not end it, such as a needless write or a wrong time. The
 * history goes on, so that they hide no other bug. Thread-safe.
 */
final class SideViolations {
  private final Set<ContractRule> violated = EnumSet.noneOf(ContractRule.class);
  private final List<Violation> untaken = new ArrayList<>();

  /** Runs a check, and keeps its violation. */
  void check(Runnable check) {
    try {
      check.run();
    } catch (Violation violation) {
      add(violation);
    }
  }

  /** Keeps the first violation of each rule. */
  synchronized void add(Violation violation) {
    if (violated.add(violation.rule())) {
      untaken.add(violation);
    }
  }

  synchronized boolean has(ContractRule rule) {
    return violated.contains(rule);
  }

  /** Returns the violations that were added since the last call. */
  synchronized List<Violation> takeNew() {
    List<Violation> taken = List.copyOf(untaken);
    untaken.clear();
    return taken;
  }
}

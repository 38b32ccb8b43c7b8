package io.github.csihealth.testkit.contract;

/** A broken rule. */
final class Violation extends AssertionError {
  private static final long serialVersionUID = 1L;

  final ContractRule rule;

  Violation(ContractRule rule, String detail) {
    super(rule + " is violated (" + rule.source() + "): " + detail);
    this.rule = rule;
  }
}

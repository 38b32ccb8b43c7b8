package io.github.csihealth.testkit.contract;

/** A broken rule. */
final class Violation extends AssertionError {
  private static final long serialVersionUID = 1L;

  final ContractRule rule;
  private final String detail;

  final Symptom symptom;

  enum Symptom {
    WRONG_STATE,
    /** A report never arrived on its PVC, which may have another cause than the rule's. */
    MISSING_WRITE,
    /** The controller has exited, does not poll, or cannot be understood. */
    STANDSTILL
  }

  Violation(ContractRule rule, String detail) {
    this(rule, detail, Symptom.WRONG_STATE);
  }

  Violation(ContractRule rule, String detail, Symptom symptom) {
    super(rule + " is violated (" + rule.source() + "): " + detail);
    this.rule = rule;
    this.detail = detail;
    this.symptom = symptom;
  }

  /** The first line of its detail, without the requests and the controller's output. */
  String summary() {
    return detail.lines().findFirst().orElse("");
  }

  boolean isMissingWrite() {
    return symptom == Symptom.MISSING_WRITE;
  }

  Violation plus(String evidence) {
    return new Violation(rule, detail + evidence, symptom);
  }
}

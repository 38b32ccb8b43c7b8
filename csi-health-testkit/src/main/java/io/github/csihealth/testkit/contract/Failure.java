package io.github.csihealth.testkit.contract;

/** A violation, and the history that ends with it. */
record Failure(Violation violation, History history) {

  ContractRule rule() {
    return violation.rule;
  }

  AssertionError toError() {
    return history.failure(violation, "History");
  }
}

package io.github.csihealth.testkit.conformance;

/** Ends the trial of a rule that the driver did not pass. */
final class RuleEndedException extends Exception {

  private static final long serialVersionUID = 1L;

  private final Verdict verdict;
  private final boolean isExcused;

  private RuleEndedException(Verdict verdict, boolean isExcused, String detail) {
    super(detail);
    this.verdict = verdict;
    this.isExcused = isExcused;
  }

  static RuleEndedException failed(String detail) {
    return new RuleEndedException(Verdict.FAIL, false, detail);
  }

  /** The rule should have been checked, but could not be. */
  static RuleEndedException inconclusive(String detail) {
    return new RuleEndedException(Verdict.INCONCLUSIVE, false, detail);
  }

  /** The rule needs something that the caller may leave out, such as a fault injector. */
  static RuleEndedException notSetUp(String detail) {
    return new RuleEndedException(Verdict.INCONCLUSIVE, true, detail);
  }

  /** CSI lets the controller and the node see different faults. */
  static RuleEndedException seenOnlyBy(Object other) {
    return new RuleEndedException(
        Verdict.WARN, true, "not checked, because only " + other + " reports the injected fault");
  }

  /** An injector may hold only one fault at a time. */
  static RuleEndedException noSecondFault(RuleEndedException failure) {
    return new RuleEndedException(
        Verdict.WARN,
        true,
        "not checked, because it needs two faults at once, and " + failure.getMessage());
  }

  /** A storage API may have a minimum page size. */
  static RuleEndedException noSecondPage(int pageSize) {
    return new RuleEndedException(
        Verdict.WARN,
        true,
        "not checked, because the driver rejects max_entries 1, and its whole list fits on a page of "
            + pageSize);
  }

  /** The driver may be at fault, but that is not certain. */
  static RuleEndedException warning(String detail) {
    return new RuleEndedException(Verdict.WARN, false, detail);
  }

  static RuleEndedException unseen() {
    return inconclusive(
        "no RPC reports the injected fault: fix the driver, or inject a fault that this plugin can see");
  }

  /** The driver lacks the capability. */
  static RuleEndedException skipped(String detail) {
    return new RuleEndedException(Verdict.SKIPPED, true, detail);
  }

  /** The rule needs a part of the setup that a run can pass without. */
  static RuleEndedException notEnabled(String howToEnable) {
    return skipped(RuleResult.NOT_ENABLED + howToEnable);
  }

  Verdict verdict() {
    return verdict;
  }

  /** Whether the rule was not checked, and that says nothing against the driver or the setup. */
  boolean isExcused() {
    return isExcused;
  }
}

package io.github.csihealth.testkit.conformance;

/** Ends a rule early, with any verdict other than {@link Verdict#PASS}. */
final class RuleEndedException extends Exception {

  private static final long serialVersionUID = 1L;

  private final Verdict verdict;
  private final boolean isExcused;

  private RuleEndedException(Verdict verdict, boolean isExcused, String detail) {
    super(detail);
    this.verdict = verdict;
    this.isExcused = isExcused;
  }

  /** The driver violates the rule. */
  static RuleEndedException failed(String detail) {
    return new RuleEndedException(Verdict.FAIL, /* isExcused= */ false, detail);
  }

  /** The rule should have been checked, but could not be. */
  static RuleEndedException inconclusive(String detail) {
    return new RuleEndedException(Verdict.INCONCLUSIVE, /* isExcused= */ false, detail);
  }

  /**
   * The rule is inconclusive but excused, because it needs something that the user may leave out,
   * such as a fault injector.
   */
  static RuleEndedException notSetUp(String detail) {
    return new RuleEndedException(Verdict.INCONCLUSIVE, /* isExcused= */ true, detail);
  }

  /**
   * The rule was not checked, because only another RPC reports the fault. CSI lets the controller
   * and the node see different faults.
   *
   * @param otherRpc its {@code toString} is the name of the RPC
   */
  static RuleEndedException seenOnlyBy(Object otherRpc) {
    return new RuleEndedException(
        Verdict.WARN,
        /* isExcused= */ true,
        "not checked, because only " + otherRpc + " reports the injected fault");
  }

  /** The rule was not checked, because the injector holds only one fault at a time. */
  static RuleEndedException noSecondFault(RuleEndedException failure) {
    return new RuleEndedException(
        Verdict.WARN,
        /* isExcused= */ true,
        "not checked, because it needs two faults at once, and " + failure.getMessage());
  }

  /** The rule was not checked, because the whole list fits on the driver's smallest page. */
  static RuleEndedException noSecondPage(int pageSize) {
    return new RuleEndedException(
        Verdict.WARN,
        /* isExcused= */ true,
        "not checked, because the driver rejects max_entries 1, and its whole list fits on a page of "
            + pageSize);
  }

  /** The driver may be at fault, but that is not certain. */
  static RuleEndedException warning(String detail) {
    return new RuleEndedException(Verdict.WARN, /* isExcused= */ false, detail);
  }

  /** The rule is inconclusive, because no RPC reports the injected fault. */
  static RuleEndedException seenByNoRpc() {
    return inconclusive(
        "no RPC reports the injected fault: fix the driver, or inject a fault that this plugin can see");
  }

  /** The driver lacks the capability. */
  static RuleEndedException skipped(String detail) {
    return new RuleEndedException(Verdict.SKIPPED, /* isExcused= */ true, detail);
  }

  /**
   * The rule is skipped, because it needs an optional part of the setup, such as backend outages.
   */
  static RuleEndedException notEnabled(String howToEnable) {
    return skipped(RuleResult.NOT_ENABLED + howToEnable);
  }

  Verdict verdict() {
    return verdict;
  }

  /**
   * Returns whether the rule was not checked, through no fault of the driver or the setup. JUnit
   * then aborts the test instead of failing it.
   */
  boolean isExcused() {
    return isExcused;
  }
}

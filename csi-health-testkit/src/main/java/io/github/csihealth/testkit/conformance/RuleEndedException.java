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
   * The rule lacks a basic part of the setup, such as a fault injector. JUnit only aborts the test,
   * but the result is INCONCLUSIVE, so the command reports an incomplete check. For an extra that a
   * complete setup may lack, use {@link #notEnabled}.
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
        Verdict.NOT_CHECKED,
        /* isExcused= */ true,
        "only " + otherRpc + " reports the injected fault");
  }

  /** The rule was not checked, because the injector holds only one fault at a time. */
  static RuleEndedException noSecondFault(String failure) {
    return new RuleEndedException(
        Verdict.NOT_CHECKED, /* isExcused= */ true, "needs two faults at once, and " + failure);
  }

  /** The rule was not checked, because the whole list fits on the driver's smallest page. */
  static RuleEndedException noSecondPage(int pageSize) {
    return new RuleEndedException(
        Verdict.NOT_CHECKED,
        /* isExcused= */ true,
        "the driver rejects max_entries 1, and its whole list fits on a page of " + pageSize);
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
   * The rule needs an extra that a complete setup may lack, such as backend outages. Unlike with
   * {@link #notSetUp}, the driver can still pass.
   */
  static RuleEndedException notEnabled(String howToEnable) {
    return new RuleEndedException(Verdict.NOT_ENABLED, /* isExcused= */ true, howToEnable);
  }

  Verdict verdict() {
    return verdict;
  }

  /** Returns whether the rule applies to this driver and this setup. */
  boolean isApplicable() {
    return verdict != Verdict.SKIPPED && verdict != Verdict.NOT_ENABLED;
  }

  /**
   * Returns whether the rule was not checked for an accepted reason, such as a capability that the
   * driver lacks, or a fault injector that the user has not given. JUnit then aborts the test
   * instead of failing it.
   */
  boolean isExcused() {
    return isExcused;
  }
}

package io.github.csihealth.testkit.conformance;

/** Ends a rule with a verdict, and with a detail that explains it. */
final class RuleEndedException extends Exception {

  private static final long serialVersionUID = 1L;

  private final Verdict verdict;

  private RuleEndedException(Verdict verdict, String detail) {
    super(detail);
    this.verdict = verdict;
  }

  /** The driver violates the rule. */
  static RuleEndedException failed(String detail) {
    return new RuleEndedException(Verdict.FAIL, detail);
  }

  /** The rule should have been checked, but could not be. */
  static RuleEndedException inconclusive(String detail) {
    return new RuleEndedException(Verdict.INCONCLUSIVE, detail);
  }

  /** The driver satisfies the rule, but in a way that its users must allow for. */
  static RuleEndedException passedWithAdvice(String advice) {
    return new RuleEndedException(Verdict.PASS, advice);
  }

  /**
   * The rule was not checked, because only another RPC reports the fault. CSI lets the controller
   * and the node see different faults.
   *
   * @param otherRpc its {@code toString} is the name of the RPC
   */
  static RuleEndedException seenOnlyBy(Object otherRpc) {
    return new RuleEndedException(
        Verdict.NOT_CHECKED, "only " + otherRpc + " reports the injected fault");
  }

  /** The rule was not checked, because the injector holds only one fault at a time. */
  static RuleEndedException noSecondFault(String failure) {
    return new RuleEndedException(Verdict.NOT_CHECKED, "needs two faults at once, and " + failure);
  }

  /** The rule was not checked, because the whole list fits on the driver's smallest page. */
  static RuleEndedException noSecondPage(int pageSize) {
    return new RuleEndedException(
        Verdict.NOT_CHECKED,
        "the driver rejects max_entries 1, and its whole list fits on a page of " + pageSize);
  }

  /** The list has a healthy volume of the user, whose earlier faults the suite cannot know. */
  static RuleEndedException mayHaveRecovered(String volumeId) {
    return new RuleEndedException(
        Verdict.NOT_CHECKED,
        "the healthy volume %s is listed, which is right only if it has recently recovered"
            .formatted(volumeId));
  }

  /** The driver may be at fault, but that is not certain. */
  static RuleEndedException warning(String detail) {
    return new RuleEndedException(Verdict.WARN, detail);
  }

  /** The rule is inconclusive, because no RPC reports the injected fault. */
  static RuleEndedException seenByNoRpc() {
    return inconclusive(
        "no RPC reports the injected fault: fix the driver, or inject a fault that this plugin can see");
  }

  /** The driver lacks the capability. */
  static RuleEndedException skipped(String detail) {
    return new RuleEndedException(Verdict.SKIPPED, detail);
  }

  /**
   * The rule needs an extra that a complete setup may lack, such as backend outages. Unlike with
   * {@link #inconclusive}, the driver can still pass.
   */
  static RuleEndedException notEnabled(String howToEnable) {
    return new RuleEndedException(Verdict.NOT_ENABLED, howToEnable);
  }

  Verdict verdict() {
    return verdict;
  }

  /** Returns whether the rule applies to this driver and this setup. */
  boolean isApplicable() {
    return verdict != Verdict.SKIPPED && verdict != Verdict.NOT_ENABLED;
  }
}

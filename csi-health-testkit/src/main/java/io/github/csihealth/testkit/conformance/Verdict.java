package io.github.csihealth.testkit.conformance;

/**
 * The outcome of checking one conformance rule against a driver. {@link #fails} says which verdicts
 * fail a run.
 */
public enum Verdict {
  /** The driver satisfies the rule. */
  PASS,

  /**
   * Something deserves a look, but the driver passes. The detail says which of these it is:
   *
   * <ul>
   *   <li>The driver violates an optional rule.
   *   <li>The driver may be at fault. For example, it reports a new DataLoss during an outage, or
   *       the faults of two volumes affect each other.
   *   <li>The run could not clean up a volume, a path or a fault.
   * </ul>
   */
  WARN,

  /** The driver violates a required rule. */
  FAIL,

  /** The rule does not apply, because the driver lacks the capability. */
  SKIPPED,

  /**
   * The rule could not be checked, for example because there is no {@link FaultInjector}, or the
   * driver reports no health at all. The run fails, and the detail says what to do.
   */
  INCONCLUSIVE,

  /**
   * The rule cannot be checked with this driver and this fault, although both may be correct: only
   * another RPC reports the injected fault, the {@link FaultInjector} cannot hold two faults, the
   * list has no second page, or it has a given volume that may have just recovered. The driver
   * still passes.
   */
  NOT_CHECKED,

  /**
   * The rule needs an optional part of the setup, such as backend outages. The detail says what is
   * missing. The driver still passes.
   */
  NOT_ENABLED;

  /**
   * Returns whether this verdict fails a run. Both {@link DriverConformanceTest} and the {@code
   * driver-conformance} command decide by this method.
   *
   * @param failsOnWarning whether {@link #WARN} fails the run too
   */
  public boolean fails(boolean failsOnWarning) {
    return switch (this) {
      case FAIL, INCONCLUSIVE -> true;
      case WARN -> failsOnWarning;
      case PASS, SKIPPED, NOT_CHECKED, NOT_ENABLED -> false;
    };
  }

  /** Returns whether the rule was checked, whatever the outcome. */
  public boolean isChecked() {
    return switch (this) {
      case PASS, WARN, FAIL -> true;
      case SKIPPED, INCONCLUSIVE, NOT_CHECKED, NOT_ENABLED -> false;
    };
  }
}

package io.github.csihealth.testkit.conformance;

/** The outcome of checking one conformance rule against a driver. */
public enum Verdict {
  /** The driver satisfies the rule. */
  PASS,

  /**
   * The driver violates an optional rule, or reports the injected fault only through a different
   * RPC. Or the faults of two volumes affect each other, which the {@link FaultInjector} may cause.
   */
  WARN,

  /** The driver violates a required rule. */
  FAIL,

  /**
   * The rule does not apply, because the driver lacks the capability. Or it needs an optional part
   * of the setup, such as backend outages; the detail then begins with {@code not enabled:}.
   */
  SKIPPED,

  /** The rule could not be checked, for example because there is no {@link FaultInjector}. */
  INCONCLUSIVE
}

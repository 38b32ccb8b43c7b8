package io.github.csihealth.testkit.conformance;

/** The outcome of checking one conformance rule against a driver. */
public enum Verdict {
  /** The driver satisfies the rule. */
  PASS,

  /**
   * Something deserves a look, but the driver passes. The detail says which of these it is:
   *
   * <ul>
   *   <li>The driver violates an optional rule.
   *   <li>The driver may be at fault. For example, it offers no health RPC, its conditions change
   *       during an outage, or the faults of two volumes affect each other.
   *   <li>The run could not clean up a volume, a path or a fault.
   * </ul>
   */
  WARN,

  /** The driver violates a required rule. */
  FAIL,

  /** The rule does not apply, because the driver lacks the capability. */
  SKIPPED,

  /** The rule could not be checked, for example because there is no {@link FaultInjector}. */
  INCONCLUSIVE,

  /**
   * The rule cannot be checked with this driver and this fault, although both may be correct: only
   * another RPC reports the injected fault, the {@link FaultInjector} cannot hold two faults, or
   * the list has no second page. The driver still passes.
   */
  NOT_CHECKED,

  /**
   * The rule needs an optional part of the setup, such as backend outages. The detail says what is
   * missing. The driver still passes.
   */
  NOT_ENABLED
}

package io.github.csihealth.testkit.conformance;

/** How a driver did on a rule. */
public enum Verdict {
  PASS,

  /** The driver breaks an optional rule, or only another of its RPCs reports the injected fault. */
  WARN,

  /** The driver breaks a required rule. */
  FAIL,

  /** The rule is about something that the driver does not offer. */
  SKIPPED,

  /** The rule could not be tried, for example because there is no {@link FaultInjector}. */
  INCONCLUSIVE
}

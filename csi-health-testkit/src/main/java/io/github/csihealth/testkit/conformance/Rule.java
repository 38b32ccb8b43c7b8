package io.github.csihealth.testkit.conformance;

/**
 * One requirement for a driver, with the code that checks it.
 *
 * @param name the rule in words
 * @param source where the rule is specified
 * @param isRequired whether a violation is a failure, or only a warning
 */
record Rule(String name, String source, boolean isRequired, Check check) {

  /**
   * Checks a rule. It returns if the driver passes, and throws {@link RuleEndedException} if not.
   */
  interface Check {
    void run(Trial trial) throws Exception;
  }

  /** Returns a rule that is required, unless you call {@link #optional}. */
  static Rule of(String name, String source, Check check) {
    return new Rule(name, source, /* isRequired= */ true, check);
  }

  /** Returns a rule about one RPC, which is skipped if the driver does not offer that RPC. */
  static Rule of(HealthCall call, String name, String source, Check check) {
    return of(
        call + " " + name,
        source,
        trial -> {
          trial.capabilities().requireOffered(call);
          check.run(trial);
        });
  }

  /** Returns a copy of this rule that only warns about a driver that breaks it. */
  Rule optional() {
    return new Rule(name, source, /* isRequired= */ false, check);
  }
}

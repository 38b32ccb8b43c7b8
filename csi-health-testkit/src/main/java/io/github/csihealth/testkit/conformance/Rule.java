package io.github.csihealth.testkit.conformance;

/**
 * What is asked of a driver.
 *
 * @param name the rule in words
 * @param source where it is written
 */
record Rule(String name, String source, boolean isRequired, Check check) {

  /** Tries a rule. It returns if the driver passes. */
  interface Check {
    void on(Trial trial) throws Exception;
  }

  static Rule required(String name, String source, Check check) {
    return new Rule(name, source, true, check);
  }

  /** A rule about a call. It is skipped if the driver does not offer the call. */
  static Rule required(HealthCall call, String name, String source, Check check) {
    return required(
        call + " " + name,
        source,
        trial -> {
          trial.requireOffered(call);
          check.on(trial);
        });
  }

  /** Returns a copy of this rule that only warns about a driver that breaks it. */
  Rule optional() {
    return new Rule(name, source, false, check);
  }
}

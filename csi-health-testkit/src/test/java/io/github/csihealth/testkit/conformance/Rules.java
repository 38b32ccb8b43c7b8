package io.github.csihealth.testkit.conformance;

import java.util.stream.Stream;

/** Finds rules by name. The constants are the names of the rules about changes, without the RPC. */
final class Rules {

  static final String FOLLOWS_CHANGES = "follows repeated faults and repairs";
  static final String KEEPS_VOLUMES_APART = "keeps the health of two volumes apart";
  static final String SURVIVES_AN_OUTAGE =
      "hides no fault during a backend outage, and works again after it";
  static final String REPORTS_AN_EARLIER_FAULT = "reports a fault that precedes its first poll";
  static final String CATCHES_UP =
      "reports faults and repairs that happened during a backend outage";

  static final String SHOWS_A_DELETION = "does not hide a volume that was deleted on the backend";

  private Rules() {}

  static boolean isAboutAStory(String source) {
    return source.startsWith("KEP-1432 story");
  }

  /** Returns the rule of CSI v1.13 or of CSI v1.12 with this full name. */
  static Rule named(String name) {
    return Stream.concat(DriverConformance.rules().stream(), LegacyRules.RULES.stream())
        .filter(rule -> rule.name().equals(name))
        .findFirst()
        .orElseThrow();
  }

  static Rule of(HealthView rpc, String name) {
    return named(rpc + " " + name);
  }
}

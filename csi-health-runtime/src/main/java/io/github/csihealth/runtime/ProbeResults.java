package io.github.csihealth.runtime;

import java.util.Optional;

/** Creates the results of readiness and liveness checks. */
final class ProbeResults {
  static final ProbeResult OK = new ProbeResult(true, "ok");

  private ProbeResults() {}

  static ProbeResult failing(String message) {
    return new ProbeResult(false, message);
  }

  static ProbeResult of(Optional<String> problem) {
    return problem.map(ProbeResults::failing).orElse(OK);
  }
}

package io.github.csihealth.runtime;

import java.util.Optional;

/**
 * The result of a readiness or liveness check, to serve from a Kubernetes probe.
 *
 * @param isOk whether the probe should succeed
 * @param message {@code ok}, {@code ok: standing by}, or one line that says what is wrong
 */
public record ProbeResult(boolean isOk, String message) {
  static final ProbeResult OK = new ProbeResult(true, "ok");

  static ProbeResult failing(String message) {
    return new ProbeResult(false, message);
  }

  static ProbeResult of(Optional<String> problem) {
    return problem.map(ProbeResult::failing).orElse(OK);
  }
}

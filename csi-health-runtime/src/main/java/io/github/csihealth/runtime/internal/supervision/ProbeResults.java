package io.github.csihealth.runtime.internal.supervision;

import io.github.csihealth.runtime.ProbeResult;
import java.util.Optional;

/** Creates the results of readiness and liveness checks. */
public final class ProbeResults {
  public static final ProbeResult OK = new ProbeResult(true, "ok");

  private ProbeResults() {}

  public static ProbeResult failing(String message) {
    return new ProbeResult(false, message);
  }

  public static ProbeResult of(Optional<String> problem) {
    return problem.map(ProbeResults::failing).orElse(OK);
  }
}

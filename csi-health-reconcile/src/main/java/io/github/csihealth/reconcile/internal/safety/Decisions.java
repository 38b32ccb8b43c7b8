package io.github.csihealth.reconcile.internal.safety;

import io.github.csihealth.reconcile.Decision;
import java.time.Duration;
import java.util.Optional;

/** Builds decisions. */
public final class Decisions {
  private Decisions() {}

  public static Decision of(Decision.Reason reason, String message) {
    return new Decision(reason, message, Optional.empty());
  }

  public static Decision waitFor(Duration delay, Decision.Reason reason, String message) {
    return new Decision(reason, message, Optional.of(delay));
  }
}

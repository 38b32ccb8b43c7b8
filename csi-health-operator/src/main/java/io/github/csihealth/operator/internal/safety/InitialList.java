package io.github.csihealth.operator.internal.safety;

import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import java.time.Duration;
import java.time.Instant;

/** Recognizes the PVCs of an informer's initial list, which it delivers as watch events. */
final class InitialList {
  /** How long an informer is assumed to take to deliver its initial list. */
  private static final Duration MAX_LIST_DURATION = Duration.ofMinutes(1);

  /** How long a working watch is assumed to take to deliver a change of health. */
  private static final Duration MAX_WATCH_DELAY = Duration.ofMinutes(1);

  /** When the first PVC was observed; {@link Instant#MAX} until then. */
  private Instant startedAt = Instant.MAX;

  /** Records that a PVC was observed. The list begins with the first. */
  void recordObservation(Instant now) {
    startedAt = Comparators.min(startedAt, now);
  }

  /**
   * Whether a PVC that was just observed for the first time may come from the list: the list may
   * still be in progress, or the PVC's health is too old for a watch event.
   */
  boolean mayInclude(Claim newClaim, Instant now) {
    if (now.isBefore(startedAt.plus(MAX_LIST_DURATION))) {
      return true;
    }
    Instant transition = newClaim.health().lastTransitionTime();
    return transition != null && transition.isBefore(now.minus(MAX_WATCH_DELAY));
  }
}

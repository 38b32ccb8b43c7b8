package io.github.csihealth.reconcile.internal.queue;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;

/** The order of requests, the most urgent first. */
public enum Priority {
  DATA_LOSS,
  INACCESSIBLE,

  /**
   * A recovery. It precedes Degraded, because automation may act on the condition that is still
   * stored.
   */
  RECOVERY,
  DEGRADED,

  /** Messages, renewals and cleanup. */
  ROUTINE,

  /** Writes that change no adverse condition, such as Healthy. */
  OPTIONAL;

  /** The priority of a transition to this health. */
  public static Priority of(VolumeHealthStatus health) {
    if (health.isHealthy()) {
      return RECOVERY;
    }
    VolumeHealthCondition mostSevere = health.conditions().get(0);
    return switch (mostSevere.status()) {
      case DATA_LOSS -> DATA_LOSS;
      case INACCESSIBLE -> INACCESSIBLE;
      case DEGRADED, UNKNOWN -> DEGRADED;
    };
  }

  /**
   * How many requests may overtake this priority before it gets a turn, so that it does not starve.
   */
  int maxOvertakes() {
    return this == OPTIONAL ? 100 : 10;
  }
}

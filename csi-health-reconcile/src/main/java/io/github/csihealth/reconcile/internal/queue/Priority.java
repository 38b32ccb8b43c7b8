package io.github.csihealth.reconcile.internal.queue;

import io.github.csihealth.model.VolumeHealthStatus;

/** The order of requests, the most urgent first. */
public enum Priority {
  DATA_LOSS,
  INACCESSIBLE,

  /** Before Degraded, because automation may act on the condition that is still stored. */
  RECOVERY,
  DEGRADED,

  /** Messages, renewals and cleanup. */
  ROUTINE,

  /** Writes that change no adverse condition, such as Healthy. */
  OPTIONAL;

  /** The priority of a transition to this health. */
  public static Priority of(VolumeHealthStatus health) {
    return health.isHealthy()
        ? RECOVERY
        : switch (health.conditions().get(0).status()) {
          case DATA_LOSS -> DATA_LOSS;
          case INACCESSIBLE -> INACCESSIBLE;
          case DEGRADED, UNKNOWN -> DEGRADED;
        };
  }

  /** How many others may overtake before this priority gets a turn, so that nothing starves. */
  int patience() {
    return this == OPTIONAL ? 100 : 10;
  }
}

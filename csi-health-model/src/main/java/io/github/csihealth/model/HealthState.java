package io.github.csihealth.model;

import java.util.List;

/**
 * A summary of the health of a volume or a storage backend. The constants are ordered from worst to
 * best.
 */
public enum HealthState {
  /** There is at least one adverse condition. */
  UNHEALTHY,

  /**
   * The health could not be determined, recognized or parsed. Treat it as neither healthy nor
   * failed.
   */
  UNKNOWN,

  /** No health is stored. On Kubernetes v1.37, this is also how a healthy volume looks. */
  NOT_REPORTED,

  /** The volume or backend was explicitly reported as healthy. */
  REPORTED_HEALTHY;

  /** Returns the state of a status with these conditions. */
  static HealthState of(List<? extends HealthCondition<?>> conditions, boolean isReportedHealthy) {
    if (conditions.isEmpty()) {
      return isReportedHealthy ? REPORTED_HEALTHY : NOT_REPORTED;
    }
    boolean hasAdverseCondition = conditions.stream().anyMatch(condition -> condition.isKnown());
    return hasAdverseCondition ? UNHEALTHY : UNKNOWN;
  }
}

package io.github.csihealth.model;

/** What is known about the health of a volume or a storage backend, the worst first. */
public enum HealthState {
  /** There is an adverse condition. */
  UNHEALTHY,

  /**
   * Something was reported that is not recognized, or could not be read. Never treat it as healthy.
   */
  UNKNOWN,

  /** Nothing is stored. On Kubernetes v1.37, this is also how a healthy volume looks. */
  NOT_REPORTED,

  /** It was explicitly reported as healthy. */
  REPORTED_HEALTHY
}

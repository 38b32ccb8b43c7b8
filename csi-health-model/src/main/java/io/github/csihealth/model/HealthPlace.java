package io.github.csihealth.model;

/**
 * Where a PersistentVolumeClaim (PVC) stores its health, in order of precedence: {@link
 * Claim#health} comes from the first place that has any. Later versions may add places.
 */
public enum HealthPlace {
  /** The PVC's {@code status.healthStatus}, which KEP-1432 defines. */
  STATUS,

  /**
   * The {@link HealthAnnotation}, for clusters whose API server does not store health in the
   * status.
   */
  ANNOTATION,

  /** The annotation of the vSphere driver, {@code volumehealth.storage.kubernetes.io/health}. */
  VSPHERE,

  /** The PVC stores no health. */
  NONE
}

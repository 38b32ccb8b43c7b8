package io.github.csihealth.reconcile.internal.claims;

/** Whether health goes to a PVC's annotation while the API server drops it from the status. */
public enum AnnotationMode {
  DISABLED,

  /**
   * The user has not asked for the annotation, so the cluster may well deny it. A denial is no
   * failure, and the annotation never replaces health that is in the status.
   */
  IF_PERMITTED,

  /** The user has asked for the annotation, so a denial is a failure like any other. */
  REQUIRED
}

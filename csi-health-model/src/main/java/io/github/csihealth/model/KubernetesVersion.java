package io.github.csihealth.model;

/**
 * The minor versions of Kubernetes that have a health API. You need a version only to write health,
 * because the parsers read all of them. Later versions may add constants.
 */
@Alpha("the health API is alpha in Kubernetes v1.37 and v1.38")
public enum KubernetesVersion {
  /**
   * Kubernetes v1.37, which stores only adverse conditions. Pods have {@code status.volumeHealth}.
   */
  V1_37,

  /**
   * Kubernetes v1.38, which also stores {@code Healthy} and {@code Unknown} as conditions. Pods
   * have {@code status.volumeStatuses}.
   */
  V1_38
}

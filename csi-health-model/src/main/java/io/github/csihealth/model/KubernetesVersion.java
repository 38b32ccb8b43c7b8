package io.github.csihealth.model;

/** The Kubernetes versions whose health APIs differ. Reading needs no version; writing does. */
@Alpha("the health API is alpha in Kubernetes v1.37 and v1.38")
public enum KubernetesVersion {
  /** Pods have {@code status.volumeHealth}. Only adverse conditions can be stored. */
  V1_37,

  /** Pods have {@code status.volumeStatuses}. Healthy and unknown are conditions too. */
  V1_38
}

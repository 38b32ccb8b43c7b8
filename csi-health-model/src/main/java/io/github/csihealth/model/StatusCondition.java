package io.github.csihealth.model;

/**
 * A standard Kubernetes condition, {@code metav1.Condition}, for the status of your own resource.
 * {@link WorkloadHealth#toCondition} creates one. Jackson and fabric8's CRD generator give it the
 * standard fields.
 *
 * @param type the name of the condition, such as {@code StorageHealthy}
 * @param status {@code True}, {@code False} or {@code Unknown}
 * @param observedGeneration the {@code metadata.generation} of your resource when the condition was
 *     computed
 * @param lastTransitionTime when the status last changed, such as {@code 2026-03-01T10:00:00Z}
 */
public record StatusCondition(
    String type,
    String status,
    long observedGeneration,
    String lastTransitionTime,
    String reason,
    String message) {}

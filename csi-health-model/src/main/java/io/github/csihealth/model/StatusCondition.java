package io.github.csihealth.model;

import com.google.common.base.Strings;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import org.jspecify.annotations.Nullable;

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
    String message) {

  /**
   * Creates a condition. Null becomes empty, because a mapper passes it for a field that is not
   * stored.
   */
  public StatusCondition(
      @Nullable String type,
      @Nullable String status,
      @EmptyIfMissing long observedGeneration,
      @Nullable String lastTransitionTime,
      @Nullable String reason,
      @Nullable String message) {
    this.type = Strings.nullToEmpty(type);
    this.status = Strings.nullToEmpty(status);
    this.observedGeneration = observedGeneration;
    this.lastTransitionTime = Strings.nullToEmpty(lastTransitionTime);
    this.reason = Strings.nullToEmpty(reason);
    this.message = Strings.nullToEmpty(message);
  }
}

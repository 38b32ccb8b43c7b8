package io.github.csihealth.operator.internal.safety;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.internal.objects.InferredDeletion;
import io.github.csihealth.reconcile.internal.objects.Usability;
import java.util.Optional;

/** Decides which conditions have an age, and which of them share one. */
public enum AgeRule {
  /** Each status has its own age. */
  EACH_STATUS,

  /**
   * Each status has its own age. An inferred deletion proves no failure, so it has no age, and its
   * end is no recovery.
   */
  EACH_PROVEN_STATUS,

  /**
   * As {@link #EACH_PROVEN_STATUS}, but all statuses that make a volume unusable share the age of
   * {@code INACCESSIBLE}. A fault that worsens to {@code DATA_LOSS} therefore keeps its age.
   */
  UNUSABLE_TOGETHER;

  /** Returns the status whose age the condition starts or continues; empty if it has no age. */
  Optional<VolumeHealthStatusType> statusOf(VolumeHealthCondition condition) {
    if (this != EACH_STATUS && InferredDeletion.matches(condition)) {
      return Optional.empty();
    }
    if (this == UNUSABLE_TOGETHER && Usability.UNUSABLE.contains(condition.status())) {
      return Optional.of(VolumeHealthStatusType.INACCESSIBLE);
    }
    return Optional.of(condition.status());
  }
}

package io.github.csihealth.reconcile.internal.safety;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.internal.events.InferredDeletion;
import java.util.Optional;

/** Decides which conditions have an age, and which of them share one. */
public enum AgeRule {
  /** Each status has its own age. */
  EACH_STATUS,

  /**
   * Each status has its own age. An inferred deletion proves no failure, so it has no age, and its
   * end is no recovery.
   */
  EACH_PROVEN_STATUS;

  /** Returns the status whose age the condition starts or continues; empty if it has no age. */
  Optional<VolumeHealthStatusType> statusOf(VolumeHealthCondition condition) {
    if (this != EACH_STATUS && InferredDeletion.matches(condition)) {
      return Optional.empty();
    }
    return Optional.of(condition.status());
  }
}

package io.github.csihealth.reconcile.internal.objects;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;

/**
 * The condition that a monitor stores for a volume that its driver no longer finds. The driver has
 * not reported it, and the volume may exist, so no action may rest on it.
 */
public final class InferredDeletion {
  /**
   * Only the message distinguishes this condition from a {@code VolumeNotFound} that a driver
   * reports. PVCs store that message, so it must never change.
   */
  public static final VolumeHealthCondition CONDITION =
      new VolumeHealthCondition(
          VolumeHealthStatusType.INACCESSIBLE,
          "VolumeNotFound",
          "The driver no longer finds the volume. Check whether it was deleted on the storage backend");

  private InferredDeletion() {}

  /** Whether this is the {@link #CONDITION}, and not one that a driver has reported. */
  public static boolean matches(VolumeHealthCondition condition) {
    return CONDITION.equals(condition);
  }
}

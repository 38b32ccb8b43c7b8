package io.github.csihealth.operator.internal.safety;

/** The sentences that follow advice which can cost data. */
public final class DataLossWarnings {
  public static final String SCALING_DOWN =
      "Before you scale a StatefulSet down, set its persistentVolumeClaimRetentionPolicy.whenScaled to Retain, or it deletes PVCs with their data";

  static final String DELETING_A_POD = "Deleting a pod destroys its emptyDir and ephemeral volumes";

  private DataLossWarnings() {}
}

package io.github.csihealth.csi.internal.mapping;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;

/**
 * The entries of a response that describe its other entries, and no fault. They have status 0,
 * which CSI lets a caller ignore.
 */
public final class Markers {

  /**
   * Marks a partly unknown report: a check has failed, so there may be more faults than the other
   * entries show.
   */
  public static final VolumeHealthEntry CHECK_FAILED =
      VolumeHealthEntry.newBuilder().setReason("HealthUnknown").build();

  /** The counterpart of {@link #CHECK_FAILED} for storage backends. */
  public static final StorageBackendHealth STORAGE_CHECK_FAILED =
      StorageBackendHealth.newBuilder().setReason(CHECK_FAILED.getReason()).build();

  /** Ends the {@link RepeatedEntries}. */
  static final VolumeHealthEntry END_OF_REPEATS =
      VolumeHealthEntry.newBuilder().setReason("LastKnownHealth").build();

  private Markers() {}

  public static boolean isMarker(VolumeHealthEntry entry) {
    return entry.equals(CHECK_FAILED) || entry.equals(END_OF_REPEATS);
  }

  public static boolean isMarker(StorageBackendHealth entry) {
    return entry.equals(STORAGE_CHECK_FAILED);
  }
}

package io.github.csihealth.csi.internal.mapping;

import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.VolumeHealthReport;

/**
 * The entries of a response that are not faults, but say that the response is incomplete or repeats
 * earlier faults. Their status is left at 0 (unknown), so CSI lets a caller ignore them.
 */
public final class Markers {

  /** The text {@code HealthUnknown}, for which the model has no public constant. */
  private static final String FAILED_CHECK_REASON =
      VolumeHealthReport.UNKNOWN.conditions().getFirst().reason();

  /**
   * Marks a failed check, with the reason {@code HealthUnknown}. There may be more faults than any
   * other entries show.
   */
  public static final VolumeHealthEntry CHECK_FAILED =
      VolumeHealthEntry.newBuilder().setReason(FAILED_CHECK_REASON).build();

  /** The counterpart of {@link #CHECK_FAILED} for storage backends. */
  public static final StorageBackendHealth STORAGE_CHECK_FAILED =
      StorageBackendHealth.newBuilder().setReason(FAILED_CHECK_REASON).build();

  /** Separates the {@linkplain RepeatedEntries repeated faults} before it from the current ones. */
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

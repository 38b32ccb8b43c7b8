package io.github.csihealth.csi.driver;

import com.google.common.collect.Comparators;
import io.grpc.Status;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Chooses the pause after each {@link BackgroundScan}, so that one bad scan leaves no time without
 * a result. A scan is bad if it fails, or loses many volumes. The first bad scan is repeated at
 * once, unless the backend is throttling.
 *
 * <p>Instances are not thread-safe.
 */
final class ScanPauses {
  /** A result must outlast its own scan, a bad one, and the repetition of that one. */
  static final int SCANS_PER_MAX_AGE = 3;

  /** The longest pause is the maximum age divided by this. */
  private static final int PAUSES_PER_MAX_AGE = 4;

  private final Duration maxAge;
  private final Duration longest;
  private @Nullable Scan previous;
  private boolean wasLastScanGood;

  ScanPauses(Duration maxAge) {
    this.maxAge = maxAge;
    this.longest = maxAge.dividedBy(PAUSES_PER_MAX_AGE);
  }

  /** Records a scan that has taken this time, and returns the pause after it. */
  Duration afterScan(Scan scan, Duration time) {
    boolean isGood = previous == null || !hasLostManyVolumes(scan, previous);
    boolean isRepeated = wasLastScanGood && !isGood;
    previous = scan;
    wasLastScanGood = isGood;
    Duration spareTime = maxAge.minus(time.multipliedBy(SCANS_PER_MAX_AGE));
    if (isRepeated || spareTime.isNegative()) {
      return Duration.ZERO;
    }
    return Comparators.min(longest, spareTime);
  }

  /** Records a failed scan, and returns the pause after it. */
  Duration afterFailure(Status.Code code) {
    boolean isRepeated = wasLastScanGood && code != Status.Code.RESOURCE_EXHAUSTED;
    wasLastScanGood = false;
    return isRepeated ? Duration.ZERO : longest;
  }

  /** Returns whether a scan lacks more volumes of the previous one than its lookups can cover. */
  private static boolean hasLostManyVolumes(Scan scan, Scan previous) {
    long lost =
        previous.reports().keySet().stream()
            .filter(volumeId -> scan.lacks(volumeId) && !previous.lacks(volumeId))
            .count();
    return lost > OmittedVolumes.MAX_LOOKUPS;
  }
}

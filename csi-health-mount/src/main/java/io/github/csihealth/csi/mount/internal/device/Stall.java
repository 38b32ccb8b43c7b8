package io.github.csihealth.csi.mount.internal.device;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A period throughout which a device had I/O pending and made no progress. Times are ticker values.
 *
 * <p>Unchanged counters alone do not prove a stall, because the device may have been idle in
 * between. A stall continues only if a request stayed in flight, or if the samples were close
 * together.
 *
 * @param firstActivity the counters of the sample with which the stall began
 * @param startNanos the time of the first sample
 * @param readsBlockedSinceNanos since when reads have been {@linkplain Activity#blocksReads
 *     blocked} in every sample. It equals {@code lastSampleNanos} if they are not blocked now
 * @param lastActivity the counters of the last sample
 * @param lastSampleNanos the time of the last sample
 */
public record Stall(
    Activity firstActivity,
    long startNanos,
    long readsBlockedSinceNanos,
    Activity lastActivity,
    long lastSampleNanos) {

  /** How often to sample a device that queues I/O, because it is suspended or disconnected. */
  public static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(5);

  /** The longest time between two samples that count as close together. */
  private static final Duration LONGEST_GAP = SAMPLE_INTERVAL.multipliedBy(3);

  /**
   * Returns the stall after another sample of the device, or null if no I/O is pending.
   *
   * @param earlier the stall after the previous sample, or null if there was none
   */
  public static @Nullable Stall afterSample(@Nullable Stall earlier, Activity sample, long now) {
    if (!sample.isPending()) {
      return null;
    }
    if (earlier == null || !earlier.continuesWith(sample, now)) {
      // A new stall begins, in which this sample is both the first and the last.
      return new Stall(sample, now, now, sample, now);
    }
    boolean readsStayedBlocked = earlier.lastActivity.blocksReads() && sample.blocksReads();
    long readsBlockedSince = readsStayedBlocked ? earlier.readsBlockedSinceNanos : now;
    return new Stall(earlier.firstActivity, earlier.startNanos, readsBlockedSince, sample, now);
  }

  private boolean continuesWith(Activity sample, long now) {
    boolean areSamplesClose = now - lastSampleNanos <= LONGEST_GAP.toNanos();
    boolean requestStayedInFlight = sample.hasWaitedSince(lastActivity);
    boolean stayedPending = areSamplesClose || requestStayedInFlight;
    // Progress of the disks below the device counts only if none of them is stuck. Disks that
    // complete requests in turn each look stuck between two samples, so compare with firstActivity.
    // A disk that was added later is not in firstActivity, so compare with lastActivity too.
    return stayedPending
        && !sample.hasProgressedSince(firstActivity)
        && !sample.hasProgressedSince(lastActivity);
  }

  public boolean hasLasted(Duration time) {
    return Duration.ofNanos(lastSampleNanos - startNanos).compareTo(time) >= 0;
  }

  public boolean hasBlockedReadsFor(Duration time) {
    return Duration.ofNanos(lastSampleNanos - readsBlockedSinceNanos).compareTo(time) >= 0;
  }
}

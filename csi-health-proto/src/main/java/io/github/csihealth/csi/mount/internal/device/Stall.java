package io.github.csihealth.csi.mount.internal.device;

import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * A time throughout which a device had I/O pending and made no progress. Times are ticker values.
 *
 * <p>Unchanged counters prove nothing, because the device may have been idle. A stall continues
 * only if a request stayed in flight, or if the samples were close together.
 *
 * @param readsSince since when the stall has {@linkplain Activity#blocksReads blocked reads}
 */
public record Stall(Activity first, long since, long readsSince, Activity last, long lastLook) {

  /** How often to sample a device that queues I/O. */
  public static final Duration LOOK_INTERVAL = Duration.ofSeconds(5);

  private static final Duration LONGEST_GAP = LOOK_INTERVAL.multipliedBy(3);

  /** Returns the stall after another sample of the device, or null if no I/O is pending. */
  public static @Nullable Stall after(@Nullable Stall earlier, Activity activity, long now) {
    if (!activity.isPending()) {
      return null;
    }
    if (earlier == null || !earlier.goesOnWith(activity, now)) {
      return new Stall(activity, now, now, activity, now);
    }
    boolean haveReadsWaited = earlier.last.blocksReads() && activity.blocksReads();
    long readsSince = haveReadsWaited ? earlier.readsSince : now;
    return new Stall(earlier.first, earlier.since, readsSince, activity, now);
  }

  private boolean goesOnWith(Activity activity, long now) {
    boolean wasWatched = now - lastLook <= LONGEST_GAP.toNanos();
    return (wasWatched || activity.hasWaitedSince(last))
        && !activity.hasProgressedSince(first)
        && !activity.hasProgressedSince(last);
  }

  public boolean hasLasted(Duration time) {
    return Duration.ofNanos(lastLook - since).compareTo(time) >= 0;
  }

  public boolean hasBlockedReadsFor(Duration time) {
    return Duration.ofNanos(lastLook - readsSince).compareTo(time) >= 0;
  }
}

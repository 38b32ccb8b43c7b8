package io.github.csihealth.csi.mount.internal.device;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Since when a device has made no progress, from one {@link Activity} to the next.
 *
 * @param pending requests have waited, and none has completed
 * @param rejecting all paths have rejected commands, and none has accepted one since. Some kernels
 *     do not count the requests that a multipath device queues, so this is the only sign
 */
public record Stalls(@Nullable Activity last, Optional<Stall> pending, Optional<Stall> rejecting) {

  /**
   * A time without progress.
   *
   * @param since by the ticker
   */
  public record Stall(Activity first, long since) {}

  public static final Stalls NONE = new Stalls(null, Optional.empty(), Optional.empty());

  public Stalls after(Activity activity, long now) {
    Optional<Stall> fresh = Optional.of(new Stall(activity, now));
    boolean hasRejected = last != null && activity.hasRejectedSince(last);
    return new Stalls(
        activity,
        pending
            .filter(stall -> stall.first.completed() == activity.completed())
            .or(() -> fresh)
            .filter(stall -> activity.isPending()),
        rejecting
            .filter(stall -> activity.hasAcceptedNothingSince(stall.first))
            .or(() -> fresh.filter(stall -> hasRejected)));
  }

  /** The errors that began the stall may have been single ones, so it takes more. */
  public Optional<Stall> stillRejecting() {
    return rejecting.filter(stall -> last != null && last.hasRejectedSince(stall.first));
  }

  public boolean isOnlyWriting() {
    return last != null && last.isOnlyWriting();
  }
}

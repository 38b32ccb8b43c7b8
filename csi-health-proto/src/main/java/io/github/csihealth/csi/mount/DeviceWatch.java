package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Comparators;
import io.github.csihealth.csi.mount.Watchdog.Kind;
import io.github.csihealth.csi.mount.Watchdog.Step;
import io.github.csihealth.csi.mount.internal.device.Activity;
import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import io.github.csihealth.csi.mount.internal.device.DeviceStack;
import io.github.csihealth.csi.mount.internal.device.Stall;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One check of a device in sysfs. It samples the device again while its state changes, and while
 * I/O is pending but has neither progressed nor timed out. It holds no thread between samples.
 *
 * <p>A device that is suspended or disconnected is also sampled between checks, because nothing
 * else could show that it stayed in that state.
 */
final class DeviceWatch {

  /**
   * The pause after the first sample, within which a busy disk completes a request. Each further
   * pause is twice as long.
   */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(1);

  /**
   * The longest pause between samples, and the time that a new fault must last to be reported. The
   * transient states of a healthy stack are shorter.
   */
  private static final Duration LONGEST_PAUSE = Duration.ofMillis(250);

  /** How long after its last check a device that queues I/O is still sampled. */
  private static final Duration LONGEST_FOLLOWING = Duration.ofHours(1);

  interface Lookup {
    /** Finds the device. Returns empty if it could be any of several devices, all of which work. */
    Optional<Device> in(DeviceStack stack) throws IOException;
  }

  private final PathCheck.Options options;
  private final Watchdog watchdog;
  private final Round round;
  private final History history;
  private final Step step;
  private final Lookup lookup;

  private volatile boolean hasSeenProgress;
  private volatile @Nullable Activity lastActivity;

  DeviceWatch(
      PathCheck.Options options,
      Watchdog watchdog,
      Round round,
      History history,
      String number,
      Lookup lookup) {
    this.options = options;
    this.watchdog = watchdog;
    this.round = round;
    this.history = history;
    this.lookup = lookup;
    step = new Step(Kind.SYSFS, number, history, null);
  }

  CompletableFuture<Finding> start() {
    Finding before = history.lastLook;
    history.lastCheck = now();
    return look(round.devices).thenCompose(seen -> settle(before, seen, now(), FIRST_PAUSE));
  }

  /** Whether the check saw the device complete requests, and more of them in flight. */
  boolean isLoaded() {
    Activity last = lastActivity;
    return hasSeenProgress && last != null && last.hasRequestsAtTop();
  }

  /** Whether the device has completed a request during the check, or since. */
  CompletableFuture<Boolean> isCompletingRequests() {
    Activity before = lastActivity;
    if (hasSeenProgress || before == null) {
      return completedFuture(hasSeenProgress);
    }
    return lookAgain()
        .thenApply(
            unused -> {
              Activity after = history.activity;
              return after != null && after.hasProgressedSince(before);
            });
  }

  private CompletableFuture<Finding> lookAgain() {
    return look(new DeviceStack(options.root(), round.table));
  }

  private CompletableFuture<Finding> look(DeviceStack stack) {
    return watchdog.run(step, round.table, () -> completedFuture(observe(stack)));
  }

  /**
   * Samples the device in sysfs, and updates its history. The watchdog never runs this concurrently
   * for one device.
   */
  private Finding observe(DeviceStack stack) {
    Finding seen = Finding.NOTHING;
    Activity activity = null;
    try {
      Device device = lookup.in(stack).orElse(null);
      if (device != null) {
        activity = Activity.read(device);
        seen = Finding.of(activity.report()).withDevice(device, HEALTHY);
      }
    } catch (IOException e) {
      String problem = "cannot follow the device in /sys: " + SystemError.text(e);
      seen = Finding.NOTHING.withDevice(null, MountFault.CHECK_FAILED.report(problem));
    }
    history.activity = activity;
    history.stall = activity == null ? null : Stall.afterSample(history.stall, activity, now());
    history.lastLook = seen;
    return seen;
  }

  private CompletableFuture<Finding> settle(
      Finding before, Finding seen, long firstLook, Duration pause) {
    if (seen.isStuck()) {
      return completedFuture(seen);
    }
    Stall stall = history.stall;
    // A stall that began after the first sample implies progress, which ends the check.
    boolean hasProgressed = stall != null && stall.startNanos() - firstLook > 0;
    boolean isNewFault =
        isFaulty(seen) && !seen.equals(before) && !hasPassed(options.timeout(), firstLook);
    if (!isNewFault && (hasProgressed || !awaitsProgress(seen.device(), stall))) {
      hasSeenProgress = hasProgressed;
      lastActivity = history.activity;
      followIfQueuing();
      return completedFuture(judge(seen, stall));
    }
    Duration wait = isNewFault ? longestPause() : Comparators.min(pause, longestPause());
    return options
        .time()
        .after(wait)
        .thenCompose(unused -> lookAgain())
        .thenCompose(next -> settle(seen, next, firstLook, wait.multipliedBy(2)));
  }

  private static boolean isFaulty(Finding seen) {
    Device device = seen.device();
    return !seen.report().isHealthy()
        || (device != null && !device.ifResumed().report().isHealthy());
  }

  private boolean awaitsProgress(@Nullable Device device, @Nullable Stall stall) {
    if (device == null || device.isDown() || stall == null) {
      return false;
    }
    if (stall.lastSample().blocksReads()) {
      return !stall.hasBlockedReadsFor(options.timeout());
    }
    return !stall.hasLasted(longestPause()); // Enough to detect a busy disk.
  }

  private Duration longestPause() {
    return Comparators.min(LONGEST_PAUSE, options.timeout().dividedBy(2));
  }

  private Finding judge(Finding seen, @Nullable Stall stall) {
    Device device = seen.device();
    if (device == null) {
      return seen;
    }
    if (device.isDown()) {
      return seen.withDevice(device, reportOn(device, stall));
    }
    VolumeHealthReport losses = device.ifResumed().report();
    if (stall == null || !hasTimedOut(stall)) {
      return seen.withDevice(device, losses);
    }
    Device stuck = device.state() == State.SUSPENDED ? device : stuck(device, stall);
    return seen.withDevice(
        stuck, VolumeHealthReport.combine(List.of(reportOn(stuck, stall), losses)));
  }

  private static VolumeHealthReport reportOn(Device device, @Nullable Stall stall) {
    if (stall != null && stall.hasBlockedReadsFor(Watchdog.HUNG_AFTER)) {
      return device.reportAfterLongStall();
    }
    return device.report();
  }

  /**
   * Returns whether a stall has exceeded the timeout. I/O that blocks no read gets at least a
   * minute.
   */
  private boolean hasTimedOut(Stall stall) {
    return stall.hasBlockedReadsFor(options.timeout())
        || stall.hasLasted(Comparators.max(options.timeout(), Watchdog.HUNG_AFTER));
  }

  private static Device stuck(Device device, Stall stall) {
    String what = stall.lastSample().isOnlyWriting() ? "writes" : "requests";
    return device.withState(
        State.WAITING, what + " to " + device.name() + " are in flight, but none completes");
  }

  private void followIfQueuing() {
    Activity activity = history.activity;
    if (activity != null
        && activity.isQueuing()
        && !hasPassed(LONGEST_FOLLOWING, history.lastCheck)
        && history.isFollowed.compareAndSet(false, true)) {
      options.time().schedule(Stall.SAMPLE_INTERVAL, this::follow);
    }
  }

  private CompletableFuture<?> follow() {
    return lookAgain()
        .thenRun(
            () -> {
              history.isFollowed.set(false);
              followIfQueuing();
            });
  }

  private boolean hasPassed(Duration time, long since) {
    return Duration.ofNanos(now() - since).compareTo(time) >= 0;
  }

  private long now() {
    return options.time().read();
  }
}

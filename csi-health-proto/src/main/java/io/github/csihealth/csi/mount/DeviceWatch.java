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
import io.github.csihealth.csi.mount.internal.device.Stalls;
import io.github.csihealth.csi.mount.internal.device.Stalls.Stall;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * One check of a device in sysfs. It looks again while the device changes, and while I/O is pending
 * but has neither progressed nor timed out. It holds no thread in between.
 */
final class DeviceWatch {

  /** A busy disk has completed a request by then. Each further pause is twice as long. */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(1);

  /** A new fault must last this long too. Changes of a healthy stack are over by then. */
  private static final Duration LONGEST_PAUSE = Duration.ofMillis(250);

  interface Lookup {
    /** Empty if it is one of several devices, all of which work. */
    Optional<Device> in(DeviceStack stack) throws IOException;
  }

  private final PathCheck.Options options;
  private final Watchdog watchdog;
  private final Round round;
  private final History history;
  private final Step step;
  private final Lookup lookup;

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
    return look(round.devices).thenCompose(seen -> settle(before, seen, now(), FIRST_PAUSE));
  }

  private CompletableFuture<Finding> look(DeviceStack stack) {
    return watchdog.run(step, round.table, () -> completedFuture(observe(stack)));
  }

  /** The watchdog runs one of these at a time for each device. */
  private Finding observe(DeviceStack stack) {
    Finding seen;
    try {
      Device device = lookup.in(stack).orElse(null);
      history.stalls =
          device == null ? Stalls.NONE : history.stalls.after(Activity.of(device), now());
      seen = Finding.NOTHING.withDevice(device, HEALTHY);
    } catch (IOException e) {
      String problem = "cannot follow the device in /sys: " + SystemError.text(e);
      seen = Finding.NOTHING.withDevice(null, MountFault.CHECK_FAILED.report(problem));
    }
    history.lastLook = seen;
    return seen;
  }

  private CompletableFuture<Finding> settle(
      Finding before, Finding seen, long firstLook, Duration pause) {
    if (seen.isStuck()) {
      return completedFuture(seen);
    }
    boolean isNewFault = isFaulty(seen) && !seen.equals(before) && !hasTimedOut(firstLook);
    if (!isNewFault && !awaitsProgress(seen, firstLook)) {
      return completedFuture(judge(seen));
    }
    Duration longest = Comparators.min(LONGEST_PAUSE, options.timeout().dividedBy(2));
    Duration wait = isNewFault ? longest : Comparators.min(pause, longest);
    return options
        .time()
        .after(wait)
        .thenCompose(unused -> look(new DeviceStack(options.root(), round.table)))
        .thenCompose(next -> settle(seen, next, firstLook, wait.multipliedBy(2)));
  }

  private static boolean isFaulty(Finding seen) {
    Device device = seen.device();
    if (device == null) {
      return !seen.report().isHealthy();
    }
    return !device.ifResumed().report(false).isHealthy();
  }

  private boolean awaitsProgress(Finding seen, long firstLook) {
    Device device = seen.device();
    Stalls stalls = history.stalls;
    if (device == null || device.isDown()) {
      return false;
    }
    if (timedOut(stalls.pending()).isPresent() || timedOut(stalls.stillRejecting()).isPresent()) {
      return false;
    }
    return isUndecided(stalls.pending(), firstLook) || isUndecided(stalls.rejecting(), firstLook);
  }

  /** A stall that began after the first look follows progress, which ends the check. */
  private boolean isUndecided(Optional<Stall> stall, long firstLook) {
    return stall
        .map(Stall::since)
        .filter(since -> since - firstLook <= 0 && !hasTimedOut(since))
        .isPresent();
  }

  private Optional<Stall> timedOut(Optional<Stall> stall) {
    return stall.filter(each -> hasTimedOut(each.since()));
  }

  private Finding judge(Finding seen) {
    Device device = seen.device();
    if (device == null) {
      return seen;
    }
    Stalls stalls = history.stalls;
    if (device.isDown()) {
      return found(device, stalls.pending());
    }
    Optional<Stall> rejecting = timedOut(stalls.stillRejecting());
    if (rejecting.isPresent()) {
      String problem = "all paths of " + device.name() + " reject commands";
      return found(device.withState(State.WAITING, problem), rejecting);
    }
    Optional<Stall> pending = timedOut(stalls.pending());
    if (pending.isEmpty()) {
      return seen.withDevice(device, device.ifResumed().report(false));
    }
    if (device.state() == State.SUSPENDED) {
      return found(device, pending);
    }
    if (stalls.isOnlyWriting()) { // Reads may work, as in a thin pool that is full.
      return found(stuck(device, "writes"), Optional.empty());
    }
    return found(stuck(device, "requests"), pending);
  }

  private static Device stuck(Device device, String what) {
    return device.withState(
        State.WAITING, what + " to " + device.name() + " are in flight, but none completes");
  }

  private Finding found(Device device, Optional<Stall> ofReads) {
    boolean isHung =
        ofReads.filter(stall -> hasLasted(stall.since(), Watchdog.HUNG_AFTER)).isPresent();
    return Finding.NOTHING.withDevice(device, device.report(isHung));
  }

  private boolean hasTimedOut(long since) {
    return hasLasted(since, options.timeout());
  }

  private boolean hasLasted(long since, Duration time) {
    return Duration.ofNanos(now() - since).compareTo(time) >= 0;
  }

  private long now() {
    return options.time().read();
  }
}

package io.github.csihealth.csi.mount;

import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Comparators;
import io.github.csihealth.csi.mount.internal.device.Activity;
import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import io.github.csihealth.csi.mount.internal.device.DeviceStack;
import io.github.csihealth.csi.mount.internal.device.Stall;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * One check of a device in sysfs. It samples the device again to confirm a new fault, and while I/O
 * is pending but has neither progressed nor timed out.
 *
 * <p>The {@link DeviceSampler} returns only the finding of a sample. It records the sample's
 * counters and stall in the history before it returns, and the watch reads them from there. They
 * belong to that sample, or to a newer sample if the device is being sampled concurrently.
 *
 * <p>The watch holds no thread between samples, so its steps run one after another on different
 * threads.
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

  private final CheckOptions options;
  private final DeviceHistory history;
  private final DeviceSampler sampler;

  /**
   * Whether the device completed a request during the watch, and still had I/O pending at the end.
   * It is false for a device that has become idle. Set when the watch finishes.
   */
  private volatile boolean isProgressingUnderLoad;

  /** The counters when the watch finished; null before that, or if it found no device. */
  private volatile @Nullable Activity finalActivity;

  DeviceWatch(CheckOptions options, DeviceHistory history, DeviceSampler sampler) {
    this.options = options;
    this.history = history;
    this.sampler = sampler;
  }

  /** Starts the watch. Its first sample uses the stack that the checks of a round share. */
  CompletableFuture<Finding> start(DeviceStack sharedStack) {
    Finding beforeWatch = history.lastSample();
    history.recordCheck(options.time().read());
    return sampler
        .sample(sharedStack)
        .thenCompose(
            first -> sampleUntilSettled(beforeWatch, first, options.time().read(), FIRST_PAUSE));
  }

  /** Whether the finished watch saw the device complete requests, with more of them in flight. */
  boolean isBusy() {
    Activity last = finalActivity;
    return isProgressingUnderLoad && last != null && last.hasRequestsAtTop();
  }

  /**
   * Finds out whether the device is completing requests. Unless the finished watch has already seen
   * progress under load, it takes another sample, and compares that with the watch's final
   * counters.
   */
  CompletableFuture<Boolean> checkForProgress() {
    Activity before = finalActivity;
    if (isProgressingUnderLoad || before == null) {
      return completedFuture(isProgressingUnderLoad);
    }
    return sampler
        .sampleAgain()
        .thenApply(
            unusedFinding -> {
              Activity after = history.activity();
              return after != null && after.hasProgressedSince(before);
            });
  }

  /**
   * Finishes the watch with the latest sample, or takes further samples. A fault is confirmed once
   * two samples in a row are equal, or once the timeout has passed.
   *
   * @param previous the sample before {@code latest}. At first, it is the last sample from before
   *     this watch, so a fault that is already known needs no further sample
   * @param startNanos the time of this watch's first sample
   * @param pause how long to wait for progress before the next sample
   */
  private CompletableFuture<Finding> sampleUntilSettled(
      Finding previous, Finding latest, long startNanos, Duration pause) {
    if (latest.isStuck()) { // Reading sysfs has timed out.
      return completedFuture(latest);
    }
    Stall stall = history.stall();
    boolean isNewFault = isFaulty(latest) && !latest.equals(previous);
    if (isNewFault && !options.time().hasPassed(options.timeout(), startNanos)) {
      return sampleAgainAfter(longestPause(), latest, startNanos);
    }
    // A stall that began after the first sample implies that an earlier request has completed. An
    // idle device has no stall.
    boolean hasProgressed = stall != null && stall.startNanos() - startNanos > 0;
    if (!hasProgressed && shouldAwaitProgress(latest.device(), stall)) {
      return sampleAgainAfter(Comparators.min(pause, longestPause()), latest, startNanos);
    }
    isProgressingUnderLoad = hasProgressed;
    finalActivity = history.activity();
    sampler.sampleInBackgroundWhileQueuing();
    return completedFuture(withDeviceReport(latest, stall));
  }

  private CompletableFuture<Finding> sampleAgainAfter(
      Duration pause, Finding latest, long startNanos) {
    return options
        .time()
        .after(pause)
        .thenCompose(unused -> sampler.sampleAgain())
        .thenCompose(next -> sampleUntilSettled(latest, next, startNanos, pause.multipliedBy(2)));
  }

  /** Whether a sample shows a fault or a failed check. A suspension alone does not count. */
  private static boolean isFaulty(Finding sample) {
    if (!sample.report().isHealthy()) {
      return true;
    }
    Device device = sample.device();
    return device != null && !device.ifResumed().report().isHealthy();
  }

  private boolean shouldAwaitProgress(@Nullable Device device, @Nullable Stall stall) {
    if (device == null || device.isDown() || stall == null) {
      return false;
    }
    if (stall.lastSample().blocksReads()) {
      return !stall.hasBlockedReadsFor(options.timeout());
    }
    // For I/O that blocks no read, wait only long enough to notice that the disk is busy.
    return !stall.hasLasted(longestPause());
  }

  /** Returns {@link #LONGEST_PAUSE}, but at most half of the timeout. */
  private Duration longestPause() {
    return Comparators.min(LONGEST_PAUSE, options.timeout().dividedBy(2));
  }

  /** Adds the report on the device to the final sample, from the device's state and its stall. */
  private Finding withDeviceReport(Finding sample, @Nullable Stall stall) {
    Device device = sample.device();
    if (device == null) {
      return sample;
    }
    if (device.isDown()) {
      return sample.withDevice(device, reportOn(device, stall));
    }
    // A suspension counts only once it has timed out. Until then, only the lost paths and members
    // that the device still shows are reported.
    VolumeHealthReport lostParts = device.ifResumed().report();
    if (stall == null || !hasTimedOut(stall)) {
      return sample.withDevice(device, lostParts);
    }
    Device stalled = asStalled(device, stall);
    return sample.withDevice(
        stalled, VolumeHealthReport.combine(List.of(reportOn(stalled, stall), lostParts)));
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

  /** Marks a device as waiting for its I/O. A suspended device keeps its state and its problem. */
  private static Device asStalled(Device device, Stall stall) {
    if (device.state() == State.SUSPENDED) {
      return device;
    }
    String what = stall.lastSample().isOnlyWriting() ? "writes" : "requests";
    return device.withState(
        State.WAITING, what + " to " + device.name() + " are in flight, but none completes");
  }
}

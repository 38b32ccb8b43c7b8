package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;

import com.google.common.collect.Comparators;
import io.github.csihealth.csi.mount.internal.device.Activity;
import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import io.github.csihealth.csi.mount.internal.device.Stall;
import io.github.csihealth.model.VolumeHealthReport;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What sysfs showed of a device at one moment. A sample is no verdict yet, because a fault may be
 * transient. {@link DeviceWatch} takes samples until it can trust the latest, and then calls {@link
 * #toVerdict}.
 *
 * <p>A device is <em>suspended</em> while device-mapper holds back its I/O, as it does for a moment
 * in each LVM resize or snapshot. A <em>stall</em> is a period in which I/O is pending, but no
 * request completes. Neither is a fault until it has lasted too long.
 *
 * @param observation the device, if it was found. The reports of this finding hold only failures to
 *     read sysfs, and not the health of the device
 * @param activity the I/O counters; null if no device was found
 * @param stall the period without progress that this sample is part of; null if no I/O is pending
 */
record DeviceSample(Finding observation, @Nullable Activity activity, @Nullable Stall stall) {

  /** A sample with neither a device nor a failure. */
  static final DeviceSample EMPTY = withoutDevice(Finding.NOTHING);

  static DeviceSample of(Device device, Activity activity, @Nullable Stall stall) {
    // The device report stays HEALTHY until toVerdict replaces it. So a failure to read the
    // counters goes in the finding's other report, the mount report, where it survives.
    VolumeHealthReport unreadableCounters = activity.report();
    Finding observation = Finding.ofDevice(device, HEALTHY).plusMountReport(unreadableCounters);
    return new DeviceSample(observation, activity, stall);
  }

  static DeviceSample ofFailedLookup(String problem) {
    return withoutDevice(Finding.ofUnknownDevice(MountFault.CHECK_FAILED.report(problem)));
  }

  private static DeviceSample withoutDevice(Finding observation) {
    return new DeviceSample(observation, /* activity= */ null, /* stall= */ null);
  }

  DeviceSample withObservation(Finding newObservation) {
    return new DeviceSample(newObservation, activity, stall);
  }

  @Nullable Device device() {
    return observation.device();
  }

  /** Whether the reading of sysfs has itself timed out. */
  boolean isStuck() {
    return observation.isStuck();
  }

  /** Whether the sample shows a fault or a failed check. A suspension alone does not count. */
  boolean isFaulty() {
    if (!observation.report().isHealthy()) {
      return true;
    }
    Device device = device();
    return device != null && !device.ifResumed().report().isHealthy();
  }

  /** Whether both samples show the same state of the device, whatever their counters are. */
  boolean hasSameStateAs(DeviceSample other) {
    return observation.equals(other.observation);
  }

  /**
   * Whether I/O is pending, and a request has completed since an earlier sample. Progress ends a
   * stall, so a stall that began after that sample implies a completed request.
   *
   * @param earlierNanos the ticker value just after the earlier sample
   */
  boolean showsProgressUnderLoadSince(long earlierNanos) {
    return stall != null && stall.startNanos() - earlierNanos > 0;
  }

  /**
   * Returns the observation together with the device's health, which follows from its state and its
   * stall.
   *
   * <p>Limit: if a device that has lost a path or a member is suspended, the verdict omits that
   * loss. It still includes the losses of the devices below.
   *
   * @param timeout how long pending I/O may make no progress
   */
  Finding toVerdict(Duration timeout) {
    Device device = device();
    if (device == null) {
      return observation;
    }
    if (device.isDown()) {
      return observation.withDevice(device, reportOn(device));
    }
    // The device is up or suspended, so this report has only losses, such as a path that is down.
    VolumeHealthReport losses = device.ifResumed().report();
    if (stall == null || !hasTimedOut(stall, timeout)) {
      return observation.withDevice(device, losses);
    }
    // The stall has lasted too long. A suspension gets here too, because it counts as pending I/O.
    Device stalled = asStalled(device, stall);
    return observation.withDevice(
        stalled, VolumeHealthReport.combine(List.of(reportOn(stalled), losses)));
  }

  /**
   * Reports a device that is down or stalled. Once reads have been blocked for a minute, the report
   * may say that the device is hung.
   */
  private VolumeHealthReport reportOn(Device device) {
    if (stall != null && stall.hasBlockedReadsFor(Watchdog.HUNG_AFTER)) {
      return device.reportAfterLongStall();
    }
    return device.report();
  }

  /**
   * Returns whether a stall has exceeded the timeout. Unless reads are waiting for the storage, the
   * timeout is at least a minute, because a long discard or a throttled request looks like a hang.
   */
  private static boolean hasTimedOut(Stall stall, Duration timeout) {
    return stall.hasBlockedReadsFor(timeout)
        || stall.hasLasted(Comparators.max(timeout, Watchdog.HUNG_AFTER));
  }

  /** Marks a device as waiting for its I/O. A suspended device keeps its state and its problem. */
  private static Device asStalled(Device device, Stall stall) {
    if (device.state() == State.SUSPENDED) {
      return device;
    }
    String what = stall.lastActivity().isOnlyWriting() ? "writes" : "requests";
    return device.withState(
        State.WAITING, what + " to " + device.name() + " are in flight, but none completes");
  }
}

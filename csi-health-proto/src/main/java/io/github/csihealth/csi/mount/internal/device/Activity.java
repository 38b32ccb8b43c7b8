package io.github.csihealth.csi.mount.internal.device;

import static java.util.Objects.requireNonNullElseGet;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * The {@link Counters} of a volume's devices at one moment. Reading them needs no privilege and
 * does no I/O. An instance does not change once {@link #read} has returned it.
 */
public final class Activity {

  /** The initial capacity of the maps, which usually hold one device. */
  private static final int INITIAL_CAPACITY = 2;

  private final boolean isQueuing;

  /**
   * The counters that show whether the volume has I/O pending or has completed any, by kernel name.
   * They are those of the {@linkplain Device#openedDevices opened devices}, and of their parts
   * where a device keeps no statistics. While the device is {@code WAITING} for a connection, they
   * are those of the disks at the bottom instead.
   */
  private final Map<String, Counters> volumeCounters = new HashMap<>(INITIAL_CAPACITY);

  /**
   * The counters of the disks at the bottom, which other volumes may share. They are read only if
   * requests are pending on a device that is neither suspended nor waiting.
   */
  private final Map<String, Counters> diskCounters = new HashMap<>(INITIAL_CAPACITY);

  private boolean hasRequestsAtTop;
  private VolumeHealthReport report = VolumeHealthReport.HEALTHY;

  private Activity(boolean isQueuing) {
    this.isQueuing = isQueuing;
  }

  /** Reads the counters of a volume's device, and of the devices below it where they are needed. */
  public static Activity read(Device device) {
    var activity = new Activity(device.isQueuing());
    switch (device.state()) {
      // Only the disks at the bottom show progress, because a device without a connection may fail
      // each request at once, and counts that as completed.
      case WAITING ->
          activity.readVolumeCounters(
              device.selfAndDescendants().filter(Device::isBottom).toList());
      case SUSPENDED -> activity.readVolumeCounters(device.openedDevices());
      case UP, FAILED, DETACHED -> activity.readOpenedDevicesAndDisks(device);
    }
    return activity;
  }

  private void readOpenedDevicesAndDisks(Device device) {
    for (Device opened : device.openedDevices()) {
      Counters counters = readDeviceOrParts(opened);
      hasRequestsAtTop |= counters.hasRequestsInFlight();
    }
    if (isPending()) {
      readDisks(device);
    }
  }

  /**
   * Reads and returns the counters of a device. If the device keeps no statistics, which can happen
   * with NVMe multipath, the counters of its parts are recorded in {@link #volumeCounters} too.
   */
  private Counters readDeviceOrParts(Device device) {
    Counters counters = readCounters(device);
    volumeCounters.put(device.kernelName(), counters);
    try {
      if (!device.isBottom() && !counters.areUpdatedFor(device)) {
        device.parts().forEach(this::readDeviceOrParts);
      }
    } catch (IOException e) {
      recordFailure(device, e);
    }
    return counters;
  }

  /** Reads the counters of these devices into {@link #volumeCounters}. */
  private void readVolumeCounters(List<Device> devices) {
    devices.forEach(device -> volumeCounters.put(device.kernelName(), readCounters(device)));
  }

  /**
   * Reads the counters of the disks under a device. A multipath device counts as a disk, because it
   * holds the requests that no path accepts.
   */
  private void readDisks(Device device) {
    if (device.isBottom() || device.isMultipath()) {
      diskCounters.computeIfAbsent(
          device.kernelName(),
          name -> requireNonNullElseGet(volumeCounters.get(name), () -> readCounters(device)));
    }
    device.parts().forEach(this::readDisks);
  }

  private Counters readCounters(Device device) {
    try {
      return Counters.read(device);
    } catch (IOException e) {
      recordFailure(device, e);
      return Counters.NONE;
    }
  }

  private void recordFailure(Device device, IOException error) {
    report =
        MountFault.CHECK_FAILED.report(
            "cannot read the counters of %s in /sys: %s"
                .formatted(device.name(), SystemError.text(error)));
  }

  /**
   * Returns an unknown report if a counter could not be read, and otherwise a healthy one. The
   * other counters remain valid.
   */
  public VolumeHealthReport report() {
    return report;
  }

  /** Whether the device is suspended or disconnected, so that it would queue a new request. */
  public boolean isQueuing() {
    return isQueuing;
  }

  /**
   * Whether the volume's device itself counts requests in flight. It is always false while the
   * device {@linkplain #isQueuing queues I/O}.
   */
  public boolean hasRequestsAtTop() {
    return hasRequestsAtTop;
  }

  /** Whether the volume has requests in flight, or would queue a new request. */
  boolean isPending() {
    return isQueuing || volumeCounters.values().stream().anyMatch(Counters::hasRequestsInFlight);
  }

  public boolean isOnlyWriting() {
    return !isQueuing && volumeCounters.values().stream().allMatch(Counters::isOnlyWriting);
  }

  /**
   * Whether reads are waiting for the storage to respond. Other pending I/O can take long on a
   * working volume: a discard, which counts as a write, or a throttled request that has not reached
   * a disk yet.
   */
  public boolean blocksReads() {
    if (isQueuing) {
      return true;
    }
    return !isOnlyWriting()
        && diskCounters.values().stream().anyMatch(Counters::hasRequestsInFlight);
  }

  /**
   * Whether the volume has completed a request since the earlier sample. A request that is split on
   * its way down takes long, so it also counts as progress if the disks complete requests and none
   * of them is stuck.
   */
  public boolean hasProgressedSince(Activity earlier) {
    if (anyDevice(volumeCounters, Counters::hasCompletedSince, earlier)) {
      return true;
    }
    return anyDevice(diskCounters, Counters::hasCompletedSince, earlier)
        && !anyDevice(diskCounters, Counters::isStuckSince, earlier);
  }

  /** Whether a request has been in flight ever since the earlier sample. */
  boolean hasWaitedSince(Activity earlier) {
    return anyDevice(volumeCounters, Counters::isStuckSince, earlier);
  }

  /**
   * Whether the test holds for any of the devices, given its current counters and its counters in
   * the earlier sample. Devices that the earlier sample lacks are skipped.
   */
  private static boolean anyDevice(
      Map<String, Counters> devices, BiPredicate<Counters, Counters> test, Activity earlier) {
    for (Map.Entry<String, Counters> device : devices.entrySet()) {
      String name = device.getKey();
      Counters before = earlier.volumeCounters.getOrDefault(name, earlier.diskCounters.get(name));
      if (before != null && test.test(device.getValue(), before)) {
        return true;
      }
    }
    return false;
  }
}

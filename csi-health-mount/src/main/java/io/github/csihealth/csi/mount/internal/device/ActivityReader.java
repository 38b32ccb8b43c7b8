package io.github.csihealth.csi.mount.internal.device;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Reads one {@link Activity}, whose comment defines the volume counters and the disk counters. The
 * state of the volume's device decides which counters are read. An instance is used once, by one
 * thread.
 */
final class ActivityReader {

  /** The initial capacity of the maps, which usually hold one device. */
  private static final int INITIAL_CAPACITY = 2;

  /** The last failure to read a counter. It is healthy until a read fails. */
  private VolumeHealthReport lastFailure = VolumeHealthReport.HEALTHY;

  Activity read(Device device) {
    return switch (device.state()) {
      case UP, FAILED, DETACHED -> readWhileNotQueuing(device);
      case SUSPENDED -> readWhileQueuing(device.openedDevices());
      // A device without a connection may fail each request at once, and counts that as completed.
      // So only the disks at the bottom can show progress.
      case WAITING ->
          readWhileQueuing(device.selfAndDescendants().filter(Device::isBottom).toList());
    };
  }

  /** Takes the counters of these devices as the volume counters, and reads no disk counters. */
  private Activity readWhileQueuing(List<Device> devices) {
    var volumeCounters = new HashMap<String, Counters>(INITIAL_CAPACITY);
    for (Device device : devices) {
      volumeCounters.put(device.kernelName(), readCounters(device));
    }
    return new Activity(
        volumeCounters,
        /* diskCounters= */ Map.of(),
        /* isQueuing= */ true,
        /* hasRequestsAtTop= */ false,
        lastFailure);
  }

  /** Reads the volume counters, and also the disk counters if any request is in flight. */
  private Activity readWhileNotQueuing(Device device) {
    var volumeCounters = new HashMap<String, Counters>(INITIAL_CAPACITY);
    boolean hasRequestsAtTop = false;
    for (Device opened : device.openedDevices()) {
      Counters counters = readCounters(opened);
      hasRequestsAtTop |= counters.hasRequestsInFlight();
      addVolumeCounters(opened, counters, volumeCounters);
    }
    Map<String, Counters> diskCounters = Map.of();
    if (volumeCounters.values().stream().anyMatch(Counters::hasRequestsInFlight)) {
      diskCounters = new HashMap<>(INITIAL_CAPACITY);
      addDiskCounters(device, volumeCounters, diskCounters);
    }
    return new Activity(
        volumeCounters, diskCounters, /* isQueuing= */ false, hasRequestsAtTop, lastFailure);
  }

  /** Adds the counters of a device to the result, and those of its parts if they are needed. */
  private void addVolumeCounters(Device device, Counters counters, Map<String, Counters> result) {
    result.put(device.kernelName(), counters);
    if (needsCountersOfParts(device, counters)) {
      for (Device part : device.parts()) {
        addVolumeCounters(part, readCounters(part), result);
      }
    }
  }

  /**
   * Whether the device keeps no statistics, so that its parts must stand in for it. For example, an
   * NVMe multipath namespace may count requests only on its paths.
   */
  private boolean needsCountersOfParts(Device device, Counters counters) {
    try {
      return !device.isBottom() && !counters.areUpdatedFor(device);
    } catch (IOException e) {
      recordFailure(device, e);
      return false;
    }
  }

  /**
   * Adds the counters of all disks at or under a device to the result. A multipath device counts as
   * a disk, because it holds the requests that no path accepts.
   *
   * @param alreadyRead counters that are reused instead of being read again
   */
  private void addDiskCounters(
      Device device, Map<String, Counters> alreadyRead, Map<String, Counters> result) {
    String name = device.kernelName();
    boolean isDisk = device.isBottom() || device.isMultipath();
    if (isDisk && !result.containsKey(name)) {
      Counters known = alreadyRead.get(name);
      result.put(name, known != null ? known : readCounters(device));
    }
    for (Device part : device.parts()) {
      addDiskCounters(part, alreadyRead, result);
    }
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
    lastFailure =
        MountFault.CHECK_FAILED.report(
            "cannot read the counters of %s in /sys: %s"
                .formatted(device.name(), SystemError.text(error)));
  }
}

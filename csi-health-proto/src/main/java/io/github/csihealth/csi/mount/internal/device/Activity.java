package io.github.csihealth.csi.mount.internal.device;

import static java.util.Objects.requireNonNullElseGet;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * The {@link Counters} of a volume's devices at one moment. Reading them needs no privilege and
 * does no I/O.
 */
public final class Activity {

  private final boolean queues;

  /** The counters that represent the volume's own requests, by device name. */
  private final Map<String, Counters> own = new HashMap<>(2);

  /**
   * The counters of the disks at the bottom, which other volumes may share. They are read only if
   * requests are pending.
   */
  private final Map<String, Counters> disks = new HashMap<>(2);

  private boolean hasRequestsAtTop;
  private VolumeHealthReport report = VolumeHealthReport.HEALTHY;

  private Activity(boolean queues) {
    this.queues = queues;
  }

  public static Activity of(Device device) {
    var activity = new Activity(device.queues());
    if (device.state() == State.WAITING) {
      // A device without a connection may fail each request at once, and counts that as completed.
      activity.readOwn(device.all().filter(Device::isBottom).toList());
    } else if (device.state() == State.SUSPENDED) {
      activity.readOwn(device.members());
    } else {
      for (Device member : device.members()) {
        activity.hasRequestsAtTop |= activity.readUntilCounted(member).hasRequests();
      }
      if (activity.isPending()) {
        activity.readDisks(device);
      }
    }
    return activity;
  }

  /** Reads a device, and its parts if it keeps no statistics, as an NVMe head device may not. */
  private Counters readUntilCounted(Device device) {
    Counters counters = read(device);
    own.put(device.node(), counters);
    try {
      if (!device.isBottom() && !counters.areKeptBy(device)) {
        device.parts().forEach(this::readUntilCounted);
      }
    } catch (IOException e) {
      noteFailure(device, e);
    }
    return counters;
  }

  private void readOwn(List<Device> devices) {
    devices.forEach(device -> own.put(device.node(), read(device)));
  }

  /**
   * Reads the counters of the disks under a device. A multipath device counts as a disk, because it
   * holds the requests that no path accepts.
   */
  private void readDisks(Device device) {
    if (device.isBottom() || device.isMultipath()) {
      disks.computeIfAbsent(
          device.node(), name -> requireNonNullElseGet(own.get(name), () -> read(device)));
    }
    device.parts().forEach(this::readDisks);
  }

  private Counters read(Device device) {
    try {
      return Counters.of(device);
    } catch (IOException e) {
      noteFailure(device, e);
      return Counters.NONE;
    }
  }

  private void noteFailure(Device device, IOException error) {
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
  public boolean queues() {
    return queues;
  }

  /** Whether the volume's device itself counts requests in flight. */
  public boolean hasRequestsAtTop() {
    return hasRequestsAtTop;
  }

  boolean isPending() {
    return queues || own.values().stream().anyMatch(Counters::hasRequests);
  }

  public boolean isOnlyWriting() {
    return !queues && own.values().stream().allMatch(Counters::isOnlyWriting);
  }

  /**
   * Whether reads are waiting for the storage to respond. Other pending I/O can take long on a
   * working volume: a discard, which counts as a write, or a throttled request that has not reached
   * a disk yet.
   */
  public boolean blocksReads() {
    return queues || (!isOnlyWriting() && disks.values().stream().anyMatch(Counters::hasRequests));
  }

  /**
   * Whether the volume has completed a request since the earlier sample. A request that is split on
   * its way down takes long, so it also counts as progress if the disks complete requests and none
   * of them is stuck.
   */
  public boolean hasProgressedSince(Activity earlier) {
    return any(own, Counters::hasCompletedSince, earlier)
        || (any(disks, Counters::hasCompletedSince, earlier)
            && !any(disks, Counters::isStuckSince, earlier));
  }

  /** Whether a request has been in flight ever since the earlier sample. */
  boolean hasWaitedSince(Activity earlier) {
    return any(own, Counters::isStuckSince, earlier);
  }

  private static boolean any(
      Map<String, Counters> devices, BiPredicate<Counters, Counters> test, Activity earlier) {
    for (Map.Entry<String, Counters> device : devices.entrySet()) {
      String name = device.getKey();
      Counters before = earlier.own.getOrDefault(name, earlier.disks.get(name));
      if (before != null && test.test(device.getValue(), before)) {
        return true;
      }
    }
    return false;
  }
}

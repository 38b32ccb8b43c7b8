package io.github.csihealth.csi.mount.internal.device;

import io.github.csihealth.model.VolumeHealthReport;
import java.util.Map;
import java.util.function.BiPredicate;

/**
 * The I/O {@link Counters} of a volume's devices at one moment. Two instances together show whether
 * the volume makes progress. Immutable.
 *
 * <p>There are two sets of counters, each by kernel name. Take an LVM volume {@code dm-3} on the
 * disk {@code sda}:
 *
 * <ul>
 *   <li>The <em>volume counters</em> are those of {@code dm-3}. They show whether the volume has
 *       requests in flight, and whether it has completed any.
 *   <li>The <em>disk counters</em> are those of {@code sda}, which other volumes may share. They
 *       show whether pending requests have reached the storage, and whether the storage responds.
 * </ul>
 *
 * <p>{@link ActivityReader} chooses the devices of each set.
 */
public final class Activity {

  private final Map<String, Counters> volumeCounters;
  private final Map<String, Counters> diskCounters;
  private final boolean isQueuing;
  private final boolean hasRequestsAtTop;
  private final VolumeHealthReport report;

  Activity(
      Map<String, Counters> volumeCounters,
      Map<String, Counters> diskCounters,
      boolean isQueuing,
      boolean hasRequestsAtTop,
      VolumeHealthReport report) {
    this.volumeCounters = volumeCounters;
    this.diskCounters = diskCounters;
    this.isQueuing = isQueuing;
    this.hasRequestsAtTop = hasRequestsAtTop;
    this.report = report;
  }

  /** Reads the counters of a volume's devices in sysfs. That needs no privilege and does no I/O. */
  public static Activity read(Device device) {
    return new ActivityReader().read(device);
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

  /** Whether the device accepts I/O, and none of the volume's requests in flight is a read. */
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
   * Whether the volume has made progress since the earlier sample. Usually that means that it has
   * completed a request. But a large request is split on its way down, and completes only with its
   * last piece. So it is also progress if the disks complete requests, and no disk is stuck.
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

package io.github.csihealth.csi.mount;

import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.QueuingDevices;
import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Decides which devices the checks of one {@link Round} may read. By default, they skip a device
 * that is busy, or that may queue the read. Thread-safe.
 */
final class ReadPolicy {

  private final CheckOptions options;
  private final QueuingDevices queuingDevices;

  /** The kernel names of the devices that are completing requests, and so need no read. */
  private final Set<String> busyDevices = ConcurrentHashMap.newKeySet();

  ReadPolicy(CheckOptions options, QueuingDevices queuingDevices) {
    this.options = options;
    this.queuingDevices = queuingDevices;
  }

  /** Records that a device, or each member of a btrfs pool, is completing requests. */
  void markBusy(Device device) {
    device.openedDevices().forEach(opened -> busyDevices.add(opened.kernelName()));
  }

  /** Whether a check may cause I/O on this device. It may read the device's timeouts in sysfs. */
  boolean mayRead(Device device) throws IOException {
    if (options.readsAllDevices()) {
      return true;
    }
    return !busyDevices.contains(device.kernelName()) && !queuingDevices.mayQueue(device);
  }
}

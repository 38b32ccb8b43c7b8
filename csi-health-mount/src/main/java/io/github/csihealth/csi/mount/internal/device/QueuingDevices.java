package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.readExpected;

import com.google.common.collect.Sets;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Decides whether a device may queue a read for a long time. Such a read cannot be canceled, and
 * blocks the detach of the device. So every device counts as queuing, unless all disks below it
 * have short {@link Timeouts}.
 */
public final class QueuingDevices {

  private final MountTable table;
  private final DeviceStack stack;

  /** The loop devices whose backing files the recursion has followed so far. It detects cycles. */
  private final Set<String> loopsAbove;

  public QueuingDevices(MountTable table, DeviceStack stack) {
    this(table, stack, Set.of());
  }

  private QueuingDevices(MountTable table, DeviceStack stack, Set<String> loopsAbove) {
    this.table = table;
    this.stack = stack;
    this.loopsAbove = loopsAbove;
  }

  public boolean mayQueue(Device device) throws IOException {
    if (device.isQueuing() || device.isMultipath() || device.isUnknown()) {
      return true;
    }
    if (!device.isUp()) { // A failed or detached device rejects requests at once.
      return false;
    }
    String kernelName = device.kernelName();
    boolean onlyForwardsRequests =
        kernelName.startsWith("dm-") || kernelName.startsWith("md") || device.isPartition();
    if (onlyForwardsRequests) {
      return mayAnyQueue(device.parts());
    }
    if (kernelName.startsWith("loop")) {
      return mayLoopQueue(device);
    }
    boolean hasOneController = kernelName.startsWith("nvme") && device.parts().size() == 1;
    Device disk = hasOneController ? device.parts().get(0) : device;
    if (!disk.isBottom()) {
      // For example, an NVMe device with several controllers queues requests during a failover.
      return true;
    }
    return !Timeouts.areShort(disk);
  }

  private boolean mayAnyQueue(List<Device> devices) throws IOException {
    for (Device device : devices) {
      if (mayQueue(device)) {
        return true;
      }
    }
    return false;
  }

  private boolean mayLoopQueue(Device loop) throws IOException {
    if (loopsAbove.contains(loop.kernelName())) {
      // The backing file's path leads back to this device, so a mount hides the real file.
      return true;
    }
    var below = new QueuingDevices(table, stack, Sets.union(loopsAbove, Set.of(loop.kernelName())));
    return below.mayFileQueue(readExpected(loop.sysfsDir().orElseThrow(), "loop/backing_file"));
  }

  /**
   * Whether the storage under a loop device's backing file may queue a request. That is assumed if
   * the file cannot be found. Its name dates from the time and the mount namespace in which the
   * device was set up, so the name may refer to another file here.
   */
  private boolean mayFileQueue(String name) throws IOException {
    Path file;
    try {
      file = Path.of(name);
    } catch (InvalidPathException e) {
      return true;
    }
    if (table.isBelowServerOrDaemon(file)) {
      return true;
    }
    Optional<Mount> mount = table.containing(file);
    if (mount.isEmpty() || mayMountQueue(mount.get())) {
      return true;
    }
    return Files.notExists(file);
  }

  private boolean mayMountQueue(Mount mount) throws IOException {
    if (!mount.isOnDisk()) {
      return !mount.type().equals("tmpfs");
    }
    Optional<Device> device = stack.readUnder(mount);
    if (device.isEmpty()) { // The device could be any of several btrfs pools.
      return true;
    }
    return mayAnyQueue(device.get().openedDevices());
  }
}

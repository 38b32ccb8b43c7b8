package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.common;

import com.google.common.collect.Sets;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Finds the devices that may queue a request for long. A read that waits there cannot be cancelled,
 * and blocks the detach. So every device counts as one, unless all disks below it have short {@link
 * Timeouts}.
 */
public final class QueuingDevices {

  private final MountTable table;
  private final DeviceStack stack;

  /** The loop devices whose backing files have led to the devices that this instance judges. */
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
    if (device.queues() || device.isMultipath() || device.isUnknown()) {
      return true;
    }
    if (!device.isUp()) {
      return false;
    }
    String node = device.node();
    if (node.startsWith("dm-") || node.startsWith("md") || device.isPartition()) {
      return mayAnyQueue(device.parts());
    }
    if (node.startsWith("loop")) {
      return mayLoopQueue(device);
    }
    // An NVMe device with several controllers queues requests during a failover.
    boolean hasOneController = node.startsWith("nvme") && device.parts().size() == 1;
    Device disk = hasOneController ? device.parts().get(0) : device;
    return !disk.isBottom() || !Timeouts.areShort(disk);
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
    if (loopsAbove.contains(loop.node())) {
      return true; // The name of its file leads back to it, so a mount hides the real file.
    }
    var below = new QueuingDevices(table, stack, Sets.union(loopsAbove, Set.of(loop.node())));
    return below.mayFileQueue(common(loop.home().orElseThrow(), "loop/backing_file"));
  }

  /**
   * Whether the storage under a loop device's backing file may queue a request. The name dates from
   * the time and the mount namespace in which the device was set up, so it may refer to another
   * file here.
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
    if (mount.isPresent() && mount.get().isOnDisk()) {
      Optional<Device> disk = stack.under(mount.get(), Map.of());
      return disk.isEmpty() || mayAnyQueue(disk.get().members()) || Files.notExists(file);
    }
    return mount.filter(each -> each.type().equals("tmpfs")).isEmpty() || Files.notExists(file);
  }
}

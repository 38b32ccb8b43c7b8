package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.common;

import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Which devices may queue a request without end. A read that waits there cannot be cancelled, and
 * blocks the detach. So every device counts as one, unless it is known to fail requests instead.
 */
public final class QueuingDevices {

  private final MountTable table;
  private final DeviceStack stack;

  public QueuingDevices(MountTable table, DeviceStack stack) {
    this.table = table;
    this.stack = stack;
  }

  public boolean mayQueue(Device device) throws IOException {
    if (device.queues() || device.isMultipath()) {
      return true;
    }
    if (!device.isUp()) {
      return false;
    }
    String node = device.node();
    if (node.startsWith("dm-") || node.startsWith("md") || device.isPartition()) {
      return mayAnyQueue(device.parts());
    }
    if (node.startsWith("nvme")) { // A controller that is not a link is on the PCIe bus.
      return device.parts().size() != 1 || device.parts().get(0).link() != Device.Link.NONE;
    }
    Path home = device.home().orElseThrow();
    if (node.startsWith("loop")) {
      return mayFileQueue(common(home, "loop/backing_file"));
    }
    return !node.startsWith("sd") || !Disks.timesOut(home);
  }

  private boolean mayAnyQueue(List<Device> devices) throws IOException {
    for (Device device : devices) {
      if (mayQueue(device)) {
        return true;
      }
    }
    return false;
  }

  /** The name is from when and where the loop device was set up, so it may lead elsewhere now. */
  private boolean mayFileQueue(String name) throws IOException {
    Path file;
    try {
      file = Path.of(name);
    } catch (InvalidPathException e) {
      return true;
    }
    if (table.isBelowServedMount(file)) {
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

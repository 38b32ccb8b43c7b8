package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.Sysfs.common;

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
final class QueuingDevices {

  private QueuingDevices() {}

  static boolean mayQueue(Device device, Round round) throws IOException {
    if (device.queues() || device.isMultipath()) {
      return true;
    }
    if (!device.isUp()) {
      return false;
    }
    String node = device.node();
    if (node.startsWith("dm-") || node.startsWith("md") || device.isPartition()) {
      return mayAnyQueue(device.parts(), round);
    }
    if (node.startsWith("nvme")) { // A controller that is not a link is on the PCIe bus.
      return device.parts().size() != 1 || device.parts().get(0).link() != Device.Link.NONE;
    }
    Path home = device.home().orElseThrow();
    if (node.startsWith("loop")) {
      return mayFileQueue(common(home, "loop/backing_file"), round);
    }
    return !node.startsWith("sd") || !Disks.timesOut(home);
  }

  private static boolean mayAnyQueue(List<Device> devices, Round round) throws IOException {
    for (Device device : devices) {
      if (mayQueue(device, round)) {
        return true;
      }
    }
    return false;
  }

  /** The name is from when and where the loop device was set up, so it may lead elsewhere now. */
  private static boolean mayFileQueue(String name, Round round) throws IOException {
    Path file;
    try {
      file = Path.of(name);
    } catch (InvalidPathException e) {
      return true;
    }
    if (round.table.isBelowServedMount(file)) {
      return true;
    }
    Optional<Mount> mount = round.table.containing(file);
    if (mount.isPresent() && mount.get().isOnDisk()) {
      Optional<Device> disk = round.devices.under(mount.get(), Map.of());
      return disk.isEmpty() || mayAnyQueue(disk.get().members(), round) || Files.notExists(file);
    }
    return mount.filter(each -> each.type().equals("tmpfs")).isEmpty() || Files.notExists(file);
  }
}

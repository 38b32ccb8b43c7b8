package io.github.csihealth.csi.mount;

import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.Device.Link;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Derives the health of a storage system from the paths to its volumes on this node. */
final class StoragePaths {

  private static final String ALL_DOWN = "AllStoragePathsDown";

  /** The faults that indicate an unreachable file server, as opposed to a deleted share. */
  private static final List<MountFault> NO_SERVER =
      List.of(
          MountFault.DISCONNECTED, MountFault.UNRESPONSIVE, MountFault.HUNG, MountFault.UNREADABLE);

  private StoragePaths() {}

  static StorageHealthReport judge(Collection<Finding> volumes) {
    Map<String, Device> paths = new TreeMap<>();
    boolean isAnyUsable = false;
    var checks = new ArrayList<>(List.of(StorageHealthReport.HEALTHY));
    for (Finding volume : volumes) {
      List<Device> own = pathsOf(volume).toList();
      own.forEach(
          path -> paths.merge(path.name(), path, (one, other) -> isDown(one) ? one : other));
      // Queued I/O is Inaccessible only after a minute, so a failover is not unreachable.
      isAnyUsable |= !own.isEmpty() && !volume.report().has(VolumeHealthStatusType.INACCESSIBLE);
      if (hidesItsPaths(volume, own)) {
        String why = "the paths of a volume are unknown: " + volume.report();
        checks.add(
            StorageHealthReport.of(
                new StorageHealthCondition(
                    StorageHealthStatusType.UNKNOWN, "StoragePathsUnknown", why)));
      }
    }
    List<Device> down = paths.values().stream().filter(StoragePaths::isDown).toList();
    if (!down.isEmpty()) {
      boolean isUnreachable = down.size() == paths.size() && !isAnyUsable;
      checks.add(
          StorageHealthReport.of(
              new StorageHealthCondition(
                  isUnreachable
                      ? StorageHealthStatusType.STORAGE_UNREACHABLE
                      : StorageHealthStatusType.STORAGE_DEGRADED,
                  isUnreachable ? ALL_DOWN : MountFault.PATH_DOWN.reason(),
                  Device.describeDown(down.size(), paths.size(), "path", down))));
    }
    return StorageHealthReport.combine(checks);
  }

  private static Stream<Device> pathsOf(Finding volume) {
    Mount mount = volume.mount();
    if (mount != null && mount.isOnNetwork()) {
      boolean isUp = NO_SERVER.stream().noneMatch(fault -> fault.isIn(volume.report()));
      return Stream.of(Device.server(mount.share(), mount.type()).withLink(isUp));
    }
    return Optional.ofNullable(volume.device()).stream()
        .flatMap(Device::selfAndDescendants)
        .filter(part -> part.link() != Link.NONE);
  }

  /**
   * Returns whether the paths of a volume cannot be determined. The kernel removes a device whose
   * connection stays lost, and that must not be mistaken for a recovery.
   */
  private static boolean hidesItsPaths(Finding volume, List<Device> paths) {
    Device device = volume.device();
    Mount mount = volume.mount();
    if (device != null && device.selfAndDescendants().anyMatch(Device::isUnknown)) {
      return true;
    }
    if (device != null) {
      return paths.isEmpty()
          && !device.isUp()
          && device.selfAndDescendants().anyMatch(part -> part.state() == Device.State.DETACHED);
    }
    if (mount == null || mount.isOnDisk() || mount.isOnNetwork()) {
      // A volume that was just unpublished has another reason, and does not count.
      return MountFault.CHECK_FAILED.isIn(volume.report());
    }
    return mount.type().equals("devtmpfs") && !volume.report().isHealthy(); // A raw block volume.
  }

  private static boolean isDown(Device path) {
    return path.link() == Link.DOWN;
  }
}

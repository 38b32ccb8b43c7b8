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
import java.util.TreeMap;

/**
 * Derives the health of a storage system from the paths to its volumes on this node. A path is a
 * connection, such as an iSCSI disk, an NVMe controller or the share of a file server.
 */
final class StoragePaths {

  private static final String ALL_DOWN = "AllStoragePathsDown";
  private static final String PATHS_UNKNOWN = "StoragePathsUnknown";

  /** The faults that indicate an unreachable file server, as opposed to a deleted share. */
  private static final List<MountFault> NO_SERVER =
      List.of(
          MountFault.DISCONNECTED, MountFault.UNRESPONSIVE, MountFault.HUNG, MountFault.UNREADABLE);

  private StoragePaths() {}

  static StorageHealthReport reportOn(Collection<Finding> volumes) {
    Map<String, Device> pathsByName = new TreeMap<>();
    boolean isAnyVolumeUsable = false;
    var reports = new ArrayList<>(List.of(StorageHealthReport.HEALTHY));
    for (Finding volume : volumes) {
      List<Device> paths = pathsOf(volume);
      paths.forEach(path -> pathsByName.merge(path.name(), path, StoragePaths::preferDown));
      isAnyVolumeUsable |= !paths.isEmpty() && isUsable(volume);
      if (hasUnknownPaths(volume, paths)) {
        String message = "the paths of a volume are unknown: " + volume.report();
        reports.add(report(StorageHealthStatusType.UNKNOWN, PATHS_UNKNOWN, message));
      }
    }
    List<Device> down = pathsByName.values().stream().filter(StoragePaths::isDown).toList();
    if (!down.isEmpty()) {
      String message = Device.describeDown(down.size(), pathsByName.size(), "path", down);
      boolean isUnreachable = down.size() == pathsByName.size() && !isAnyVolumeUsable;
      reports.add(
          isUnreachable
              ? report(StorageHealthStatusType.STORAGE_UNREACHABLE, ALL_DOWN, message)
              : report(
                  StorageHealthStatusType.STORAGE_DEGRADED,
                  MountFault.PATH_DOWN.reason(),
                  message));
    }
    return StorageHealthReport.combine(reports);
  }

  private static StorageHealthReport report(
      StorageHealthStatusType status, String reason, String message) {
    return StorageHealthReport.of(new StorageHealthCondition(status, reason, message));
  }

  /**
   * Whether a volume is not inaccessible. A volume whose I/O is queued stays usable for a minute,
   * so a failover does not make the storage unreachable.
   */
  private static boolean isUsable(Finding volume) {
    return !volume.report().has(VolumeHealthStatusType.INACCESSIBLE);
  }

  private static List<Device> pathsOf(Finding volume) {
    Mount mount = volume.mount();
    if (mount != null && mount.isOnNetwork()) {
      boolean isUp = NO_SERVER.stream().noneMatch(fault -> fault.isIn(volume.report()));
      return List.of(Device.server(mount.share(), mount.type()).withLink(isUp));
    }
    Device device = volume.device();
    if (device == null) {
      return List.of();
    }
    return device.selfAndDescendants().filter(part -> part.link() != Link.NONE).toList();
  }

  /** Returns whether the volume may have paths that cannot be seen. */
  private static boolean hasUnknownPaths(Finding volume, List<Device> visiblePaths) {
    Device device = volume.device();
    if (device != null) {
      return hasPartOfUnknownState(device) || (visiblePaths.isEmpty() && hasVanished(device));
    }
    Mount mount = volume.mount();
    boolean isRawBlockVolume = mount != null && mount.type().equals("devtmpfs");
    if (isRawBlockVolume) { // Its check has failed before it found the device.
      return !volume.report().isHealthy();
    }
    // Only a failed check counts. A volume that was just unpublished has another reason.
    boolean mayHavePaths = mount == null || mount.isOnDisk() || mount.isOnNetwork();
    return mayHavePaths && MountFault.CHECK_FAILED.isIn(volume.report());
  }

  private static boolean hasPartOfUnknownState(Device device) {
    return device.selfAndDescendants().anyMatch(Device::isUnknown);
  }

  /**
   * Whether a device is not up, and it or a part of it is detached. The kernel removes a disk whose
   * connection stays lost, and the absence of its path must not be mistaken for a recovery.
   */
  private static boolean hasVanished(Device device) {
    return !device.isUp()
        && device.selfAndDescendants().anyMatch(part -> part.state() == Device.State.DETACHED);
  }

  /** Merges two views of a path that volumes share. The path is down if either view says so. */
  private static Device preferDown(Device first, Device second) {
    return isDown(first) ? first : second;
  }

  private static boolean isDown(Device path) {
    return path.link() == Link.DOWN;
  }
}

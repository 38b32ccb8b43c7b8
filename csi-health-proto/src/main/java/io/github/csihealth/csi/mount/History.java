package io.github.csihealth.csi.mount;

import com.google.common.cache.CacheBuilder;
import io.github.csihealth.csi.mount.internal.device.Activity;
import io.github.csihealth.csi.mount.internal.device.Stall;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.nio.file.FileStore;
import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * The results of earlier checks of a volume's directory or device. They are needed because the same
 * error is a fault in a call that worked before, and a missing permission in one that never did.
 */
final class History {

  /**
   * The histories of all volumes. Each is dropped once all mounts through which it was seen are
   * gone, because device numbers are reused.
   */
  static final class Store {

    private final Map<Mount.Place, History> byPlace =
        CacheBuilder.newBuilder()
            .maximumSize(2L * MountHealth.REMEMBERED_PATHS) // A directory and a device for each.
            .<Mount.Place, History>build()
            .asMap();

    History of(Mount mount, Path path) {
      return at(mount.placeOf(path), mount);
    }

    /**
     * Returns the history of the device under a mount, which all mounts of that file system share.
     */
    History ofDeviceUnder(Mount mount) {
      return at(new Mount.Place(mount.device(), mount.type(), mount.source(), ""), mount);
    }

    private History at(Mount.Place place, Mount mount) {
      History history = byPlace.computeIfAbsent(place, unused -> new History());
      history.mounts.put(mount.id(), mount);
      return history;
    }

    void retain(MountTable table) {
      byPlace.forEach(
          (place, history) -> {
            if (history.mounts.values().removeIf(mount -> !table.stillHas(mount))
                && history.mounts.isEmpty()) {
              byPlace.remove(place);
            }
          });
    }
  }

  /**
   * A cached {@link FileStore}, which is slow to get but reports the errors of statfs. It is bound
   * to one path.
   */
  record SlowStatfs(Path path, FileStore store) {}

  private final Map<String, Mount> mounts = new ConcurrentHashMap<>(2);

  volatile boolean hasAllowedStat;
  volatile boolean hasAllowedStatfs;
  volatile boolean hadLinks;
  volatile boolean wasMountedWritable;

  /** The current owner and mode of the directory. */
  volatile Map<String, Object> permissions = Map.of();

  /** The {@link #permissions} when the directory was last opened successfully. */
  volatile @Nullable Map<String, Object> openedWith;

  /** The {@link #permissions} when the write probe last succeeded. */
  volatile @Nullable Map<String, Object> writtenWith;

  volatile @Nullable SlowStatfs statfs;

  /** What sysfs last showed of a device. */
  volatile Finding lastLook = Finding.NOTHING;

  volatile @Nullable Activity activity;
  volatile @Nullable Stall stall;

  /** Whether the last direct read found a problem that sysfs did not show. */
  volatile boolean hasFailedRead;

  /** The ticker value of the device's last check. */
  volatile long lastCheck;

  /** Whether the device is being sampled between checks. */
  final AtomicBoolean isFollowed = new AtomicBoolean();

  private History() {}
}

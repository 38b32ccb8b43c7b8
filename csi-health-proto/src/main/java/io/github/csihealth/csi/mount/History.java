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
 * What a volume's directory or device has done so far. The same error is a fault in a call that
 * worked before, and a missing permission in one that never did.
 */
final class History {

  /**
   * A history lasts as long as a mount that it was seen through, since device numbers are reused.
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

    /** One for all mounts of a file system. */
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

  /** The slow way to call statfs, which reports errors. It is bound to a path. */
  record SlowStatfs(Path path, FileStore store) {}

  private final Map<String, Mount> mounts = new ConcurrentHashMap<>(2);

  volatile boolean hasAllowedStat;
  volatile boolean hasAllowedStatfs;
  volatile boolean hadLinks;
  volatile boolean wasMountedWritable;

  /** The owner and mode of the directory now, and when it last allowed each call. */
  volatile Map<String, Object> permissions = Map.of();

  volatile @Nullable Map<String, Object> openedWith;
  volatile @Nullable Map<String, Object> writtenWith;

  volatile @Nullable SlowStatfs statfs;

  /** What sysfs last showed of a device. */
  volatile Finding lastLook = Finding.NOTHING;

  volatile @Nullable Activity activity;
  volatile @Nullable Stall stall;

  /** Whether the last direct read found more than sysfs showed. */
  volatile boolean hasFailedRead;

  /** When the device was last checked, by the ticker, and whether it is watched between checks. */
  volatile long lastCheck;

  final AtomicBoolean isFollowed = new AtomicBoolean();

  private History() {}
}

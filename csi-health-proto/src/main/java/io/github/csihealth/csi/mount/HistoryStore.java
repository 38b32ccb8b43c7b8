package io.github.csihealth.csi.mount;

import com.google.common.cache.CacheBuilder;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The {@link DirectoryHistory} and {@link DeviceHistory} of all volumes. A history is dropped once
 * all mounts through which it was used are gone, because device numbers are reused. Thread-safe.
 */
final class HistoryStore {

  /** For how many paths the results of earlier checks are kept. */
  static final int REMEMBERED_PATHS = 10_000;

  /** The path in the key of a device, which differs from that of every directory. */
  private static final String NO_PATH = "";

  /**
   * The histories of one key. Only a raw block volume uses both.
   *
   * @param mountsById the mounts through which the histories were used
   */
  private record Histories(
      DirectoryHistory directory, DeviceHistory device, Map<String, Mount> mountsById) {

    Histories() {
      this(
          new DirectoryHistory(),
          new DeviceHistory(),
          new ConcurrentHashMap<>(/* initialCapacity= */ 2));
    }
  }

  private final Map<Mount.Place, Histories> byPlace =
      CacheBuilder.newBuilder()
          .maximumSize(2L * REMEMBERED_PATHS) // Each path has a directory and a device.
          .<Mount.Place, Histories>build()
          .asMap();

  /** Returns the target for a path in a mount, with the histories of what that path shows. */
  CheckTarget getOrCreateTarget(Path path, Mount mount, boolean isDeviceFile) {
    Histories histories = getOrCreate(mount.placeOf(path), mount);
    return new CheckTarget(path, mount, isDeviceFile, histories.directory(), histories.device());
  }

  DirectoryHistory getOrCreateForDirectory(Mount mount, Path path) {
    return getOrCreate(mount.placeOf(path), mount).directory();
  }

  /**
   * Returns the history of the device under a mount, which all mounts of that file system share.
   */
  DeviceHistory getOrCreateForDeviceUnder(Mount mount) {
    var key = new Mount.Place(mount.device(), mount.type(), mount.source(), NO_PATH);
    return getOrCreate(key, mount).device();
  }

  private Histories getOrCreate(Mount.Place key, Mount mount) {
    Histories histories = byPlace.computeIfAbsent(key, unused -> new Histories());
    histories.mountsById().put(mount.id(), mount);
    return histories;
  }

  /** Drops the histories whose last mount is no longer in the table. */
  void dropUnmounted(MountTable table) {
    byPlace.forEach(
        (place, histories) -> {
          Collection<Mount> mounts = histories.mountsById().values();
          boolean hasLostAMount = mounts.removeIf(mount -> !table.stillHas(mount));
          if (hasLostAMount && mounts.isEmpty()) {
            byPlace.remove(place);
          }
        });
  }
}

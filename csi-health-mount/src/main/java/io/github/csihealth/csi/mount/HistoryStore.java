package io.github.csihealth.csi.mount;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import io.github.csihealth.model.VolumeHealthReport;
import java.nio.file.Path;
import java.util.Collection;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * What earlier checks have found: the {@link DirectoryHistory} and {@link DeviceHistory} of each
 * volume, and the last report of each path. Thread-safe.
 *
 * <p>A history is dropped once all mounts through which it was used are gone, because device
 * numbers are reused. A report outlasts the mount at its path.
 */
final class HistoryStore {

  /** For how many paths the results of earlier checks are kept. */
  private static final int REMEMBERED_PATHS = 10_000;

  /** The path in the key for the device under a mount. No directory has this path. */
  private static final String NO_PATH = "";

  /**
   * The histories of one key in {@link #byPlace}. A directory uses only {@code directory}, the
   * device under a mount uses only {@code device}, and a raw block volume uses both.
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

  private final Cache<Path, VolumeHealthReport> lastReports =
      CacheBuilder.newBuilder().maximumSize(REMEMBERED_PATHS).build();

  /**
   * Returns the target for a path in a mount, with the histories of the directory or device at that
   * path.
   */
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
    Histories histories = byPlace.computeIfAbsent(key, _ -> new Histories());
    histories.mountsById().put(mount.id(), mount);
    return histories;
  }

  /** Drops the histories whose last mount is no longer in the table. */
  void dropUnmounted(MountTable table) {
    byPlace.forEach((place, histories) -> {
      Collection<Mount> mounts = histories.mountsById().values();
      boolean hasLostAMount = mounts.removeIf(mount -> !table.stillHas(mount));
      // Emptiness alone is not enough: a new entry is empty too, until getOrCreate on another
      // thread adds its first mount.
      if (hasLostAMount && mounts.isEmpty()) {
        byPlace.remove(place);
      }
    });
  }

  /** Returns the report that was last remembered for a path, unless it was forgotten or evicted. */
  Optional<VolumeHealthReport> lastReport(Path path) {
    return Optional.ofNullable(lastReports.getIfPresent(path));
  }

  void rememberReport(Path path, VolumeHealthReport report) {
    lastReports.put(path, report);
  }

  void forgetReport(Path path) {
    lastReports.invalidate(path);
  }
}

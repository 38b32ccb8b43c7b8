package io.github.csihealth.csi.mount;

import static java.util.concurrent.CompletableFuture.completedFuture;

import io.github.csihealth.csi.mount.Finding.Content;
import io.github.csihealth.csi.mount.Round.DeviceKey;
import io.github.csihealth.csi.mount.Round.DirectoryKey;
import io.github.csihealth.csi.mount.Watchdog.Kind;
import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.table.Mount;
import java.nio.file.Path;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Checks a resolved path from the bottom up, in three steps:
 *
 * <ol>
 *   <li>{@link DeviceCheck} checks the devices under the file system, if it is on a disk.
 *   <li>{@link FilesystemCheck} checks that the file system can be read.
 *   <li>{@link WritabilityCheck} checks that it can be written.
 * </ol>
 *
 * <p>A raw block volume is a device file, which the second step recognizes. Its device is checked
 * then, with {@link DeviceCheck#checkRaw}.
 *
 * <p>Several paths may show the same directory, as when two pods mount one volume. Such paths share
 * the results of the first two steps. Thread-safe.
 */
final class PathCheck {

  private final CheckOptions options;
  private final Watchdog watchdog;
  private final HistoryStore histories;
  private final WritabilityCheck writability;

  PathCheck(CheckOptions options, Watchdog watchdog, HistoryStore histories) {
    this.options = options;
    this.watchdog = watchdog;
    this.histories = histories;
    writability = new WritabilityCheck(options, watchdog);
  }

  /**
   * Starts all checks of a path.
   *
   * @param isDeviceFile whether the path is already known to be a block device file within the
   *     mount. It is always false for a mount point, so it is false for a raw block volume whose
   *     device file is bind-mounted at the path
   */
  CompletableFuture<Finding> start(
      Path path, Mount mount, boolean isDeviceFile, VolumeAccess access, Round round) {
    CheckTarget target = histories.getOrCreateTarget(path, mount, isDeviceFile);
    return round
        .startOnce(new DirectoryKey(target.place()), () -> checkReadability(target, round))
        .thenCompose(shared ->
            needsOwnCheck(mount, shared)
                ? checkReadability(target, round)
                : completedFuture(shared))
        .thenCompose(found -> writability.check(target, access, found, round));
  }

  /** Calls only stat, on the mount point. It blocks if the mount hangs. */
  Finding statMountPoint(Mount mount) {
    Path point = Path.of(mount.point());
    DirectoryHistory history = histories.getOrCreateForDirectory(mount, point);
    return new StatCheck(point, mount, history).run().withMount(mount);
  }

  /**
   * Returns whether a shared check ran through another mount, and failed before it saw what is at
   * the path. This mount then needs its own check, because this process may have access to one
   * pod's directory but not to another's.
   */
  private static boolean needsOwnCheck(Mount mount, Finding shared) {
    return shared.content() == Content.NOT_SEEN
        && shared.mountReport().isUnknown()
        && !mount.equals(shared.mount());
  }

  /**
   * Runs the first two steps. The first is skipped for a path that is known to be a device file.
   */
  private CompletableFuture<Finding> checkReadability(CheckTarget target, Round round) {
    Mount mount = target.mount();
    CompletableFuture<Finding> result;
    if (mount.isOnDisk() && !target.isDeviceFile()) {
      result =
          checkDeviceUnder(mount, round)
              .thenCompose(ofDevice -> checkMountAbove(ofDevice, target, round));
    } else {
      result = checkMount(target, /* device= */ null, round);
    }
    return result.thenApply(found -> withMountIfAbsent(found, mount));
  }

  /** Checks the device under a mount, once for all mounts of that device in the round. */
  private CompletableFuture<Finding> checkDeviceUnder(Mount mount, Round round) {
    DeviceHistory history = histories.getOrCreateForDeviceUnder(mount);
    return round.startOnce(
        new DeviceKey(mount.device()),
        () -> DeviceCheck.checkUnder(mount, history, round, options, watchdog));
  }

  /**
   * Sets the mount of a finding that has none, because the device was unreadable, or a call threw
   * or timed out. Any other finding keeps the mount that {@link #checkMount} has recorded. That may
   * be another pod's mount, because the watchdog lets concurrent checks share a call.
   */
  private static Finding withMountIfAbsent(Finding found, Mount mount) {
    return found.mount() == null ? found.withMount(mount) : found;
  }

  /**
   * Checks the file system on a device, unless the device's finding shows that it is unreadable.
   */
  private CompletableFuture<Finding> checkMountAbove(
      Finding ofDevice, CheckTarget target, Round round) {
    if (ofDevice.isUnreadable()) {
      return completedFuture(ofDevice);
    }
    return checkMount(target, ofDevice.device(), round)
        .thenApply(found -> {
          // The path may be a bind mount of a device file that is stored on this file system.
          // Then its own device matters, and not the one under the file system.
          boolean isRawBlockVolume = found.device() != null;
          return isRawBlockVolume ? found : found.onTopOf(ofDevice);
        });
  }

  /**
   * Runs the {@link FilesystemCheck} under the watchdog. If the path turns out to be a raw block
   * volume, the check of its device follows.
   *
   * @param device the device under the file system, or null if none is known
   * @return a finding that has a device only if the path is a raw block volume
   */
  private CompletableFuture<Finding> checkMount(
      CheckTarget target, @Nullable Device device, Round round) {
    return watchdog.run(
        target.step(Kind.READ),
        round.table(),
        () -> {
          var check = new FilesystemCheck(target.path(), target.mount(), target.history(), options);
          Finding ofFileSystem = check.run(device, round.readPolicy());
          CompletableFuture<Finding> result =
              ofFileSystem.content() == Content.BLOCK_DEVICE
                  ? DeviceCheck.checkRaw(
                      target.path(), target.rawDeviceHistory(), round, options, watchdog)
                  : completedFuture(ofFileSystem);
          return result.thenApply(found -> found.withMount(target.mount()));
        });
  }
}

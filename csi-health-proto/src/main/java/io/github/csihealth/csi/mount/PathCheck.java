package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static java.util.concurrent.CompletableFuture.completedFuture;

import com.google.common.collect.Sets;
import io.github.csihealth.csi.mount.Finding.Content;
import io.github.csihealth.csi.mount.Watchdog.Kind;
import io.github.csihealth.csi.mount.Watchdog.Step;
import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.device.QueuingDevices;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Checks a resolved path from the bottom up: its devices, then reads, then writes. Paths that show
 * the same directory share the results of the first two steps.
 */
final class PathCheck {

  /**
   * The options of the checks.
   *
   * @param root the directory that contains {@code proc}, {@code sys} and {@code dev}
   */
  record Options(Path root, Time time, Duration timeout, Set<Mode> modes) {

    Options with(Mode mode) {
      return new Options(root, time, timeout, Sets.union(modes, Set.of(mode)).immutableCopy());
    }

    boolean isPrivileged() {
      return !modes.contains(Mode.UNPRIVILEGED);
    }

    /** Whether a check may cause I/O on this device. */
    boolean mayRead(Device device, Round round) throws IOException {
      if (modes.contains(Mode.READ_ALL_DEVICES)) {
        return true;
      }
      return !round.loadedDevices.contains(device.kernelName())
          && !new QueuingDevices(round.table, round.devices).mayQueue(device);
    }
  }

  /** The ways in which checks can differ from the default. */
  enum Mode {
    WRITE_PROBE,
    READ_ALL_DEVICES,
    UNPRIVILEGED
  }

  private record Target(
      Path path, Mount mount, boolean isDeviceFile, History history, Round round) {

    Mount.Place place() {
      return mount.placeOf(path);
    }

    /**
     * Returns the watchdog step for this target. A device file has its own scope, because it can
     * hang while the others in its directory work.
     */
    Step step(Kind kind) {
      return new Step(kind, isDeviceFile ? place() : mount.place(), place(), path);
    }
  }

  private record Probe(Mount.Place place, VolumeAccess access) {}

  final Watchdog watchdog;
  final History.Store histories = new History.Store();
  private final Options options;
  private final DeviceCheck devices;

  PathCheck(Options options) {
    this.options = options;
    watchdog = new Watchdog(options.timeout, options.time);
    devices = new DeviceCheck(options, watchdog);
  }

  CompletableFuture<Finding> start(
      Path path, Mount mount, boolean isDeviceFile, VolumeAccess access, Round round) {
    var target = new Target(path, mount, isDeviceFile, histories.of(mount, path), round);
    return round
        .once(target.place(), () -> read(target))
        .thenCompose(found -> isOfAnotherPath(found, mount) ? read(target) : completedFuture(found))
        .thenCompose(found -> write(target, access, found));
  }

  /** Calls only stat, on the mount point. It blocks if the mount hangs. */
  Finding stat(Mount mount) {
    Path point = Path.of(mount.point());
    return new FilesystemCheck(point, mount, histories.of(mount, point), options)
        .stat()
        .through(mount);
  }

  /**
   * Returns whether a shared finding is unknown and came through another mount, so that this path
   * needs its own check. This process may have access to one pod's directory but not to another's.
   */
  private static boolean isOfAnotherPath(Finding found, Mount own) {
    return found.content() == Content.NOT_SEEN
        && found.ofMount().isUnknown()
        && !own.equals(found.mount());
  }

  private CompletableFuture<Finding> read(Target target) {
    CompletableFuture<Finding> found =
        target.mount.isOnDisk() && !target.isDeviceFile
            ? devices
                .checkUnder(target.mount, histories.ofDeviceUnder(target.mount), target.round)
                .thenCompose(below -> readOn(below, target))
            : readMount(target, null);
    return found.thenApply(each -> each.mount() == null ? each.through(target.mount) : each);
  }

  private CompletableFuture<Finding> readOn(Finding below, Target target) {
    return below.isUnreadable()
        ? completedFuture(below)
        : readMount(target, below.device())
            .thenApply(
                found ->
                    found.device() == null
                        ? found.withDevice(below.device(), below.report())
                        : found);
  }

  private CompletableFuture<Finding> readMount(Target target, @Nullable Device device) {
    return watchdog.run(
        target.step(Kind.READ),
        target.round.table,
        () -> {
          Finding found =
              new FilesystemCheck(target.path, target.mount, target.history, options)
                  .run(device, target.round);
          CompletableFuture<Finding> all =
              found.content() == Content.BLOCK_DEVICE
                  ? devices.checkRaw(target.path, target.history, target.round)
                  : completedFuture(found);
          return all.thenApply(each -> each.through(target.mount));
        });
  }

  private CompletableFuture<Finding> write(Target target, VolumeAccess access, Finding found) {
    if (found.isUnreadable() || !isMeantWritable(target, access)) {
      return completedFuture(found);
    }
    VolumeHealthReport obstacle = obstacleToWrites(target.mount, access, found.content());
    // Lost redundancy does not stop the probe, but any fault of the file system does.
    if (!options.modes.contains(Mode.WRITE_PROBE)
        || found.content() != Content.DIRECTORY
        || target.mount.isObjectStore()
        || !obstacle.isHealthy()
        || !found.ofMount().conditions().isEmpty()) {
      return completedFuture(found.combinedWith(obstacle));
    }
    var probe = new WriteProbe(target.path, target.mount, target.history, access);
    return target
        .round
        .once(
            new Probe(target.place(), access),
            () ->
                watchdog.run(
                    target.step(Kind.WRITE),
                    target.round.table,
                    () -> completedFuture(Finding.of(probe.run()))))
        .thenApply(written -> found.combinedWith(written.report()).stuckIf(written.isStuck()));
  }

  private static boolean isMeantWritable(Target target, VolumeAccess access) {
    Mount mount = target.mount;
    if (!mount.isReadOnly() && !mount.isSuperblockReadOnly()) {
      target.history.wasMountedWritable = true;
    }
    return switch (access) {
      case READ_WRITE -> true;
      case READ_ONLY -> false;
      case AS_MOUNTED ->
          !mount.isReadOnly()
              && (target.history.wasMountedWritable
                  || !target.round.table.isSuperblockReadOnlyOnPurpose(mount));
    };
  }

  private static VolumeHealthReport obstacleToWrites(
      Mount mount, VolumeAccess access, Content content) {
    if (content == Content.READ_ONLY_BLOCK_DEVICE && access == VolumeAccess.READ_WRITE) {
      return MountFault.READ_ONLY.report(
          "the volume is meant to be writable, but its device is read-only");
    }
    if (content != Content.DIRECTORY && content != Content.FULL_DIRECTORY) {
      return HEALTHY;
    }
    if (mount.isReadOnly()) {
      return MountFault.READ_ONLY.report(
          "the volume is meant to be writable, but is mounted read-only");
    }
    if (mount.isSuperblockReadOnly()) {
      return MountFault.READ_ONLY.report(
          "the mount is read-write, but " + mount.type() + " is read-only; see the kernel log");
    }
    return content == Content.FULL_DIRECTORY
        ? MountFault.FULL.report("no space left; delete data or expand the volume")
        : HEALTHY;
  }
}

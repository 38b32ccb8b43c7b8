package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;
import static java.util.concurrent.CompletableFuture.completedFuture;

import io.github.csihealth.csi.mount.Finding.Content;
import io.github.csihealth.csi.mount.Round.WriteProbeKey;
import io.github.csihealth.csi.mount.Watchdog.Kind;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.concurrent.CompletableFuture;

/**
 * Checks that a volume that should be writable is neither read-only nor full. If the {@link
 * WriteProbe} is enabled, it then runs that probe.
 */
final class WritabilityCheck {

  private final CheckOptions options;
  private final Watchdog watchdog;

  WritabilityCheck(CheckOptions options, Watchdog watchdog) {
    this.options = options;
    this.watchdog = watchdog;
  }

  /** Returns the finding of the read checks, with any fault that affects writes added. */
  CompletableFuture<Finding> check(
      CheckTarget target, VolumeAccess access, Finding ofReads, Round round) {
    if (ofReads.isUnreadable()) {
      return completedFuture(ofReads);
    }
    Mount mount = target.mount();
    if (!mount.isReadOnly() && !mount.isSuperblockReadOnly()) {
      target.history().recordMountedWritable(); // For isReadOnlyOnPurpose, in later checks.
    }
    if (!shouldBeWritable(target, access, round.table())) {
      return completedFuture(ofReads);
    }
    VolumeHealthReport obstacle = reportObstacleToWrites(mount, access, ofReads.content());
    if (!obstacle.isHealthy() || !shouldProbe(mount, ofReads)) {
      return completedFuture(ofReads.plusMountReport(obstacle));
    }
    var key = new WriteProbeKey(target.place(), access);
    return round
        .startOnce(key, () -> startProbe(target, access, round))
        .thenApply(ofProbe -> {
          Finding combined = ofReads.plusMountReport(ofProbe.report());
          return ofProbe.isStuck() ? combined.asStuck() : combined;
        });
  }

  private static boolean shouldBeWritable(
      CheckTarget target, VolumeAccess access, MountTable table) {
    return switch (access) {
      case READ_WRITE -> true;
      case READ_ONLY -> false;
      case AS_MOUNTED -> !isReadOnlyOnPurpose(target, table);
    };
  }

  private static boolean isReadOnlyOnPurpose(CheckTarget target, MountTable table) {
    if (target.mount().isReadOnly()) {
      return true;
    }
    // A read-only superblock is intended only if it has been read-only from the start.
    return !target.history().wasMountedWritable()
        && table.isSuperblockReadOnlyOnPurpose(target.mount());
  }

  private boolean shouldProbe(Mount mount, Finding ofReads) {
    if (!options.probesWrites()) {
      return false;
    }
    if (ofReads.content() != Content.DIRECTORY || mount.isObjectStore()) {
      return false;
    }
    // Any fault of the file system stops the probe. The device report is ignored, so a device that
    // has only lost redundancy is still probed.
    return ofReads.mountReport().faults().isEmpty();
  }

  private CompletableFuture<Finding> startProbe(
      CheckTarget target, VolumeAccess access, Round round) {
    var probe = new WriteProbe(target.path(), target.mount(), target.history(), access);
    return watchdog.run(
        target.step(Kind.WRITE), round.table(), () -> completedFuture(Finding.of(probe.run())));
  }

  /** Reports a read-only or full volume. The report is healthy if the volume is neither. */
  private static VolumeHealthReport reportObstacleToWrites(
      Mount mount, VolumeAccess access, Content content) {
    // With AS_MOUNTED, a read-only device is no fault.
    if (content == Content.READ_ONLY_BLOCK_DEVICE && access == VolumeAccess.READ_WRITE) {
      return MountFault.READ_ONLY.report(
          "the volume is meant to be writable, but its device is read-only");
    }
    if (content != Content.DIRECTORY && content != Content.FULL_DIRECTORY) {
      return HEALTHY; // The remaining tests apply only to a directory.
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

package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;

import io.github.csihealth.csi.mount.Finding.Content;
import io.github.csihealth.csi.mount.internal.device.Device;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.KubeletPaths;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** Runs the checks of a mounted file system that write nothing. They block if it hangs. */
record FilesystemCheck(Path path, Mount mount, DirectoryHistory history, CheckOptions options) {

  /**
   * Runs the checks. A failed stat ends them, and statfs is skipped if the volume is already known
   * to be unreadable, because each further call may fail only after a timeout of the file system.
   *
   * @param device the device under the file system, or null if none is known
   */
  Finding run(@Nullable Device device, ReadPolicy readPolicy) {
    if (mount.flags().contains("shutdown")) { // Ext4 shows this option from Linux 6.15 on.
      return Finding.of(Ext4Check.reportShutdown(mount));
    }
    Finding ofStat = new StatCheck(path, mount, history).run();
    Content content = ofStat.content();
    boolean hasStatFailed = content == Content.NOT_SEEN;
    if (hasStatFailed || content == Content.BLOCK_DEVICE) { // The caller checks a block device.
      return ofStat;
    }
    VolumeHealthReport ofSource = checkBindSource(content);
    if (!ofSource.isHealthy()) {
      return ofStat.plusMountReport(ofSource);
    }
    if (content == Content.FILE) {
      return ofStat;
    }
    Finding found =
        ofStat.plusMountReport(openDirectory()).plusMountReport(checkByType(device, readPolicy));
    if (found.isUnreadable()) {
      return found;
    }
    return new SpaceCheck(path, mount, history).addResultTo(found);
  }

  /** Checks in the mount table that a bind mount shows the volume, and that its source exists. */
  private VolumeHealthReport checkBindSource(Content content) {
    if (KubeletPaths.showsStagingDirectory(mount)) {
      return MountFault.MISSING.report(
          "the volume was not staged, so the mount shows the node's disk");
    }
    // An unlinked source proves a deletion only on a local file system. On a network or FUSE file
    // system, the kernel also unlinks a source whose lookup has failed once.
    boolean isSourceDeleted = mount.isSourceUnlinked() && !mount.hasServerOrDaemon();
    if (!isSourceDeleted) {
      return HEALTHY;
    }
    return content == Content.FILE
        ? StatCheck.FILE_REPLACED
        : MountFault.SOURCE_DELETED.report("the source of the bind mount was deleted");
  }

  /** Runs the check that is specific to the type of the file system, if there is one. */
  private VolumeHealthReport checkByType(@Nullable Device device, ReadPolicy readPolicy) {
    // Ext4 without a known device is skipped: the device check has already reported that failure.
    if (mount.usesExt4Driver() && device != null) {
      return Ext4Check.check(path, mount, device, options, readPolicy);
    }
    if (mount.type().equals("overlay") && Ext4Check.probeShutdown(path)) {
      return MountFault.SHUT_DOWN.report("the file system under the overlay has shut down");
    }
    return HEALTHY;
  }

  /**
   * Opens the directory, which bypasses attribute caches, unlike stat. The directory is not listed,
   * because that would update its access time.
   */
  private VolumeHealthReport openDirectory() {
    try (var _ = Files.newDirectoryStream(path)) {
      history.recordOpen();
      return HEALTHY;
    } catch (IOException e) {
      return reportFailedOpen(e);
    }
  }

  private VolumeHealthReport reportFailedOpen(IOException error) {
    if (error instanceof NoSuchFileException && mount.isSourceUnlinked()) {
      return StatCheck.DIRECTORY_DELETED;
    }
    // After a chmod or chown, an earlier success says nothing about the access that is left.
    boolean openWorkedBefore = mount.hasServerOrDaemon() && history.wasOpenedWithSamePermissions();
    if (SystemError.of(error) == SystemError.DENIED && isDenialExpected(openWorkedBefore)) {
      return HEALTHY;
    }
    return SystemError.report("opening the directory", error, openWorkedBefore);
  }

  /** Whether a denied open is neither a fault nor a failed check. */
  private boolean isDenialExpected(boolean openWorkedBefore) {
    if (mount.isNfs()) {
      return true; // The cause may be root squash. A lost export is still found, by statfs.
    }
    if (mount.hasServerOrDaemon()) {
      return !openWorkedBefore;
    }
    return !options.isPrivileged();
  }
}

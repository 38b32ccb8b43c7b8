package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;

import io.github.csihealth.csi.mount.Finding.Content;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Calls statfs on a directory. The call has two purposes:
 *
 * <ul>
 *   <li>It shows whether the volume is <em>full</em>: its usable space is below both 2 MiB and 1%
 *       of its capacity.
 *   <li>It shows whether an NFS or SMB server still responds. The client may serve stat and open
 *       from its cache, but always sends statfs to the server.
 * </ul>
 */
record SpaceCheck(Path path, Mount mount, DirectoryHistory history) {

  /**
   * The usable space below which a volume can count as full, 2 MiB. XFS and btrfs reject writes
   * while they still report a little free space.
   */
  private static final long FULL_BELOW_BYTES = 2 << 20;

  /** Runs the check, and returns the finding of the earlier checks with this result added. */
  Finding addResultTo(Finding earlier) {
    try {
      boolean isFull = checkWhetherFull();
      history.recordStatfs();
      return isFull ? earlier.withContent(Content.FULL_DIRECTORY) : earlier;
    } catch (IOException e) {
      return earlier.plusMountReport(reportFailure(e));
    }
  }

  /**
   * Returns whether the volume is full.
   *
   * @throws IOException if statfs fails
   */
  private boolean checkWhetherFull() throws IOException {
    CapacityReader reader = history.capacityReader();
    if (mount.isObjectStore()) {
      // An object store is never full. It gets a statfs only to see that the call works.
      var _ = reader.readCapacity(path, mount);
      return false;
    }
    if (reader.canConfirmUsableSpace(path, FULL_BELOW_BYTES)) {
      return false; // This is the usual case, and takes a single statfs.
    }
    long capacity = reader.readCapacity(path, mount);
    if (capacity == 0) { // The file system reports no size, so it cannot count as full.
      return false;
    }
    // Without the bound of 1%, a tiny volume such as a tmpfs of 1 MiB would be full while empty.
    long onePercent = capacity / 100;
    long usableSpace = path.toFile().getUsableSpace();
    return usableSpace < Math.min(FULL_BELOW_BYTES, onePercent);
  }

  /** Reports a failed statfs. A file system that does not implement the call is healthy. */
  private VolumeHealthReport reportFailure(IOException error) {
    SystemError kind = SystemError.of(error);
    if (kind == SystemError.UNSUPPORTED) {
      return HEALTHY;
    }
    if (isErrorResponseOfFuseDaemon(kind)) {
      // The daemon has just opened the directory, so the volume is not reported as inaccessible.
      // The error is a fault only if this daemon has answered statfs before.
      MountFault fault = history.hasStatfsWorked() ? MountFault.ERRORS : MountFault.CHECK_FAILED;
      return fault.report("statfs failed: " + SystemError.text(error));
    }
    // Only a server or a daemon can withdraw access that it has granted before.
    boolean serverAllowedStatfsBefore = mount.hasServerOrDaemon() && history.hasStatfsWorked();
    return SystemError.report("statfs", error, serverAllowedStatfsBefore);
  }

  /** Whether the error comes from a FUSE daemon that is still running and serving the mount. */
  private boolean isErrorResponseOfFuseDaemon(SystemError kind) {
    if (!mount.isFuse()) {
      return false;
    }
    boolean isMountLost = kind == SystemError.DISCONNECTED || kind == SystemError.STALE;
    return !isMountLost && kind != SystemError.OF_THIS_PROCESS;
  }
}

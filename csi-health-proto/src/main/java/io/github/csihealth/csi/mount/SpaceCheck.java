package io.github.csihealth.csi.mount;

import static io.github.csihealth.model.VolumeHealthReport.HEALTHY;

import io.github.csihealth.csi.mount.Finding.Content;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;

/**
 * Calls statfs on a directory, and finds out whether its volume is full. While attributes are
 * cached, statfs is also the only call that reaches an NFS or SMB server.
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

  /** Returns whether the volume is full. A volume with free space takes a single statfs. */
  private boolean checkWhetherFull() throws IOException {
    CapacityReader reader = history.capacityReader();
    if (mount.isObjectStore()) {
      // An object store is never full. It gets a statfs only to see that the call works.
      var unused = reader.readAndUpdateMode(path, mount);
      return false;
    }
    File file = path.toFile();
    // Ample free space settles the question, unless the last check could not get a capacity.
    if (!reader.lacksCapacityOf(path) && file.getUsableSpace() >= FULL_BELOW_BYTES) {
      return false;
    }
    long capacity = reader.readAndUpdateMode(path, mount);
    if (capacity == 0) { // The file system reports no size.
      return false;
    }
    long onePercent = capacity / 100;
    // Read the usable space again, because an earlier 0 may have been an error.
    return file.getUsableSpace() < Math.min(FULL_BELOW_BYTES, onePercent);
  }

  private VolumeHealthReport reportFailure(IOException error) {
    SystemError kind = SystemError.of(error);
    if (kind == SystemError.UNSUPPORTED) {
      return HEALTHY;
    }
    boolean isMountLost = kind == SystemError.DISCONNECTED || kind == SystemError.STALE;
    boolean isErrorOfDaemon = mount.isFuse() && !isMountLost && kind != SystemError.OF_THIS_PROCESS;
    if (isErrorOfDaemon) {
      // The volume is not inaccessible, because the FUSE daemon has just opened the directory.
      MountFault fault = history.hasStatfsWorked() ? MountFault.ERRORS : MountFault.CHECK_FAILED;
      return fault.report("statfs failed: " + SystemError.text(error));
    }
    boolean statfsWorkedBefore = mount.hasServerOrDaemon() && history.hasStatfsWorked();
    return SystemError.report("statfs", error, statfsWorkedBefore);
  }
}

package io.github.csihealth.csi.mount;

import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import io.github.csihealth.model.internal.json.EmptyIfMissing;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * An entry in the mount table of a process. Compare two entries with {@link #showsSameAs} to check
 * whether a container still has the same mount as the host.
 *
 * @param point the mount point, as that process sees it
 * @param fileSystem the device number of the file system. No other file system gets that number
 *     while this one is mounted anywhere
 * @param type the file system type, such as {@code ext4} or {@code fuse.juicefs}
 * @param directory the directory of the file system that is mounted, or the share for NFS. It ends
 *     with {@code //deleted} once the directory has been deleted
 * @param isReadOnly whether this mount, or the whole file system, is read-only
 */
public record MountEntry(
    @EmptyIfMissing String point,
    @EmptyIfMissing String fileSystem,
    @EmptyIfMissing String type,
    @EmptyIfMissing String directory,
    @EmptyIfMissing boolean isReadOnly) {

  /**
   * Reads the mount table of a process, without accessing any of its mounts. If several mounts
   * share a mount point, the topmost comes last.
   *
   * @param process the directory of the process, such as {@code /proc/self}
   * @throws IOException if the {@code mountinfo} file in that directory cannot be read
   */
  public static List<MountEntry> readAll(Path process) throws IOException {
    return MountTable.parse(process.resolve("mountinfo")).values().stream()
        .map(MountEntry::of)
        .toList();
  }

  private static MountEntry of(Mount mount) {
    String directory = mount.isNfs() ? mount.share() : mount.root();
    boolean isReadOnly = mount.isReadOnly() || mount.isSuperblockReadOnly();
    return new MountEntry(mount.point(), mount.device(), mount.type(), directory, isReadOnly);
  }

  /**
   * Returns whether both entries mount the same directory of the same file system, regardless of
   * their mount points.
   */
  public boolean showsSameAs(MountEntry other) {
    return fileSystem.equals(other.fileSystem) && directory.equals(other.directory);
  }
}

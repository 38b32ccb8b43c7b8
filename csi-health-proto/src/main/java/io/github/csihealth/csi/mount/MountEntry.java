package io.github.csihealth.csi.mount;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/**
 * A mount of some process. Compare two to see whether a container still has what the host shows.
 *
 * @param point the mount point, as the process names it
 * @param fileSystem the device number, which no other file system gets while this one is mounted
 *     anywhere
 * @param type such as {@code ext4} or {@code fuse.juicefs}
 * @param directory the part of the file system that is mounted. It ends with {@code //deleted} once
 *     it has been deleted
 * @param isReadOnly whether this mount or the whole file system is
 */
public record MountEntry(
    String point, String fileSystem, String type, String directory, boolean isReadOnly) {

  /**
   * Reads a mount table, without accessing any mount. Of those on one point, the top one is last.
   *
   * @param process such as {@code /proc/self}
   */
  public static List<MountEntry> readAll(Path process) throws IOException {
    return MountTable.parse(process.resolve("mountinfo")).values().stream()
        .map(
            mount ->
                new MountEntry(
                    mount.point(),
                    mount.device(),
                    mount.type(),
                    mount.isNfs() ? mount.share() : mount.root(),
                    mount.isReadOnly() || mount.isSuperblockReadOnly()))
        .toList();
  }

  /** Whether both show the same directory, wherever they are mounted. */
  public boolean showsSameAs(MountEntry other) {
    return fileSystem.equals(other.fileSystem) && directory.equals(other.directory);
  }
}

package io.github.csihealth.csi.mount.internal.table;

import com.google.common.base.Splitter;
import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The mounts of this process at one time. Queries never access a mounted file system. */
public final class MountTable {

  /** The parent ID of a mount without a parent: the root, and each top-level mount in a chroot. */
  private static final String NO_PARENT = "";

  /** The file system types that can be mounted {@code rw} and still have a read-only superblock. */
  private static final Set<String> READ_ONLY_TYPES =
      Set.of("squashfs", "erofs", "iso9660", "udf", "cramfs", "romfs", "overlay");

  /** Where a mount is attached. A mount that covers another has that mount as its parent. */
  private record Attachment(String parentId, String point) {}

  private final Map<String, Mount> byId;
  private final Map<Attachment, Mount> byAttachment = new HashMap<>();

  /** The original mount of each file system, such as its staging mount, by device number. */
  private final Map<String, Mount> originalByDevice = new HashMap<>();

  private final Set<String> pointsWithServerOrDaemon = new HashSet<>();

  private MountTable(Map<String, Mount> byId) {
    this.byId = byId;
    for (Mount mount : byId.values()) {
      boolean hasParent = byId.containsKey(mount.parent()) && !mount.parent().equals(mount.id());
      byAttachment.put(
          new Attachment(hasParent ? mount.parent() : NO_PARENT, mount.point()), mount);
      if (mount.hasServerOrDaemon()) {
        pointsWithServerOrDaemon.add(mount.point());
      }
      // A pod's mount is never the original, and its "ro" is only that pod's choice. It can still
      // come first, because a container's table is not in the order in which mounts were made.
      if (!KubeletPaths.isOfAPod(mount)) {
        originalByDevice.putIfAbsent(mount.device(), mount);
      }
    }
  }

  public static MountTable read(Path mountinfo) throws IOException {
    return new MountTable(parse(mountinfo));
  }

  /** Parses a {@code mountinfo} file, and returns its mounts by ID, in the order of the file. */
  public static Map<String, Mount> parse(Path mountinfo) throws IOException {
    // Use the charset of file names, so that mount points can be compared with Path.toString().
    Charset names = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
    String text = new String(Files.readAllBytes(mountinfo), names);
    // The last line with an ID wins. An ID can appear twice if it is reused during the read.
    var mounts = new LinkedHashMap<String, Mount>();
    for (String line : Splitter.on('\n').omitEmptyStrings().split(text)) {
      Mount mount = Mount.parse(line);
      mounts.put(mount.id(), mount);
    }
    return mounts;
  }

  public Stream<Mount> all() {
    return byId.values().stream();
  }

  /** Whether a mount of an earlier table is the same in this one, and nothing has covered it. */
  public boolean isUnchanged(Mount earlier) {
    return earlier.equals(byId.get(earlier.id()))
        && !byAttachment.containsKey(new Attachment(earlier.id(), earlier.point()));
  }

  /** Whether a mount of an earlier table is still there, with whatever options. */
  public boolean stillHas(Mount earlier) {
    Mount mount = byId.get(earlier.id());
    return mount != null
        && mount.point().equals(earlier.point())
        && mount.place().equals(earlier.place());
  }

  /** The mount that a path without links leads to. Mounts that others cover are ignored. */
  public Optional<Mount> containing(Path path) {
    Path parent = path.getParent();
    Optional<Mount> ofParent = parent == null ? Optional.empty() : containing(parent);
    return topmostAt(path, ofParent);
  }

  /**
   * Climbs the mounts that are stacked on a path, and returns the topmost. Returns {@code below} if
   * nothing is mounted there.
   */
  private Optional<Mount> topmostAt(Path path, Optional<Mount> below) {
    Optional<Mount> top = below;
    while (true) {
      String topId = top.map(Mount::id).orElse(NO_PARENT);
      Mount above = byAttachment.get(new Attachment(topId, path.toString()));
      if (above == null) {
        return top;
      }
      top = Optional.of(above);
    }
  }

  /**
   * Whether a file server or FUSE daemon has a mount at or above this path. Covered mounts count
   * too.
   */
  public boolean isBelowServerOrDaemon(Path path) {
    Path parent = path.getParent();
    return pointsWithServerOrDaemon.contains(path.toString())
        || (parent != null && isBelowServerOrDaemon(parent));
  }

  /** The topmost mount whose mount point is exactly this path. */
  public Optional<Mount> at(Path path) {
    return containing(path).filter(mount -> mount.isAt(path));
  }

  /** The directory if it is a mount point, and otherwise the mount points directly in it. */
  public List<Path> mountPointsAtOrIn(Path directory) {
    if (at(directory).isPresent()) {
      return List.of(directory);
    }
    String prefix = directory + "/";
    return byAttachment.keySet().stream()
        .map(Attachment::point)
        .filter(point -> point.startsWith(prefix) && point.indexOf('/', prefix.length()) < 0)
        .map(Path::of)
        .filter(point -> at(point).isPresent())
        .toList();
  }

  /**
   * Whether the superblock of a mount is read-only on purpose. That is so for the {@link
   * #READ_ONLY_TYPES}, or if the original mount is read-only too: mount(8) changes both, whereas
   * the kernel changes only the superblock after an error. A bind mount can say {@code rw} either
   * way.
   */
  public boolean isSuperblockReadOnlyOnPurpose(Mount mount) {
    return mount.flags().contains("ro")
        && (READ_ONLY_TYPES.contains(mount.type())
            || originalByDevice.getOrDefault(mount.device(), mount).isReadOnly());
  }
}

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
import org.jspecify.annotations.Nullable;

/** The mounts of this process at one time. Queries never access a mounted file system. */
public final class MountTable {

  /** The parent of the root mount, and of every top-level mount in a chroot. */
  private static final String OUTSIDE = "";

  /** The file system types that can be mounted {@code rw} and still have a read-only superblock. */
  private static final Set<String> READ_ONLY_TYPES =
      Set.of("squashfs", "erofs", "iso9660", "udf", "cramfs", "romfs", "overlay");

  private record Place(String parent, String point) {}

  private final Map<Place, Mount> byPlace = new HashMap<>();
  private final Map<String, Mount> originalByDevice = new HashMap<>();
  private final Set<String> servedPoints = new HashSet<>();

  private final Map<String, Mount> byId;

  private MountTable(Map<String, Mount> byId) {
    this.byId = byId;
    for (Mount mount : byId.values()) {
      boolean hasParent = byId.containsKey(mount.parent()) && !mount.parent().equals(mount.id());
      byPlace.put(new Place(hasParent ? mount.parent() : OUTSIDE, mount.point()), mount);
      if (mount.isServed()) {
        servedPoints.add(mount.point());
      }
      // In a container, mounts are not listed in the order in which they were made.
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
    // Decoded as Path.toString() decodes file names, so that the two can be compared.
    Charset names = Charset.forName(System.getProperty("sun.jnu.encoding", "UTF-8"));
    String text = new String(Files.readAllBytes(mountinfo), names);
    // If mounts change while the file is read, an ID can be reused and appear twice.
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
  public boolean isUnchanged(@Nullable Mount earlier) {
    return earlier != null
        && earlier.equals(byId.get(earlier.id()))
        && !byPlace.containsKey(new Place(earlier.id(), earlier.point()));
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
    Optional<Mount> top = parent == null ? Optional.empty() : containing(parent);
    Mount above;
    while ((above = byPlace.get(new Place(top.map(Mount::id).orElse(OUTSIDE), path.toString())))
        != null) {
      top = Optional.of(above);
    }
    return top;
  }

  /** Whether a server or daemon has a mount above this path, even one that another covers. */
  public boolean isBelowServedMount(Path path) {
    Path parent = path.getParent();
    return servedPoints.contains(path.toString()) || (parent != null && isBelowServedMount(parent));
  }

  public Optional<Mount> at(Path path) {
    return containing(path).filter(mount -> mount.isAt(path));
  }

  /** The directory if it is a mount point, and otherwise the mount points directly in it. */
  public List<Path> atOrIn(Path directory) {
    if (at(directory).isPresent()) {
      return List.of(directory);
    }
    String prefix = directory + "/";
    return byPlace.keySet().stream()
        .map(Place::point)
        .filter(point -> point.startsWith(prefix) && point.indexOf('/', prefix.length()) < 0)
        .map(Path::of)
        .filter(point -> at(point).isPresent())
        .toList();
  }

  /**
   * Whether the superblock of a mount is read-only on purpose. After an error the kernel changes
   * only the superblock, whereas mount(8) also changes the original mount. A bind mount of it can
   * still say {@code rw}.
   */
  public boolean isSuperblockReadOnlyOnPurpose(Mount mount) {
    return mount.flags().contains("ro")
        && (READ_ONLY_TYPES.contains(mount.type())
            || originalByDevice.getOrDefault(mount.device(), mount).isReadOnly());
  }
}

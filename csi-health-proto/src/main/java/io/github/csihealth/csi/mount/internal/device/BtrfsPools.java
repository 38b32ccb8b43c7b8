package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.list;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.name;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.number;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.text;

import com.google.common.math.IntMath;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/** The btrfs file systems in sysfs. The mount table names only one member of each. */
final class BtrfsPools {

  /** How many devices each profile can lose. */
  private static final Map<String, Integer> PROFILES =
      Map.of(
          "single", 0, "dup", 0, "raid0", 0, "raid1", 1, "raid10", 1, "raid5", 1, "raid1c3", 2,
          "raid6", 2, "raid1c4", 3);

  private final Path root;
  private final MountTable table;

  /**
   * The sysfs directory of each pool, by the device paths and the {@code major:minor} of its
   * members.
   */
  private final Map<String, Path> byMember = new HashMap<>();

  BtrfsPools(Path root, MountTable table) throws IOException {
    this.root = root;
    this.table = table;
    for (Path pool : list(root, "sys/fs/btrfs")) {
      for (Path member : list(pool, "devices")) {
        byMember.put("/dev/" + name(member), pool);
        byMember.put("/dev/mapper/" + text(member, "dm/name"), pool);
        byMember.put(text(member, "dev"), pool);
      }
    }
  }

  /**
   * Returns the pools that may be behind a mount. If its source is a device file that the driver
   * created and this process cannot see, the candidates are all pools that no other mount names.
   */
  List<Path> candidates(Mount mount) throws IOException {
    Path pool = byMember.get(mount.source());
    if (pool == null && mount.source().startsWith("/dev/")) {
      Path file = root.resolve(mount.source().substring(1));
      pool = DeviceFiles.numberIfVisible(file).map(byMember::get).orElse(null);
    }
    if (pool != null) {
      return List.of(pool);
    }
    var unnamed = new TreeSet<>(byMember.values());
    table
        .all()
        .filter(other -> other.type().equals("btrfs") && byMember.containsKey(other.source()))
        .forEach(other -> unnamed.remove(byMember.get(other.source())));
    return List.copyOf(unnamed);
  }

  static Device read(Path pool, List<Device> members) throws IOException {
    Device device = Device.pool(name(pool), members);
    List<Device> down = Device.down(members);
    int absent = 0;
    for (Path member : list(pool, "devinfo")) {
      absent += number(member, "missing");
    }
    int tolerance = Integer.MAX_VALUE;
    for (String use : List.of("data", "metadata", "mixed")) {
      for (Path profile : list(pool, "allocation/" + use)) {
        tolerance = Math.min(tolerance, PROFILES.getOrDefault(name(profile), tolerance));
      }
    }
    // A file system that was mounted degraded works without its absent members.
    int toleranceWithAbsent = IntMath.saturatedAdd(tolerance, absent);
    return down.size() < members.size() && down.size() <= tolerance
        ? device.asArray(down, absent, members.size() + absent, toleranceWithAbsent)
        : device.onAllParts();
  }
}

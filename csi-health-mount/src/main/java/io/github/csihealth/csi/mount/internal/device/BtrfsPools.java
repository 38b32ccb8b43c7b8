package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.list;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.nameOf;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readNumber;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readOptional;
import static java.util.Map.entry;

import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * The btrfs file systems in sysfs. Each is a pool of member devices, of which the mount table names
 * only one.
 */
final class BtrfsPools {

  /** How many devices each profile can lose. */
  private static final Map<String, Integer> TOLERANCE_BY_PROFILE =
      Map.ofEntries(
          entry("single", 0),
          entry("dup", 0),
          entry("raid0", 0),
          entry("raid1", 1),
          entry("raid10", 1),
          entry("raid5", 1),
          entry("raid1c3", 2),
          entry("raid6", 2),
          entry("raid1c4", 3));

  private final Path root;
  private final MountTable table;

  /**
   * The sysfs directory of each pool, by the device paths and the {@code major:minor} of its
   * members.
   */
  private final Map<String, Path> byMember = new HashMap<>();

  /** Reads the members of all pools from sysfs. */
  BtrfsPools(Path root, MountTable table) throws IOException {
    this.root = root;
    this.table = table;
    for (Path pool : list(root, "sys/fs/btrfs")) {
      for (Path member : list(pool, "devices")) {
        byMember.put("/dev/" + nameOf(member), pool);
        byMember.put("/dev/mapper/" + readOptional(member, "dm/name"), pool);
        byMember.put(readOptional(member, "dev"), pool);
      }
    }
  }

  /**
   * Returns the pools that may be behind a mount. If its source is a device file that the driver
   * created and this process cannot see, the candidates are all pools that no other mount names.
   */
  List<Path> findCandidates(Mount mount) throws IOException {
    Path pool = byMember.get(mount.source());
    if (pool == null && mount.source().startsWith("/dev/")) {
      Path file = root.resolve(mount.source().substring("/".length()));
      pool = DeviceFiles.numberIfVisible(file).map(byMember::get).orElse(null);
    }
    return pool != null ? List.of(pool) : poolsThatNoMountNames();
  }

  private List<Path> poolsThatNoMountNames() {
    var pools = new TreeSet<>(byMember.values());
    table
        .all()
        .filter(mount -> mount.type().equals("btrfs") && byMember.containsKey(mount.source()))
        .forEach(mount -> pools.remove(byMember.get(mount.source())));
    return List.copyOf(pools);
  }

  /** Reads the pool with this sysfs directory, and derives its state from its members. */
  static Device readPool(Path pool, List<Device> members) throws IOException {
    Device device = Device.pool(nameOf(pool), members);
    List<Device> down = Device.filterDown(members);
    int absent = countAbsentMembers(pool);
    int tolerance = readTolerance(pool);
    // Absent members do not count against the tolerance, because a file system that was mounted
    // degraded works without them.
    boolean hasAllData = down.size() < members.size() && down.size() <= tolerance;
    if (!hasAllData) {
      return device.withStateFromParts();
    }
    return device.withLostRaidMembers(down, absent, /* size= */ members.size() + absent);
  }

  private static int countAbsentMembers(Path pool) throws IOException {
    int absent = 0;
    for (Path member : list(pool, "devinfo")) {
      absent += readNumber(member, "missing");
    }
    return absent;
  }

  /**
   * Returns how many members the pool can lose, which its least redundant profile decides. There is
   * no limit if sysfs shows no known profile.
   */
  private static int readTolerance(Path pool) throws IOException {
    int tolerance = Integer.MAX_VALUE;
    for (String blockGroupType : List.of("data", "metadata", "mixed")) {
      for (Path file : list(pool, "allocation/" + blockGroupType)) {
        Integer ofProfile = TOLERANCE_BY_PROFILE.get(nameOf(file));
        if (ofProfile != null) {
          tolerance = Math.min(tolerance, ofProfile);
        }
      }
    }
    return tolerance;
  }
}

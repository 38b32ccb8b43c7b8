package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.Sysfs.list;
import static io.github.csihealth.csi.mount.Sysfs.name;
import static io.github.csihealth.csi.mount.Sysfs.text;
import static java.util.Objects.requireNonNull;

import com.google.common.primitives.Ints;
import io.github.csihealth.csi.mount.Device.State;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Follows a device down to its {@link Disks} in sysfs, which needs no privilege and does no I/O. It
 * reads each device once, so use one instance for one round.
 */
final class DeviceStack {

  /** How many devices each btrfs profile can lose. */
  private static final Map<String, Integer> BTRFS_PROFILES =
      Map.of(
          "single", 0, "dup", 0, "raid0", 0, "raid1", 1, "raid10", 1, "raid5", 1, "raid1c3", 2,
          "raid6", 2, "raid1c4", 3);

  private final Path sysfs;
  private final Disks disks = new Disks();
  private final Map<Path, Device> known = new ConcurrentHashMap<>();
  private @Nullable Map<String, Path> btrfsByMember;

  DeviceStack(Path sysfs) {
    this.sysfs = sysfs;
  }

  /** The device with this {@code major:minor}. */
  Device numbered(String number) throws IOException {
    Path devices = sysfs.resolve("dev/block");
    Device device = at(devices.resolve(number));
    if (!device.isUp() && !Files.isDirectory(devices)) {
      throw new NoSuchFileException(devices.toString());
    }
    return device;
  }

  /**
   * Empty if a btrfs was mounted by a name that sysfs does not know.
   *
   * @param tested the members of a btrfs about which more is known than sysfs shows, by name
   */
  Optional<Device> under(Mount mount, Map<String, Device> tested) throws IOException {
    if (!mount.type().equals("btrfs")) {
      Device device = numbered(mount.device());
      // Only the mount table still knows the name of a device that is gone.
      boolean isNameless =
          !device.isUp()
              && device.name().equals(mount.device())
              && mount.source().startsWith("/dev/");
      return Optional.of(
          isNameless ? Device.detached(mount.source().substring("/dev/".length())) : device);
    }
    Path pool = btrfsByMember().get(mount.source());
    return pool == null ? Optional.empty() : Optional.of(btrfs(pool, tested));
  }

  /** A link to a device stays while something holds the device, but dangles once that is gone. */
  private Device at(Path link) throws IOException {
    Path home = Sysfs.target(link);
    Device device = known.get(home);
    if (device == null) {
      device = read(home);
      known.put(home, device);
    }
    return device;
  }

  private List<Device> allAt(List<Path> links) throws IOException {
    var devices = new ArrayList<Device>();
    for (Path link : links) {
      devices.add(at(link));
    }
    return devices;
  }

  private Device read(Path home) throws IOException {
    String node = name(home);
    if (home.resolve("partition").toFile().exists()) {
      return Device.of(node, node, "partition", List.of(at(requireNonNull(home.getParent()))))
          .onAllParts();
    }
    String size = text(home, "size");
    if (size.isEmpty() || size.equals("0")) {
      return Device.detached(node);
    }
    if (node.startsWith("dm-")) {
      return mapper(home);
    }
    return node.startsWith("md") ? array(home) : disks.read(home);
  }

  /** Only root may read the table, so the UUID and the names of the parts tell what it does. */
  private Device mapper(Path home) throws IOException {
    String name = text(home, "dm/name");
    String uuid = text(home, "dm/uuid");
    List<Device> parts = allAt(list(home, "slaves"));
    Device device;
    // Multipath is the only target that has request queues.
    if (uuid.startsWith("mpath-") || home.resolve("mq").toFile().exists()) {
      List<Device> paths =
          parts.stream()
              .map(path -> path.link() == Device.Link.NONE ? path.asLink(path.isUp()) : path)
              .toList();
      device = Device.of(name(home), name, "multipath", paths).onAnyPath();
    } else {
      String type =
          uuid.startsWith("LVM-")
              ? "LVM"
              : uuid.startsWith("CRYPT-") ? "dm-crypt" : "device-mapper";
      device = Device.of(name(home), name, type, parts);
      // A table without devices has the target "error", or "zero", which sparse snapshots sit on.
      boolean isError =
          parts.isEmpty()
              && Files.isDirectory(home.resolve("slaves"))
              && !name.matches(".*(zero|_vorigin).*");
      device = isError ? device.in(State.FAILED, name + " maps to no device") : mapping(device);
    }
    return device.isUp() && text(home, "dm/suspended").equals("1")
        ? device.in(State.SUSPENDED, name + " is suspended")
        : device;
  }

  private static Device mapping(Device device) {
    List<Device> images = named(device, ".*_[rm]image_[0-9]+");
    // LVM's RAID 0 has images too, but no metadata. The other levels cannot be told apart.
    return images.size() < 2 || named(device, ".*_([rm]meta|mimage)_[0-9]+").isEmpty()
        ? device.onAllParts()
        : device.asArray(Device.down(images), 0, images.size(), images.size() - 1);
  }

  private static List<Device> named(Device device, String pattern) {
    return device.parts().stream().filter(part -> part.name().matches(pattern)).toList();
  }

  /** An idle array has not noticed that a member is gone, so each member is asked too. */
  private Device array(Path home) throws IOException {
    var members = new ArrayList<Device>();
    var down = new ArrayList<Device>();
    int unnoticed = 0;
    for (Device member : allAt(list(home, "slaves"))) {
      String role = text(home, "md/dev-" + member.node() + "/state");
      boolean isFaulty = role.contains("faulty");
      members.add(
          isFaulty && member.isUp()
              ? member.in(State.FAILED, member.name() + " is faulty")
              : member);
      if (isFaulty || (role.contains("in_sync") && !member.isUp())) {
        down.add(members.get(members.size() - 1));
        unnoticed += isFaulty ? 0 : 1;
      }
    }
    String level = text(home, "md/level");
    Device array = Device.of(name(home), name(home), "MD " + level, members);
    if (!level.startsWith("raid")) {
      return array.onAllParts();
    }
    int size = number(text(home, "md/raid_disks"));
    int lost = unnoticed + number(text(home, "md/degraded"));
    int tolerance =
        switch (level) {
          case "raid0" -> 0;
          case "raid4", "raid5" -> 1;
          case "raid6" -> 2;
          default -> size - 1; // For RAID 10 it depends on which are lost; a read will tell.
        };
    // A faulty member stays listed after a spare has replaced it.
    List<Device> named = down.subList(0, Math.min(lost, down.size()));
    return array.asArray(named, lost - named.size(), size, tolerance);
  }

  private Device btrfs(Path pool, Map<String, Device> tested) throws IOException {
    List<Device> members =
        allAt(list(pool, "devices")).stream()
            .map(member -> tested.getOrDefault(member.node(), member))
            .toList();
    Device device = Device.of("", name(pool), "btrfs pool", members);
    List<Device> down = Device.down(members);
    int absent = 0;
    for (Path member : list(pool, "devinfo")) {
      absent += number(text(member, "missing"));
    }
    int tolerance = Integer.MAX_VALUE;
    for (String use : List.of("data", "metadata")) {
      for (Path profile : list(pool, "allocation/" + use)) {
        tolerance = Math.min(tolerance, BTRFS_PROFILES.getOrDefault(name(profile), tolerance));
      }
    }
    // A file system that was mounted degraded works with what it has.
    return down.size() < members.size() && down.size() <= tolerance
        ? device.asArray(down, absent, members.size() + absent, tolerance + absent)
        : device.onAllParts();
  }

  /** The mount table has no device number for btrfs, only the name of one member. */
  private synchronized Map<String, Path> btrfsByMember() throws IOException {
    if (btrfsByMember == null) {
      var pools = new HashMap<String, Path>();
      for (Path pool : list(sysfs, "fs/btrfs")) {
        for (Path member : list(pool, "devices")) {
          pools.put("/dev/" + name(member), pool);
          pools.put("/dev/mapper/" + text(member, "dm/name"), pool);
        }
      }
      btrfsByMember = pools;
    }
    return btrfsByMember;
  }

  /** During a reshape, the old value follows the new one. */
  private static int number(String text) {
    return Optional.ofNullable(Ints.tryParse(text.replaceAll(" .*", ""))).orElse(0);
  }
}

package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.common;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.list;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.name;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.number;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.text;
import static java.util.Objects.requireNonNull;
import static java.util.Objects.requireNonNullElse;

import com.google.common.math.LongMath;
import com.google.common.primitives.Longs;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.io.IOException;
import java.math.RoundingMode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Follows a device down to its {@link Disks} in sysfs, which needs no privilege and does no I/O. It
 * reads each device once, so use one instance for one round.
 */
public final class DeviceStack {

  /**
   * Matches the devices that are never stacked on others, so that their {@code slaves} need not be
   * listed.
   */
  private static final Pattern NEVER_STACKED = Pattern.compile("sd|vd|xvd|nvme|loop|rbd");

  private static final Pattern LVM_IMAGE = Pattern.compile(".*_[rm]image_[0-9]+");

  /**
   * Matches the sub-volumes that show that an LVM volume is redundant. RAID 0 has images too, but
   * no metadata.
   */
  private static final Pattern LVM_REDUNDANCY = Pattern.compile(".*_([rm]meta|mimage)_[0-9]+");

  private final Path root;
  private final MountTable table;
  private final Disks disks = new Disks();
  private final Drbd drbd;
  private final Map<Path, Device> known = new ConcurrentHashMap<>();

  @GuardedBy("this")
  private @Nullable Map<String, Path> linksByNumber;

  @GuardedBy("this")
  private @Nullable BtrfsPools btrfs;

  /** Creates a stack that reads {@code sys} and {@code dev} under the given root. */
  public DeviceStack(Path root, MountTable table) {
    this.root = root;
    this.table = table;
    this.drbd = new Drbd(root);
  }

  /** The device with this {@code major:minor}. */
  public Device numbered(String number) throws IOException {
    Path link = root.resolve("sys/dev/block/" + number);
    Device device = at(link);
    if (device.home().isPresent()) {
      return device;
    }
    if (Files.isSymbolicLink(link) && !Files.exists(link)) {
      throw new IOException("the directory of " + device.name() + " is hidden");
    }
    return at(linkTo(number));
  }

  /**
   * Returns the sysfs link to the device with this {@code major:minor}. It falls back to {@code
   * class/block}, because some container runtimes hide {@code dev/block}.
   */
  public Path linkTo(String number) throws IOException {
    Path link = root.resolve("sys/dev/block/" + number);
    if (link.toFile().exists() || !list(root, "sys/dev/block").isEmpty()) {
      return link;
    }
    return linksByNumber().getOrDefault(number, link);
  }

  private synchronized Map<String, Path> linksByNumber() throws IOException {
    if (linksByNumber == null) {
      var links = new HashMap<String, Path>();
      for (Path link : list(root, "sys/class/block")) {
        links.put(text(link, "dev"), link);
      }
      links.remove("");
      if (links.isEmpty()) {
        throw new IOException("dev/block and class/block are empty or hidden");
      }
      linksByNumber = links;
    }
    return linksByNumber;
  }

  /**
   * Returns the device under a mount, or empty if it could be any of several btrfs file systems,
   * all of which work.
   *
   * @param tested the btrfs members that were read, by name. Their state overrides what sysfs shows
   */
  public Optional<Device> under(Mount mount, Map<String, Device> tested) throws IOException {
    if (mount.type().equals("btrfs")) {
      return pool(mount, tested);
    }
    Device device = numbered(mount.device());
    // Only the mount table still knows the name of a device that is gone.
    boolean isNameless =
        !device.isUp()
            && device.name().equals(mount.device())
            && mount.source().startsWith("/dev/");
    return Optional.of(
        isNameless ? Device.detached(mount.source().substring("/dev/".length())) : device);
  }

  private Optional<Device> pool(Mount mount, Map<String, Device> tested) throws IOException {
    var pools = new ArrayList<Device>();
    for (Path pool : btrfs().candidates(mount)) {
      List<Device> members =
          allAt(list(pool, "devices")).stream()
              .map(member -> tested.getOrDefault(member.node(), member))
              .toList();
      pools.add(BtrfsPools.read(pool, members));
    }
    if (pools.size() == 1) {
      return Optional.of(pools.get(0));
    }
    if (!pools.isEmpty() && pools.stream().allMatch(pool -> pool.report().isHealthy())) {
      return Optional.empty();
    }
    throw new IOException("cannot tell which btrfs is on " + mount.source());
  }

  private synchronized BtrfsPools btrfs() throws IOException {
    if (btrfs == null) {
      btrfs = new BtrfsPools(root, table);
    }
    return btrfs;
  }

  /**
   * Returns the device that a sysfs link points to. The link stays while something holds the
   * device, but dangles once the device is gone.
   */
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
    if (!node.startsWith("dm-") && home.resolve("partition").toFile().exists()) {
      Device disk = at(requireNonNull(home.getParent()));
      return Device.of(home, Device.PARTITION, List.of(disk)).onAllParts();
    }
    String size = common(home, "size");
    if (size.equals("0") && node.startsWith("dm-")) { // A table being loaded may refer to it.
      return Device.of(home, "device-mapper", List.of())
          .withState(State.SUSPENDED, node + " has no active table");
    }
    if (size.isEmpty() || size.equals("0")) {
      return Device.detached(node);
    }
    if (node.startsWith("dm-")) {
      return mapper(home);
    }
    if (node.startsWith("md")) {
      return array(home);
    }
    if (NEVER_STACKED.matcher(node).lookingAt()) {
      return disks.read(home);
    }
    List<Device> parts = allAt(list(home, "slaves"));
    if (node.startsWith("drbd")) {
      return drbd.read(home, parts);
    }
    if (parts.isEmpty()) {
      return disks.read(home);
    }
    String type = node.replaceFirst("[0-9]+$", ""); // Such as bcache.
    return Device.of(home, type, parts).onAllParts();
  }

  /**
   * Reads a device-mapper device. Only root may read its table, so its function is inferred from
   * its UUID and the names of its parts.
   */
  private Device mapper(Path home) throws IOException {
    String name = common(home, "dm/name");
    String uuid = common(home, "dm/uuid");
    List<Device> parts = allAt(list(home, "slaves"));
    // Multipath is the only target that has request queues.
    boolean isMultipath =
        uuid.startsWith("mpath-")
            || (!uuid.startsWith("LVM-") && home.resolve("mq").toFile().exists());
    Device device =
        isMultipath ? multipath(home, name, parts) : mapping(home, name, mapperType(uuid), parts);
    if (device.isUp() && common(home, "dm/suspended").equals("1")) {
      return device.withState(State.SUSPENDED, name + " is suspended");
    }
    return device;
  }

  private static String mapperType(String uuid) {
    if (uuid.startsWith("LVM-")) {
      return "LVM";
    }
    return uuid.startsWith("CRYPT-") ? "dm-crypt" : "device-mapper";
  }

  private static Device multipath(Path home, String name, List<Device> parts) {
    List<Device> paths =
        parts.stream()
            .map(path -> path.link() == Device.Link.NONE ? path.asLink(!path.isDown()) : path)
            .toList();
    return Device.of(home, name, Device.MULTIPATH, paths).onAnyPath();
  }

  /** Reads a device-mapper device other than multipath. */
  private static Device mapping(Path home, String name, String type, List<Device> parts)
      throws IOException {
    Device device = Device.of(home, name, type, parts);
    // A table without devices has the target "error", or "zero", which sparse snapshots sit on.
    if (parts.isEmpty()
        && Files.isDirectory(home.resolve("slaves"))
        && !name.matches(".*(zero|_vorigin).*")) {
      return device.withState(State.FAILED, name + " maps to no device");
    }
    return isDegradedLvmRaid(device) ? lvmRaid(home, device) : device.onAllParts();
  }

  private static boolean isDegradedLvmRaid(Device device) {
    List<Device> images = named(device, LVM_IMAGE);
    return images.size() >= 2
        && !Device.down(images).isEmpty()
        && !named(device, LVM_REDUNDANCY).isEmpty();
  }

  /**
   * Derives the state of a degraded LVM RAID. Sysfs does not show its level, so the number of
   * images that it needs is inferred from its size.
   */
  private static Device lvmRaid(Path home, Device device) throws IOException {
    List<Device> images = named(device, LVM_IMAGE);
    long imageSize = 1;
    for (Device image : images) {
      imageSize = Math.max(imageSize, sectors(home.resolve("slaves/" + image.node())));
    }
    long needed = Math.max(1, LongMath.divide(sectors(home), imageSize, RoundingMode.HALF_UP));
    int tolerance = (int) Math.max(0, images.size() - needed);
    return device.asArray(Device.down(images), 0, images.size(), tolerance);
  }

  private static long sectors(Path home) throws IOException {
    return requireNonNullElse(Longs.tryParse(text(home, "size")), 0L);
  }

  private static List<Device> named(Device device, Pattern pattern) {
    return device.parts().stream().filter(part -> pattern.matcher(part.name()).matches()).toList();
  }

  /**
   * Reads an MD array. The state of each member is checked too, because an idle array does not
   * notice that a member is gone.
   */
  private Device array(Path home) throws IOException {
    var members = new ArrayList<Device>();
    var down = new ArrayList<Device>();
    int unnoticed = 0;
    for (Device member : allAt(list(home, "slaves"))) {
      String role = text(home, "md/dev-" + member.node() + "/state");
      boolean isFaulty = role.contains("faulty");
      members.add(
          isFaulty && !member.isDown()
              ? member.withState(State.FAILED, member.name() + " is faulty")
              : member);
      if (isFaulty || (role.contains("in_sync") && member.isDown())) {
        down.add(members.get(members.size() - 1));
        unnoticed += isFaulty ? 0 : 1;
      }
    }
    String level = text(home, "md/level");
    Device array = Device.of(home, "MD " + level, members);
    if (!level.startsWith("raid")) {
      return array.onAllParts();
    }
    int size = number(home, "md/raid_disks");
    int lost = unnoticed + number(home, "md/degraded");
    int tolerance =
        switch (level) {
          case "raid0" -> 0;
          case "raid4", "raid5" -> 1;
          case "raid6" -> 2;
          // RAID 10 may tolerate fewer, depending on which members are lost. A read detects that.
          default -> size - 1;
        };
    // A faulty member stays listed after a spare has replaced it.
    List<Device> named = down.subList(0, Math.min(lost, down.size()));
    Device judged = array.asArray(named, lost - named.size(), size, tolerance);
    if (judged.loss() != null
        && named.isEmpty()
        && text(home, "md/sync_action").equals("recover")) {
      return array.withLoss(
          MountFault.RAID_DEGRADED,
          "%s is rebuilding, with %s of %s RAID members in sync"
              .formatted(array.name(), size - lost, size));
    }
    return judged;
  }
}

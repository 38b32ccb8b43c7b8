package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.list;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.nameOf;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readExpected;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readOptional;
import static java.util.Objects.requireNonNull;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.github.csihealth.csi.mount.internal.device.Device.Kind;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import io.github.csihealth.csi.mount.internal.table.Mount;
import io.github.csihealth.csi.mount.internal.table.MountTable;
import java.io.IOException;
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
 * Follows a block device down to its disks in sysfs, which needs no privilege and does no I/O on
 * the devices. An instance caches each device that it reads, so create a new instance to see
 * changes. Concurrent checks may share an instance.
 */
public final class DeviceStack {

  /**
   * Matches the devices that are never stacked on others, so that their {@code slaves} need not be
   * listed.
   */
  private static final Pattern NEVER_STACKED = Pattern.compile("sd|vd|xvd|nvme|loop|rbd");

  private final Path root;
  private final MountTable table;
  private final NvmeNamespaces nvme = new NvmeNamespaces();
  private final Drbd drbd;
  private final Map<Path, Device> devicesBySysfsDir = new ConcurrentHashMap<>();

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

  /** Reads the device with this {@code major:minor}. It is detached if sysfs does not have it. */
  public Device readByNumber(String number) throws IOException {
    Path link = devBlockLink(number);
    Device device = readCached(link);
    if (device.sysfsDir().isPresent()) {
      return device;
    }
    // The device looks detached, but a container runtime may only have hidden a part of sysfs.
    boolean isDangling = Files.isSymbolicLink(link) && !Files.exists(link);
    if (isDangling) {
      throw new IOException("the directory of " + device.name() + " is hidden");
    }
    return readCached(findLink(number));
  }

  /**
   * Returns the sysfs link to the device with this {@code major:minor}. It falls back to {@code
   * class/block}, because some container runtimes hide {@code dev/block}.
   */
  public Path findLink(String number) throws IOException {
    Path link = devBlockLink(number);
    boolean isDevBlockVisible = link.toFile().exists() || !list(root, "sys/dev/block").isEmpty();
    return isDevBlockVisible ? link : linksByNumber().getOrDefault(number, link);
  }

  private Path devBlockLink(String number) {
    return root.resolve("sys/dev/block/" + number);
  }

  /** Returns the links in {@code class/block}, which the first call reads. */
  private synchronized Map<String, Path> linksByNumber() throws IOException {
    if (linksByNumber == null) {
      var links = new HashMap<String, Path>();
      for (Path link : list(root, "sys/class/block")) {
        String number = readOptional(link, "dev");
        if (!number.isEmpty()) {
          links.put(number, link);
        }
      }
      if (links.isEmpty()) {
        throw new IOException("dev/block and class/block are empty or hidden");
      }
      linksByNumber = links;
    }
    return linksByNumber;
  }

  /**
   * Reads the device under a mount. Returns empty if it could be any of several btrfs file systems,
   * all of which work.
   */
  public Optional<Device> readUnder(Mount mount) throws IOException {
    return readUnder(mount, /* probedMembers= */ Map.of());
  }

  /**
   * Reads the device under a mount, like {@link #readUnder(Mount)}.
   *
   * @param probedMembers the btrfs members after a direct read, by kernel name. Their state
   *     overrides what sysfs shows
   */
  public Optional<Device> readUnder(Mount mount, Map<String, Device> probedMembers)
      throws IOException {
    if (mount.type().equals("btrfs")) {
      return readBtrfsPool(mount, probedMembers);
    }
    Device device = readByNumber(mount.device());
    // A device that is gone has its number as its name. Only the mount table has the real name.
    boolean hasLostItsName = !device.isUp() && device.name().equals(mount.device());
    if (hasLostItsName && mount.source().startsWith("/dev/")) {
      return Optional.of(Device.detached(mount.source().substring("/dev/".length())));
    }
    return Optional.of(device);
  }

  private Optional<Device> readBtrfsPool(Mount mount, Map<String, Device> probedMembers)
      throws IOException {
    var pools = new ArrayList<Device>();
    for (Path pool : btrfs().findCandidates(mount)) {
      List<Device> members =
          readAllCached(list(pool, "devices")).stream()
              .map(member -> probedMembers.getOrDefault(member.kernelName(), member))
              .toList();
      pools.add(BtrfsPools.readPool(pool, members));
    }
    if (pools.size() == 1) {
      return Optional.of(pools.get(0));
    }
    if (!pools.isEmpty() && pools.stream().allMatch(pool -> pool.report().isHealthy())) {
      return Optional.empty();
    }
    throw new IOException("cannot tell which btrfs is on " + mount.source());
  }

  /** Returns the btrfs file systems in sysfs, which the first call reads. */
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
  private Device readCached(Path link) throws IOException {
    Path sysfsDir = Sysfs.resolveLink(link);
    Device device = devicesBySysfsDir.get(sysfsDir);
    if (device == null) {
      device = read(sysfsDir);
      devicesBySysfsDir.put(sysfsDir, device);
    }
    return device;
  }

  private List<Device> readAllCached(List<Path> links) throws IOException {
    var devices = new ArrayList<Device>();
    for (Path link : links) {
      devices.add(readCached(link));
    }
    return devices;
  }

  private List<Device> readParts(Path sysfsDir) throws IOException {
    return readAllCached(list(sysfsDir, "slaves"));
  }

  /** Reads a device and all devices below it. Its kernel name shows which kind of device it is. */
  private Device read(Path sysfsDir) throws IOException {
    String kernelName = nameOf(sysfsDir);
    boolean isDeviceMapper = kernelName.startsWith("dm-");
    if (!isDeviceMapper && sysfsDir.resolve("partition").toFile().exists()) {
      Device disk = readCached(requireNonNull(sysfsDir.getParent()));
      return Device.of(Kind.PARTITION, sysfsDir, kernelName, "partition", List.of(disk))
          .withStateFromParts();
    }
    String size = readExpected(sysfsDir, "size");
    if (isDeviceMapper && size.equals("0")) {
      // The device is not detached: a table that is being loaded may already refer to it.
      return Device.of(sysfsDir, "device-mapper", List.of())
          .withState(State.SUSPENDED, kernelName + " has no active table");
    }
    if (size.isEmpty() || size.equals("0")) {
      return Device.detached(kernelName);
    }
    if (isDeviceMapper) {
      return DeviceMapper.read(sysfsDir, this::readParts);
    }
    if (kernelName.startsWith("md")) {
      return MdArrays.read(sysfsDir, readParts(sysfsDir));
    }
    if (NEVER_STACKED.matcher(kernelName).lookingAt()) {
      return readDisk(sysfsDir);
    }
    List<Device> parts = readParts(sysfsDir);
    if (kernelName.startsWith("drbd")) {
      return drbd.read(sysfsDir, parts);
    }
    if (parts.isEmpty()) {
      return readDisk(sysfsDir);
    }
    // The label is the name without its number. For example, bcache0 has the label bcache.
    String label = kernelName.replaceFirst("[0-9]+$", "");
    return Device.of(sysfsDir, label, parts).withStateFromParts();
  }

  /**
   * Reads a disk. If its state cannot be read, the disk is marked unknown, so that the error hides
   * no fault of another disk.
   */
  private Device readDisk(Path sysfsDir) {
    try {
      Optional<Device> namespace = nvme.readIfNamespace(sysfsDir);
      return namespace.isPresent() ? namespace.get() : ScsiDisks.read(sysfsDir);
    } catch (IOException e) {
      String problem =
          "cannot read the state of %s in /sys: %s"
              .formatted(nameOf(sysfsDir), SystemError.text(e));
      return Device.of(sysfsDir, "disk", List.of()).withUnknownState(problem);
    }
  }
}

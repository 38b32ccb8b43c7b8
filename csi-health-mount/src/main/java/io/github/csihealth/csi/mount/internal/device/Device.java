package io.github.csihealth.csi.mount.internal.device;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.StorageLayer;
import io.github.csihealth.model.VolumeHealthReport;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A node in the tree of storage under a volume, with the rules by which its state follows from its
 * parts.
 *
 * @param kernelName the name that identifies the node to the kernel; see each {@link Kind}
 * @param sysfsDir the directory of the node's block device in sysfs; empty if it has no block
 *     device, or that device is gone
 * @param name what users call the node
 * @param label the type that users see, such as {@code LVM} or {@code iSCSI}; only for display
 * @param parts the devices directly below it: its members, its paths, or the disk of a partition
 */
public record Device(
    Kind kind,
    String kernelName,
    Optional<Path> sysfsDir,
    String name,
    String label,
    Status status,
    Link link,
    List<Device> parts) {

  /** The kinds of nodes. */
  public enum Kind {
    /**
     * A block device of none of the other kinds. Its kernel name is like {@code dm-3}, or is its
     * {@code major:minor} if the device is gone and its name is unknown.
     */
    BLOCK_DEVICE,
    /** A block device that is a partition of a disk. */
    PARTITION,
    /** A multipath block device of device-mapper. */
    MULTIPATH,
    /**
     * A controller through which an NVMe namespace is reached. It has the kernel name of the block
     * device that counts the requests through it, such as {@code nvme0c1n1}.
     */
    NVME_CONTROLLER,
    /** All block devices of a btrfs file system. Its kernel name is the file system's UUID. */
    BTRFS_POOL,
    /** The server of a network file system. Its kernel name is the share. */
    FILE_SERVER
  }

  /**
   * The health of one node. It is always replaced as a whole, so a device that gets a new state no
   * longer has its earlier loss.
   *
   * @param problem what an inspection shows as wrong with the device; empty if nothing is
   * @param loss the fault of a device that is up although it has lost a part; otherwise null
   * @param isUnknown whether the state could not be read. Such a device counts as up
   */
  public record Status(State state, String problem, @Nullable MountFault loss, boolean isUnknown) {

    private static final Status HEALTHY = of(State.UP, /* problem= */ "");

    private static Status of(State state, String problem) {
      return new Status(state, problem, /* loss= */ null, /* isUnknown= */ false);
    }

    /** Reports what is wrong with a device although it is up: a loss, or an unknown state. */
    private VolumeHealthReport reportWhileUp() {
      if (isUnknown) {
        return MountFault.CHECK_FAILED.report(problem);
      }
      return loss == null ? VolumeHealthReport.HEALTHY : loss.report(problem);
    }
  }

  /** The state of a device, from best to worst. */
  public enum State {
    UP,
    /** The device queues I/O, as it does for a moment in each resize or snapshot. */
    SUSPENDED,
    /** The device queues I/O until a connection is restored. */
    WAITING,
    FAILED,
    DETACHED
  }

  /** The state of a device's connection to the storage system. */
  public enum Link {
    /** The device is not a storage path, such as a local disk or a logical volume. */
    NONE,
    UP,
    DOWN
  }

  private static final int NAMES_IN_A_MESSAGE = 4;

  /** Returns a healthy node that has a block device in sysfs. */
  static Device of(Kind kind, Path sysfsDir, String name, String label, List<Device> parts) {
    String kernelName = Sysfs.nameOf(sysfsDir);
    return new Device(
        kind, kernelName, Optional.of(sysfsDir), name, label, Status.HEALTHY, Link.NONE, parts);
  }

  /** Returns a healthy {@link Kind#BLOCK_DEVICE} that users know by its kernel name. */
  static Device of(Path sysfsDir, String label, List<Device> parts) {
    return of(Kind.BLOCK_DEVICE, sysfsDir, Sysfs.nameOf(sysfsDir), label, parts);
  }

  static Device pool(String uuid, List<Device> members) {
    return withoutSysfsDir(Kind.BTRFS_POOL, uuid, "btrfs pool", members);
  }

  public static Device server(String share, String label) {
    return withoutSysfsDir(Kind.FILE_SERVER, share, label, List.of());
  }

  static Device detached(String name) {
    return withoutSysfsDir(Kind.BLOCK_DEVICE, name, "disk", List.of())
        .withState(State.DETACHED, "device " + name + " is detached");
  }

  private static Device withoutSysfsDir(Kind kind, String name, String label, List<Device> parts) {
    return new Device(
        kind,
        /* kernelName= */ name,
        Optional.empty(),
        name,
        label,
        Status.HEALTHY,
        Link.NONE,
        parts);
  }

  private Device withStatus(Status newStatus) {
    return new Device(kind, kernelName, sysfsDir, name, label, newStatus, link, parts);
  }

  /** Replaces the whole {@link Status} with this state and problem. */
  public Device withState(State state, String problem) {
    return withStatus(Status.of(state, problem));
  }

  /** Marks a device whose state could not be read. It counts as up, and reports unknown health. */
  Device withUnknownState(String problem) {
    return withStatus(new Status(State.UP, problem, /* loss= */ null, /* isUnknown= */ true));
  }

  /** Marks a device that works although it has lost a part. */
  Device withLoss(MountFault loss, String problem) {
    return withStatus(new Status(state(), problem, loss, /* isUnknown= */ false));
  }

  /** Returns a suspended device with a healthy status. Any other device is unchanged. */
  public Device ifResumed() {
    return state() == State.SUSPENDED ? withStatus(Status.HEALTHY) : this;
  }

  /** Marks this device as a storage path, whose connection is up or down. */
  public Device withLink(boolean isUp) {
    Link newLink = isUp ? Link.UP : Link.DOWN;
    return new Device(kind, kernelName, sysfsDir, name, label, status, newLink, parts);
  }

  /**
   * Derives the state of a device that needs any one of its paths. Without a working path, the
   * device is {@code WAITING} instead of {@code FAILED}, because it may queue I/O.
   */
  Device withStateFromPaths() {
    if (parts.isEmpty()) {
      return withState(State.WAITING, name + " has no paths left");
    }
    List<Device> down = filterDown(parts);
    if (down.isEmpty()) {
      return this;
    }
    String text = describeDown(down.size(), parts.size(), "path", down);
    return down.size() == parts.size()
        ? withState(State.WAITING, text)
        : withLoss(MountFault.PATH_DOWN, text);
  }

  /**
   * Derives the state of a device whose parts each hold some of its data. If only some parts are
   * down, the rest can still be read.
   */
  Device withStateFromParts() {
    if (!parts.isEmpty() && parts.stream().allMatch(part -> part.state() == State.SUSPENDED)) {
      return withState(State.SUSPENDED, parts.get(0).problem());
    }
    List<Device> down = filterDown(parts);
    if (down.isEmpty()) {
      return this;
    }
    String text =
        parts.size() == 1
            ? down.get(0).problem()
            : describeDown(down.size(), parts.size(), "device", down);
    return down.size() == parts.size()
        ? withState(bestStateOf(down), text)
        : withLoss(MountFault.MEMBER_FAILED, text);
  }

  /**
   * Derives the state of a RAID array.
   *
   * @param down the members that are down
   * @param absent how many further members are missing
   * @param size how many members the complete array has
   * @param tolerance how many members the array can lose and still work
   */
  Device withRaidState(List<Device> down, int absent, int size, int tolerance) {
    int lost = down.size() + absent;
    if (lost == 0) {
      return this;
    }
    if (lost <= tolerance) {
      return withLostRaidMembers(down, absent, size);
    }
    return withState(bestStateOf(down), describeDown(lost, size, "RAID member", down));
  }

  /**
   * Marks a RAID array that still works as degraded, if it has lost any member. The parameters are
   * those of {@link #withRaidState}.
   */
  Device withLostRaidMembers(List<Device> down, int absent, int size) {
    int lost = down.size() + absent;
    if (lost == 0) {
      return this;
    }
    return withLoss(MountFault.RAID_DEGRADED, describeDown(lost, size, "RAID member", down));
  }

  public State state() {
    return status.state();
  }

  String problem() {
    return status.problem();
  }

  /** Whether the device is up, but has lost a part with this fault. */
  boolean hasLoss(MountFault fault) {
    return status.loss() == fault;
  }

  public boolean isPool() {
    return kind == Kind.BTRFS_POOL;
  }

  public boolean isUp() {
    return state() == State.UP;
  }

  /**
   * Whether the device has failed, is detached or has lost its connection. A suspended device is
   * not down, because routine maintenance suspends devices.
   */
  public boolean isDown() {
    return state() != State.UP && state() != State.SUSPENDED;
  }

  /** Whether the device's state could not be read. */
  public boolean isUnknown() {
    return status.isUnknown();
  }

  boolean isMultipath() {
    return kind == Kind.MULTIPATH;
  }

  boolean isPartition() {
    return kind == Kind.PARTITION;
  }

  /** Whether this device is at the bottom of the stack. */
  boolean isBottom() {
    return parts.isEmpty();
  }

  /**
   * Returns the block devices that a file system opens: the parts of a btrfs pool, or else only
   * this device.
   */
  public List<Device> openedDevices() {
    return isPool() ? parts : List.of(this);
  }

  /** Whether the device is suspended or disconnected, so that it would queue a new request. */
  boolean isQueuing() {
    return state() == State.SUSPENDED || state() == State.WAITING;
  }

  public Stream<Device> selfAndDescendants() {
    return Stream.concat(Stream.of(this), parts.stream().flatMap(Device::selfAndDescendants));
  }

  /** Reports the state of this device. If it queues I/O, it is unresponsive, like a hung call. */
  public VolumeHealthReport report() {
    return switch (state()) {
      case DETACHED -> MountFault.DEVICE_MISSING.report(problem());
      case FAILED -> MountFault.DEVICE_UNREADABLE.report(problem());
      case SUSPENDED, WAITING -> MountFault.UNRESPONSIVE.report(problem());
      case UP -> reportLosses();
    };
  }

  /**
   * Reports the state of this device after a minute of blocked reads. If it queues I/O, it is hung.
   */
  public VolumeHealthReport reportAfterLongStall() {
    if (isQueuing()) {
      return MountFault.HUNG.report(problem() + "; no I/O for more than a minute");
    }
    return report();
  }

  /**
   * Reports the loss of this device and the losses below it. Parts that are down are skipped,
   * because the device's own state or loss already accounts for them.
   */
  private VolumeHealthReport reportLosses() {
    VolumeHealthReport all = status.reportWhileUp();
    for (Device part : parts) {
      if (part.isDown()) {
        continue;
      }
      VolumeHealthReport below = part.reportLosses();
      if (!below.isHealthy()) {
        all = VolumeHealthReport.combine(List.of(all, below));
      }
    }
    return all;
  }

  /** Converts this tree for display. A problem appears only on the layer where it originates. */
  public StorageLayer toLayer() {
    boolean isInherited = parts.stream().anyMatch(part -> part.problem().equals(problem()));
    return new StorageLayer(
        name, label, isInherited ? "" : problem(), parts.stream().map(Device::toLayer).toList());
  }

  static List<Device> filterDown(List<Device> devices) {
    return devices.stream().filter(Device::isDown).toList();
  }

  /**
   * Formats a message such as "1 of 2 paths is down (sdb)".
   *
   * @param down the lost devices that can be named, which may be fewer than {@code lost}
   */
  public static String describeDown(int lost, int size, String noun, List<Device> down) {
    String subject = size == 1 ? noun : noun + "s";
    String verb = lost == 1 ? "is" : "are";
    String text = "%s of %s %s %s down".formatted(lost, size, subject, verb);
    if (down.isEmpty()) {
      return text;
    }
    String names =
        down.stream().map(Device::name).limit(NAMES_IN_A_MESSAGE).collect(Collectors.joining(", "));
    String more = down.size() > NAMES_IN_A_MESSAGE ? ", ..." : "";
    return text + " (" + names + more + ")";
  }

  /**
   * Returns the best state among parts that are down, because I/O waits as long as one of them may
   * recover. If the list is empty, all lost parts are absent, and the state is {@code FAILED}.
   */
  private static State bestStateOf(List<Device> down) {
    return down.stream().map(Device::state).min(Comparator.naturalOrder()).orElse(State.FAILED);
  }
}

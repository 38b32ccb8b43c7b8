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
 * parts. It is a block device, a btrfs pool, an NVMe controller or a file server.
 *
 * @param kernelName the kernel's name for a block device, such as {@code dm-3}, or its {@code
 *     major:minor} if it is gone and its name is unknown. An NVMe controller has the name of the
 *     block device that counts the requests through that controller, such as {@code nvme0c1n1}. A
 *     file server has its share, and a btrfs pool the empty string
 * @param sysfsDir the directory of that block device in sysfs; empty for a block device that is
 *     gone, for a file server and for a btrfs pool
 * @param name what users call it
 * @param type the kind of device that users see, such as {@code LVM} or {@code iSCSI}. Three values
 *     also decide how the device is checked: {@link #MULTIPATH}, {@link #PARTITION} and {@link
 *     #POOL}
 * @param problem why it is not up, or what it has lost; otherwise empty
 * @param loss the fault of a device that works although it has lost a part, or {@code CHECK_FAILED}
 *     if its state {@linkplain #isUnknown could not be read}; otherwise null
 * @param parts the devices directly below it: its members, its paths, or the disk of a partition
 */
public record Device(
    String kernelName,
    Optional<Path> sysfsDir,
    String name,
    String type,
    State state,
    String problem,
    @Nullable MountFault loss,
    Link link,
    List<Device> parts) {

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

  // The types that are both labels and tags, for isMultipath, isPartition and isPool.
  static final String MULTIPATH = "multipath";
  static final String PARTITION = "partition";
  private static final String POOL = "btrfs pool";

  private static final int NAMES_IN_A_MESSAGE = 4;

  static Device of(Path sysfsDir, String name, String type, List<Device> parts) {
    return newWorkingDevice(Sysfs.nameOf(sysfsDir), Optional.of(sysfsDir), name, type, parts);
  }

  static Device of(Path sysfsDir, String type, List<Device> parts) {
    return of(sysfsDir, Sysfs.nameOf(sysfsDir), type, parts);
  }

  static Device pool(String name, List<Device> members) {
    return newWorkingDevice(/* kernelName= */ "", Optional.empty(), name, POOL, members);
  }

  public static Device server(String share, String type) {
    return newWorkingDevice(share, Optional.empty(), share, type, List.of());
  }

  static Device detached(String name) {
    return newWorkingDevice(name, Optional.empty(), name, "disk", List.of())
        .withState(State.DETACHED, "device " + name + " is detached");
  }

  private static Device newWorkingDevice(
      String kernelName, Optional<Path> sysfsDir, String name, String type, List<Device> parts) {
    return new Device(
        kernelName,
        sysfsDir,
        name,
        type,
        State.UP,
        /* problem= */ "",
        /* loss= */ null,
        Link.NONE,
        parts);
  }

  /** Sets the state and the problem, and clears any loss. */
  public Device withState(State state, String problem) {
    return new Device(
        kernelName, sysfsDir, name, type, state, problem, /* loss= */ null, link, parts);
  }

  /**
   * Returns a suspended device as up, without a problem or loss of its own. Any other device is
   * unchanged.
   */
  public Device ifResumed() {
    return state == State.SUSPENDED ? withState(State.UP, /* problem= */ "") : this;
  }

  /** Marks this device as a storage path, whose connection is up or down. */
  public Device withLink(boolean isUp) {
    return new Device(
        kernelName, sysfsDir, name, type, state, problem, loss, isUp ? Link.UP : Link.DOWN, parts);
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
    if (!parts.isEmpty() && parts.stream().allMatch(part -> part.state == State.SUSPENDED)) {
      return withState(State.SUSPENDED, parts.get(0).problem);
    }
    List<Device> down = filterDown(parts);
    if (down.isEmpty()) {
      return this;
    }
    String text =
        parts.size() == 1
            ? down.get(0).problem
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
    String text = describeDown(lost, size, "RAID member", down);
    return lost <= tolerance
        ? withLoss(MountFault.RAID_DEGRADED, text)
        : withState(bestStateOf(down), text);
  }

  /** Marks a device whose state could not be read. It counts as up, and reports unknown health. */
  Device withUnknownState(String problem) {
    return withLoss(MountFault.CHECK_FAILED, problem);
  }

  /** Marks a device that works although it has lost a part. */
  Device withLoss(MountFault fault, String text) {
    return new Device(kernelName, sysfsDir, name, type, state, text, fault, link, parts);
  }

  /**
   * Sets the problem that the device's {@link StorageLayer} shows, and clears any loss. The state
   * is unchanged.
   */
  public Device withProblem(String text) {
    return withState(state, text);
  }

  public boolean isPool() {
    return type.equals(POOL);
  }

  public boolean isUp() {
    return state == State.UP;
  }

  /**
   * Whether the device has failed, is detached or has lost its connection. A suspended device is
   * not down, because routine maintenance suspends devices.
   */
  public boolean isDown() {
    return state != State.UP && state != State.SUSPENDED;
  }

  /** Whether the device's state could not be read. */
  public boolean isUnknown() {
    return loss == MountFault.CHECK_FAILED;
  }

  boolean isMultipath() {
    return type.equals(MULTIPATH);
  }

  boolean isPartition() {
    return type.equals(PARTITION);
  }

  /** Whether this device is at the bottom of the stack. */
  boolean isBottom() {
    return parts.isEmpty();
  }

  /**
   * Returns the block devices that a file system opens: the parts of a pool, or else this device.
   */
  public List<Device> members() {
    return isPool() ? parts : List.of(this);
  }

  /** Whether the device is suspended or disconnected, so that it would queue a new request. */
  boolean isQueuing() {
    return state == State.SUSPENDED || state == State.WAITING;
  }

  public Stream<Device> selfAndDescendants() {
    return Stream.concat(Stream.of(this), parts.stream().flatMap(Device::selfAndDescendants));
  }

  /** Reports the state of this device. If it queues I/O, it is unresponsive, like a hung call. */
  public VolumeHealthReport report() {
    return switch (state) {
      case DETACHED -> MountFault.DEVICE_MISSING.report(problem);
      case FAILED -> MountFault.DEVICE_UNREADABLE.report(problem);
      case SUSPENDED, WAITING -> MountFault.UNRESPONSIVE.report(problem);
      case UP -> reportLosses();
    };
  }

  /**
   * Reports the state of this device after a minute of blocked reads. If it queues I/O, it is hung.
   */
  public VolumeHealthReport reportAfterLongStall() {
    if (isQueuing()) {
      return MountFault.HUNG.report(problem + "; no I/O for more than a minute");
    }
    return report();
  }

  /**
   * Reports the loss of this device and the losses below it. Parts that are down are skipped,
   * because the device's own state or loss already accounts for them.
   */
  private VolumeHealthReport reportLosses() {
    VolumeHealthReport all = loss == null ? VolumeHealthReport.HEALTHY : loss.report(problem);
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
    boolean isInherited = parts.stream().anyMatch(part -> part.problem.equals(problem));
    return new StorageLayer(
        name, type, isInherited ? "" : problem, parts.stream().map(Device::toLayer).toList());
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

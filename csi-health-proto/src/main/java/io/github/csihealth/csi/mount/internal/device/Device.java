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
 * A block device or a path to one, and the rules by which its state follows from its parts.
 *
 * @param node its name in {@code /dev}; empty for a btrfs pool, which is no device itself
 * @param home its directory in sysfs; empty if it is gone, or no block device
 * @param name what users call it
 * @param problem why it is not up, or what it has lost; otherwise empty
 * @param loss the fault of a device that works although it has lost a part
 */
public record Device(
    String node,
    Optional<Path> home,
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

  /** The state of the connection to the storage system, if this device is one. */
  public enum Link {
    NONE,
    UP,
    DOWN
  }

  static final String MULTIPATH = "multipath";
  static final String PARTITION = "partition";
  private static final String POOL = "btrfs pool";

  private static final int NAMES_IN_A_MESSAGE = 4;

  static Device of(Path home, String name, String type, List<Device> parts) {
    return up(Sysfs.name(home), Optional.of(home), name, type, parts);
  }

  static Device of(Path home, String type, List<Device> parts) {
    return of(home, Sysfs.name(home), type, parts);
  }

  static Device pool(String name, List<Device> members) {
    return up("", Optional.empty(), name, POOL, members);
  }

  public static Device server(String share, String type) {
    return up(share, Optional.empty(), share, type, List.of());
  }

  static Device detached(String name) {
    return up(name, Optional.empty(), name, "disk", List.of())
        .withState(State.DETACHED, "device " + name + " is detached");
  }

  private static Device up(
      String node, Optional<Path> home, String name, String type, List<Device> parts) {
    return new Device(node, home, name, type, State.UP, "", null, Link.NONE, parts);
  }

  /** Sets the state and the problem, and clears any loss. */
  public Device withState(State state, String problem) {
    return new Device(node, home, name, type, state, problem, null, link, parts);
  }

  public Device ifResumed() {
    return state == State.SUSPENDED ? withState(State.UP, "") : this;
  }

  public Device asLink(boolean isUp) {
    return new Device(
        node, home, name, type, state, problem, loss, isUp ? Link.UP : Link.DOWN, parts);
  }

  /**
   * Derives the state of a device that needs any one of its paths. Without a working path, it
   * counts as queuing I/O, because it may do so.
   */
  Device onAnyPath() {
    List<Device> down = down(parts);
    if (down.isEmpty()) {
      return parts.isEmpty() ? withState(State.WAITING, name + " has no paths left") : this;
    }
    String text = count(down.size(), parts.size(), "path", down);
    return down.size() == parts.size()
        ? withState(State.WAITING, text)
        : withLoss(MountFault.PATH_DOWN, text);
  }

  /**
   * Derives the state of a device whose parts each hold some of its data. If only some parts are
   * down, the rest can still be read.
   */
  Device onAllParts() {
    if (!parts.isEmpty() && parts.stream().allMatch(part -> part.state == State.SUSPENDED)) {
      return withState(State.SUSPENDED, parts.get(0).problem);
    }
    List<Device> down = down(parts);
    if (down.isEmpty()) {
      return this;
    }
    String text =
        parts.size() == 1 ? down.get(0).problem : count(down.size(), parts.size(), "device", down);
    return down.size() == parts.size()
        ? withState(best(down), text)
        : withLoss(MountFault.MEMBER_FAILED, text);
  }

  /**
   * Derives the state of a RAID array.
   *
   * @param down the members that are down
   * @param absent how many further members are missing
   * @param tolerance how many members the array can lose and still work
   */
  Device asArray(List<Device> down, int absent, int size, int tolerance) {
    int lost = down.size() + absent;
    if (lost == 0) {
      return this;
    }
    String text = count(lost, size, "RAID member", down);
    return lost <= tolerance
        ? withLoss(MountFault.RAID_DEGRADED, text)
        : withState(best(down), text);
  }

  /** Marks a device that works although it has lost a part. */
  Device withLoss(MountFault fault, String text) {
    return new Device(node, home, name, type, state, text, fault, link, parts);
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

  boolean isBottom() {
    return parts.isEmpty();
  }

  /** The block devices that a file system on this one uses. */
  public List<Device> members() {
    return isPool() ? parts : List.of(this);
  }

  boolean queues() {
    return state == State.SUSPENDED || state == State.WAITING;
  }

  /** This device and all below it. */
  public Stream<Device> all() {
    return Stream.concat(Stream.of(this), parts.stream().flatMap(Device::all));
  }

  /** Reports the state of this device. If it queues I/O, it is unresponsive, like a hung call. */
  public VolumeHealthReport report() {
    return switch (state) {
      case DETACHED -> MountFault.DEVICE_MISSING.report(problem);
      case FAILED -> MountFault.DEVICE_UNREADABLE.report(problem);
      case SUSPENDED, WAITING -> MountFault.UNRESPONSIVE.report(problem);
      case UP -> losses();
    };
  }

  /**
   * Reports the state of this device after a minute of blocked reads. If it queues I/O, it is hung.
   */
  public VolumeHealthReport reportAfterLongStall() {
    if (queues()) {
      return MountFault.HUNG.report(problem + "; no I/O for more than a minute");
    }
    return report();
  }

  private VolumeHealthReport losses() {
    VolumeHealthReport all = loss == null ? VolumeHealthReport.HEALTHY : loss.report(problem);
    for (Device part : parts) {
      VolumeHealthReport below = part.isDown() ? VolumeHealthReport.HEALTHY : part.losses();
      all = below.isHealthy() ? all : VolumeHealthReport.combine(List.of(all, below));
    }
    return all;
  }

  public StorageLayer toLayer() {
    boolean isInherited = parts.stream().anyMatch(part -> part.problem.equals(problem));
    return new StorageLayer(
        name, type, isInherited ? "" : problem, parts.stream().map(Device::toLayer).toList());
  }

  static List<Device> down(List<Device> devices) {
    return devices.stream().filter(Device::isDown).toList();
  }

  /** Formats a message such as "1 of 2 paths is down (sdb)". */
  public static String count(int lost, int size, String noun, List<Device> down) {
    String text =
        "%s of %s %s %s down"
            .formatted(lost, size, size == 1 ? noun : noun + "s", lost == 1 ? "is" : "are");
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
   * recover.
   */
  private static State best(List<Device> down) {
    return down.stream().map(Device::state).min(Comparator.naturalOrder()).orElse(State.FAILED);
  }
}

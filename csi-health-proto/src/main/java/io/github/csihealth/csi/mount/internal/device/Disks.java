package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.common;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.list;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.name;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.text;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import io.github.csihealth.csi.mount.internal.errno.SystemError;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The bottom of a {@link DeviceStack}: SCSI disks with their sessions, and NVMe controllers. */
final class Disks {

  private static final Pattern NAMESPACE = Pattern.compile("(nvme[0-9]+)(n[0-9]+)");
  private static final Pattern CONTROLLER = Pattern.compile("nvme[0-9]+");
  private static final Pattern SESSION = Pattern.compile("(.*/(session[0-9]+))/target.*");

  /**
   * The controllers of each NVMe subsystem. They are cached because a subsystem's directory also
   * lists all of its namespaces.
   */
  private final Map<Path, List<Path>> controllersBySubsystem = new ConcurrentHashMap<>();

  /**
   * Reads a disk. If its state cannot be read, the disk is marked unknown, so that the error hides
   * no fault of another disk.
   */
  Device read(Path home) {
    Matcher namespace = NAMESPACE.matcher(name(home));
    try {
      return namespace.matches() ? nvme(home, namespace) : scsi(home);
    } catch (IOException e) {
      String problem =
          "cannot read the state of %s in /sys: %s".formatted(name(home), SystemError.text(e));
      return Device.of(home, "disk", List.of()).withLoss(MountFault.CHECK_FAILED, problem);
    }
  }

  /**
   * Returns the ALUA state of a disk, or an empty string. Without a device handler, {@code
   * access_state} exists but cannot be read.
   */
  private static String accessState(Path home) throws IOException {
    return text(home, "device/dh_state").equals("detached")
        ? ""
        : text(home, "device/access_state");
  }

  /** An attribute of the disk's iSCSI session; empty for other disks. */
  static String ofSession(Path home, String attribute) throws IOException {
    Matcher iscsi = SESSION.matcher(home.toString());
    return iscsi.matches()
        ? common(Path.of(iscsi.group(1)), "iscsi_session/" + iscsi.group(2) + "/" + attribute)
        : "";
  }

  /**
   * Reads a SCSI disk, or any other that is not NVMe. Other disks count as up, because they have no
   * state, or none that is checked here.
   */
  private static Device scsi(Path home) throws IOException {
    String name = name(home);
    String state =
        name.startsWith("sd") ? common(home, "device/state") : text(home, "device/state");
    boolean isIscsi =
        home.toString().contains("/session") && SESSION.matcher(home.toString()).matches();
    String session = isIscsi ? ofSession(home, "state") : "";
    String access = state.isEmpty() ? "" : accessState(home);
    boolean isUnavailable = access.equals("unavailable") || access.equals("offline");
    boolean isSessionLost = !session.isEmpty() && !session.equals("LOGGED_IN");
    boolean isFibreChannel = home.toString().contains("/rport-");
    String why = isSessionLost ? ": its iSCSI session is lost" : "";
    Device disk = Device.of(home, scsiType(isIscsi, isFibreChannel), List.of());
    if (isIscsi || isFibreChannel) {
      boolean isLost = isSessionLost || state.matches(".*blocked|transport-offline");
      disk = disk.asLink(!isLost && !isUnavailable);
    }
    if (isUnavailable) {
      disk = disk.withState(State.FAILED, "the ALUA state of " + name + " is " + access);
    }
    if (state.equals("offline") || state.equals("transport-offline") || state.equals("dead")) {
      return disk.withState(State.FAILED, "device " + name + " is offline" + why);
    }
    if (state.equals("cancel") || state.equals("deleted")) {
      return Device.detached(name);
    }
    if (state.equals("blocked") || state.equals("created-blocked") || isSessionLost) {
      return disk.withState(State.WAITING, "device " + name + " is blocked" + why);
    }
    return disk;
  }

  private static String scsiType(boolean isIscsi, boolean isFibreChannel) {
    if (isIscsi) {
      return "iSCSI";
    }
    return isFibreChannel ? "Fibre Channel" : "disk";
  }

  /**
   * Reads an NVMe namespace. With native multipath, its parent is a subsystem; otherwise it is the
   * only controller.
   */
  private Device nvme(Path home, Matcher namespace) throws IOException {
    Path parent = Sysfs.target(home.resolve("device"));
    if (CONTROLLER.matcher(name(parent)).matches()) {
      return Device.of(home, "NVMe", List.of(controller(parent, home))).onAllParts();
    }
    List<Path> controllers = controllersBySubsystem.get(parent);
    if (controllers == null) {
      controllers =
          list(parent, "").stream()
              .filter(each -> CONTROLLER.matcher(name(each)).matches())
              .toList();
      controllersBySubsystem.put(parent, controllers);
    }
    var paths = new ArrayList<Device>();
    boolean hasActivePath = false;
    for (Path each : controllers) {
      Path path = pathThrough(each, namespace).orElse(null);
      if (path != null) {
        String access = text(path, "ana_state");
        Device controller = controller(each, path);
        paths.add(
            access.equals("persistent-loss")
                ? controller.withState(State.FAILED, name(each) + " has lost the namespace")
                : controller);
        // A standby path is no fault, as long as another one is active.
        hasActivePath |= controller.isUp() && (access.isEmpty() || access.endsWith("optimized"));
      }
    }
    Device device = Device.of(home, "NVMe", paths);
    device = paths.size() == 1 ? device.onAllParts() : device.onAnyPath();
    return device.isUp() && !hasActivePath
        ? device.withState(State.WAITING, name(home) + " has only standby paths left")
        : device;
  }

  /**
   * Finds the path from a controller to a namespace, such as {@code nvme0c1n1} for {@code nvme1}
   * and {@code nvme0n1}. Old kernels put the controller ID after the {@code c}, instead of the
   * number in the controller's name. That ID can change on a reconnect, so any number is accepted.
   */
  private static Optional<Path> pathThrough(Path controller, Matcher namespace) throws IOException {
    String number = name(controller).substring("nvme".length());
    Path usual = controller.resolve(namespace.group(1) + "c" + number + namespace.group(2));
    if (usual.toFile().exists()) {
      return Optional.of(usual);
    }
    Pattern anyNumber = Pattern.compile(namespace.group(1) + "c[0-9]+" + namespace.group(2));
    return list(controller, "").stream()
        .filter(entry -> anyNumber.matcher(name(entry)).matches())
        .findFirst();
  }

  /**
   * Reads an NVMe controller as one path to a namespace.
   *
   * @param home the controller's directory in sysfs
   * @param path the block device that counts the namespace's requests through the controller
   */
  private static Device controller(Path home, Path path) throws IOException {
    String state = common(home, "state");
    String transport = common(home, "transport");
    Device controller = Device.of(path, name(home), "NVMe controller, " + transport, List.of());
    if (!transport.equals("pcie")) {
      controller = controller.asLink(state.equals("live"));
    }
    String problem = "controller " + name(home) + " is " + (state.isEmpty() ? "gone" : state);
    return switch (state) {
      case "live" -> controller;
      case "new", "connecting", "resetting" -> controller.withState(State.WAITING, problem);
      default -> controller.withState(State.FAILED, problem);
    };
  }
}

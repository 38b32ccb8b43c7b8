package io.github.csihealth.csi.mount;

import static io.github.csihealth.csi.mount.Sysfs.list;
import static io.github.csihealth.csi.mount.Sysfs.name;
import static io.github.csihealth.csi.mount.Sysfs.text;

import io.github.csihealth.csi.mount.Device.State;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The bottom of a {@link DeviceStack}: SCSI disks with their sessions, and NVMe controllers. */
final class Disks {

  private static final Pattern NAMESPACE = Pattern.compile("(nvme[0-9]+)(n[0-9]+)");
  private static final Pattern CONTROLLER = Pattern.compile("nvme[0-9]+");
  private static final Pattern SESSION = Pattern.compile("(.*/(session[0-9]+))/target.*");

  /** A subsystem's directory also lists all of its namespaces. */
  private final Map<Path, List<Path>> controllersBySubsystem = new ConcurrentHashMap<>();

  Device read(Path home) throws IOException {
    Matcher namespace = NAMESPACE.matcher(name(home));
    return namespace.matches() ? nvme(home, namespace) : scsi(home);
  }

  /** Other disks have no state, or one that is none of these. */
  private static Device scsi(Path home) throws IOException {
    String name = name(home);
    String state = text(home, "device/state");
    Matcher iscsi = SESSION.matcher(home.toString());
    String session =
        iscsi.matches()
            ? text(Path.of(iscsi.group(1)), "iscsi_session/" + iscsi.group(2) + "/state")
            : "";
    boolean isSessionLost = !session.isEmpty() && !session.equals("LOGGED_IN");
    boolean isFibreChannel = home.toString().contains("/rport-");
    String why = isSessionLost ? ": its iSCSI session is lost" : "";
    Device disk =
        Device.of(name, iscsi.matches() ? "iSCSI" : isFibreChannel ? "Fibre Channel" : "disk");
    if (iscsi.matches() || isFibreChannel) {
      disk = disk.asLink(!isSessionLost && !state.matches(".*blocked|transport-offline"));
    }
    return switch (state) {
      case "offline", "transport-offline", "dead" ->
          disk.in(State.FAILED, "device " + name + " is offline" + why);
      case "cancel", "deleted" -> Device.detached(name);
      case "blocked", "created-blocked" ->
          disk.in(State.WAITING, "device " + name + " is blocked" + why);
      default ->
          isSessionLost ? disk.in(State.WAITING, "device " + name + " is blocked" + why) : disk;
    };
  }

  /** With native multipath, its parent is a subsystem. Otherwise it is the one controller. */
  private Device nvme(Path home, Matcher namespace) throws IOException {
    Path parent = Sysfs.target(home.resolve("device"));
    if (CONTROLLER.matcher(name(parent)).matches()) {
      return Device.of(name(home), name(home), "NVMe", List.of(controller(parent))).onAllParts();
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
      Path path =
          each.resolve(namespace.group(1) + name(each).replace("nvme", "c") + namespace.group(2));
      if (path.toFile().exists()) {
        String access = text(path, "ana_state");
        Device controller = controller(each);
        paths.add(
            access.equals("persistent-loss")
                ? controller.in(State.FAILED, name(each) + " has lost the namespace")
                : controller);
        // A standby path is no fault, as long as another one is active.
        hasActivePath |= controller.isUp() && (access.isEmpty() || access.endsWith("optimized"));
      }
    }
    Device device = Device.of(name(home), name(home), "NVMe", paths);
    device = paths.size() == 1 ? device.onAllParts() : device.onAnyPath();
    return device.isUp() && !hasActivePath
        ? device.in(State.WAITING, name(home) + " has only standby paths left")
        : device;
  }

  private static Device controller(Path home) throws IOException {
    String state = text(home, "state");
    String transport = text(home, "transport");
    Device controller = Device.of(name(home), "NVMe controller, " + transport);
    if (!transport.equals("pcie")) {
      controller = controller.asLink(state.equals("live"));
    }
    String problem = "controller " + name(home) + " is " + (state.isEmpty() ? "gone" : state);
    return switch (state) {
      case "live" -> controller;
      case "new", "connecting", "resetting" -> controller.in(State.WAITING, problem);
      default -> controller.in(State.FAILED, problem);
    };
  }
}

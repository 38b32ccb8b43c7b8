package io.github.csihealth.csi.mount.internal.device;

import static io.github.csihealth.csi.mount.internal.device.Sysfs.list;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.nameOf;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readExpected;
import static io.github.csihealth.csi.mount.internal.device.Sysfs.readOptional;

import io.github.csihealth.csi.mount.internal.device.Device.Kind;
import io.github.csihealth.csi.mount.internal.device.Device.State;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads NVMe namespaces in sysfs, such as {@code nvme0n1}. The parts of a namespace are the
 * controllers through which it is reached. Concurrent checks may share an instance.
 */
final class NvmeNamespaces {

  private static final Pattern NAMESPACE =
      Pattern.compile("(?<prefix>nvme[0-9]+)(?<suffix>n[0-9]+)");
  private static final Pattern CONTROLLER = Pattern.compile("nvme[0-9]+");

  /**
   * The controllers of each NVMe subsystem. They are cached because a subsystem's directory also
   * lists all of its namespaces.
   */
  private final Map<Path, List<Path>> controllersBySubsystem = new ConcurrentHashMap<>();

  /** Reads a disk if it is an NVMe namespace. Returns empty for any other disk. */
  Optional<Device> readIfNamespace(Path sysfsDir) throws IOException {
    Matcher name = NAMESPACE.matcher(nameOf(sysfsDir));
    if (!name.matches()) {
      return Optional.empty();
    }
    // With native multipath, the parent is a subsystem. Otherwise it is the only controller.
    Path parent = Sysfs.resolveLink(sysfsDir.resolve("device"));
    if (isController(parent)) {
      Device controller = readController(parent, sysfsDir);
      return Optional.of(Device.of(sysfsDir, "NVMe", List.of(controller)).withStateFromParts());
    }
    return Optional.of(readMultipath(sysfsDir, name, parent));
  }

  private Device readMultipath(Path sysfsDir, Matcher name, Path subsystem) throws IOException {
    var paths = new ArrayList<Device>();
    boolean hasActivePath = false;
    for (Path controllerDir : controllersOf(subsystem)) {
      Optional<Path> pathDir = findPathDir(controllerDir, name);
      if (pathDir.isEmpty()) {
        continue;
      }
      String anaState = readOptional(pathDir.get(), "ana_state");
      Device controller = readController(controllerDir, pathDir.get());
      if (anaState.equals("persistent-loss")) {
        paths.add(
            controller.withState(State.FAILED, controller.name() + " has lost the namespace"));
      } else {
        paths.add(controller);
      }
      hasActivePath |= controller.isUp() && isActive(anaState);
    }
    Device evaluated = deriveState(Device.of(sysfsDir, "NVMe", paths));
    // A standby path is no fault, as long as another path is active.
    if (evaluated.isUp() && !hasActivePath) {
      return evaluated.withState(State.WAITING, nameOf(sysfsDir) + " has only standby paths left");
    }
    return evaluated;
  }

  /** Derives the state of a multipath namespace from the states of its paths. */
  private static Device deriveState(Device namespace) {
    if (namespace.parts().size() == 1) {
      // A lone path passes on its own state and message. So if its controller has failed, the
      // namespace is FAILED too, and not WAITING for another path.
      return namespace.withStateFromParts();
    }
    return namespace.withStateFromPaths();
  }

  /**
   * Whether a path in this ANA (asymmetric namespace access) state accepts I/O: it is {@code
   * optimized} or {@code non-optimized}, or has no such state.
   */
  private static boolean isActive(String anaState) {
    return anaState.isEmpty() || anaState.endsWith("optimized");
  }

  private List<Path> controllersOf(Path subsystem) throws IOException {
    List<Path> controllers = controllersBySubsystem.get(subsystem);
    if (controllers == null) {
      controllers = list(subsystem).stream().filter(NvmeNamespaces::isController).toList();
      controllersBySubsystem.put(subsystem, controllers);
    }
    return controllers;
  }

  private static boolean isController(Path directory) {
    return CONTROLLER.matcher(nameOf(directory)).matches();
  }

  /**
   * Finds the path from a controller to a namespace, such as {@code nvme0c1n1} for {@code nvme1}
   * and {@code nvme0n1}. Old kernels put the controller ID after the {@code c}, instead of the
   * number in the controller's name. That ID can change on a reconnect, so any number is accepted.
   *
   * @param name the match of {@link #NAMESPACE} with the name of the namespace
   */
  private static Optional<Path> findPathDir(Path controllerDir, Matcher name) throws IOException {
    String prefix = name.group("prefix");
    String suffix = name.group("suffix");
    String number = nameOf(controllerDir).substring("nvme".length());
    Path usual = controllerDir.resolve(prefix + "c" + number + suffix);
    if (usual.toFile().exists()) {
      return Optional.of(usual);
    }
    Pattern anyNumber = Pattern.compile(prefix + "c[0-9]+" + suffix);
    return list(controllerDir).stream()
        .filter(entry -> anyNumber.matcher(nameOf(entry)).matches())
        .findFirst();
  }

  /**
   * Reads an NVMe controller as one path to a namespace.
   *
   * @param pathDir the block device that counts the namespace's requests through the controller
   */
  private static Device readController(Path controllerDir, Path pathDir) throws IOException {
    String name = nameOf(controllerDir);
    String state = readExpected(controllerDir, "state");
    String transport = readExpected(controllerDir, "transport");
    Device controller =
        Device.of(Kind.NVME_CONTROLLER, pathDir, name, "NVMe controller, " + transport, List.of());
    if (!transport.equals("pcie")) {
      controller = controller.withLink(/* isUp= */ state.equals("live"));
    }
    String problem = "controller " + name + " is " + (state.isEmpty() ? "gone" : state);
    return switch (state) {
      case "live" -> controller;
      case "new", "connecting", "resetting" -> controller.withState(State.WAITING, problem);
      default -> controller.withState(State.FAILED, problem);
    };
  }
}

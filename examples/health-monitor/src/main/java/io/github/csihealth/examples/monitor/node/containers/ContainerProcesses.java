package io.github.csihealth.examples.monitor.node.containers;

import com.google.common.collect.Maps;
import com.google.common.primitives.Ints;
import io.github.csihealth.csi.mount.MountEntry;
import io.github.csihealth.examples.monitor.base.Loggers;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts.Container;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;

/**
 * Reads the mount tables of containers, which needs the host's PID namespace but no capability. A
 * container is recognized by its termination log, which the kubelet mounts from a directory that is
 * named after it.
 */
final class ContainerProcesses {

  /** A running container, and the kubelet's directory of its termination logs. */
  record Instance(Container container, MountEntry logs) {

    boolean has(List<MountEntry> table) {
      return table.stream()
          .anyMatch(
              mount ->
                  mount.point().equals(container.terminationLog()) && HostMounts.isIn(mount, logs));
    }
  }

  private static final Logger LOG = Loggers.forNodeAgent(ContainerProcesses.class);

  private final Path proc;
  private boolean hasWarned;

  /** The process of each container; empty if the search found none. */
  private final Map<Instance, Optional<ProcessMounts>> processes = new HashMap<>();

  private Map<Container, Optional<List<MountEntry>>> ofThisRound = Map.of();

  ContainerProcesses(Path proc) {
    this.proc = proc;
  }

  /**
   * Finds the processes of new containers, forgets removed containers, and reads the mount tables.
   */
  void startRound(Map<Container, Instance> byContainer) {
    Set<Instance> running = Set.copyOf(byContainer.values());
    processes.keySet().retainAll(running);
    var missing = new HashSet<>(running);
    missing.removeAll(processes.keySet());
    if (!missing.isEmpty()) {
      search(missing);
      if (!hasWarned && processes.values().stream().allMatch(Optional::isEmpty)) {
        hasWarned = true;
        LOG.warn(
            "no container's process is visible, so a mount that was replaced while the agent was down may go unnoticed; set hostPID");
      }
    }
    ofThisRound = Map.copyOf(Maps.transformValues(byContainer, this::readOrSearch));
  }

  /**
   * Whether the processes of any container are visible, which shows that the search works on this
   * node.
   */
  boolean seesAny() {
    return ofThisRound.values().stream().anyMatch(Optional::isPresent);
  }

  /** Returns the mount table of a container; empty if none of its processes is visible. */
  Optional<List<MountEntry>> mountsOf(Container container) {
    return ofThisRound.getOrDefault(container, Optional.empty());
  }

  private Optional<List<MountEntry>> readOrSearch(Instance instance) {
    Optional<ProcessMounts> known = processes.getOrDefault(instance, Optional.empty());
    Optional<List<MountEntry>> table = known.map(ContainerProcesses::read).filter(instance::has);
    if (known.isPresent() && table.isEmpty()) { // That process has exited, but others may run.
      search(new HashSet<>(Set.of(instance)));
      return processes
          .getOrDefault(instance, Optional.empty())
          .map(ContainerProcesses::read)
          .filter(instance::has);
    }
    return table;
  }

  private void search(Set<Instance> missing) {
    missing.forEach(instance -> processes.put(instance, Optional.empty()));
    var namespaces = new HashSet<String>();
    for (Path process : all()) {
      if (!missing.isEmpty() && namespaces.add(firstMountOf(process))) {
        var mounts = new ProcessMounts(process);
        List<MountEntry> table = read(mounts);
        for (Instance found : missing.stream().filter(each -> each.has(table)).toList()) {
          processes.put(found, Optional.of(mounts));
          missing.remove(found);
        }
      }
    }
  }

  /** Lists all processes, oldest first, since that is usually the main process of its container. */
  private List<Path> all() {
    return Stream.of(Objects.requireNonNullElse(proc.toFile().list(), new String[0]))
        .map(Ints::tryParse)
        .filter(Objects::nonNull)
        .sorted()
        .map(id -> proc.resolve(String.valueOf(id)))
        .toList();
  }

  /**
   * Reads the start of a mount table. Mount IDs are unique on a node, so this identifies the table
   * without reading all of it.
   */
  private static String firstMountOf(Path process) {
    try (InputStream table = Files.newInputStream(process.resolve("mountinfo"))) {
      return new String(table.readNBytes(64), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return ""; // It has exited.
    }
  }

  private static List<MountEntry> read(ProcessMounts mounts) {
    try {
      return mounts.read();
    } catch (IOException e) {
      return List.of(); // It has exited.
    }
  }
}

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

    /** Whether a mount table is that of this container, because it has the termination log. */
    boolean ownsMountTable(List<MountEntry> table) {
      return table.stream()
          .anyMatch(mount ->
              mount.point().equals(container.terminationLog()) && HostMounts.isIn(mount, logs));
    }
  }

  private static final Logger LOG = Loggers.forNodeAgent(ContainerProcesses.class);

  /** How much of the start of a mount table is read to tell it from other tables. */
  private static final int FINGERPRINT_BYTES = 64;

  private final Path proc;
  private boolean hasWarned;

  /** The process of each container; empty if the search found none. */
  private final Map<Instance, Optional<ProcessMounts>> processes = new HashMap<>();

  /** The mount table of each container; empty if none of its processes is visible. */
  private Map<Container, Optional<List<MountEntry>>> tablesOfThisRound = Map.of();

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
      findProcesses(missing);
      if (!hasWarned && processes.values().stream().allMatch(Optional::isEmpty)) {
        hasWarned = true;
        LOG.warn(
            "no container's process is visible, so a mount that was replaced while the agent was down may go unnoticed; set hostPID");
      }
    }
    tablesOfThisRound =
        Map.copyOf(Maps.transformValues(byContainer, this::readTableOrFindNewProcess));
  }

  /**
   * Whether the processes of any container are visible, which shows that the search works on this
   * node.
   */
  boolean seesAny() {
    return tablesOfThisRound.values().stream().anyMatch(Optional::isPresent);
  }

  /** Returns the mount table of a container; empty if none of its processes is visible. */
  Optional<List<MountEntry>> mountsOf(Container container) {
    return tablesOfThisRound.getOrDefault(container, Optional.empty());
  }

  private Optional<List<MountEntry>> readTableOrFindNewProcess(Instance instance) {
    Optional<List<MountEntry>> table = readTable(instance);
    boolean hasProcessExited = table.isEmpty() && processOf(instance).isPresent();
    if (hasProcessExited) {
      findProcesses(Set.of(instance)); // The container may have other processes.
      return readTable(instance);
    }
    return table;
  }

  /**
   * Reads the mount table of a container's known process; empty if it has none, or that has exited.
   */
  private Optional<List<MountEntry>> readTable(Instance instance) {
    return processOf(instance).map(ContainerProcesses::read).filter(instance::ownsMountTable);
  }

  private Optional<ProcessMounts> processOf(Instance instance) {
    return processes.getOrDefault(instance, Optional.empty());
  }

  /**
   * Searches for a process of each of these containers, and stores the results in {@link
   * #processes}.
   */
  private void findProcesses(Set<Instance> instances) {
    instances.forEach(instance -> processes.put(instance, Optional.empty()));
    var missing = new HashSet<>(instances);
    var seenFingerprints = new HashSet<String>();
    for (Path process : listProcesses()) {
      if (missing.isEmpty()) {
        return;
      }
      boolean isNewTable = seenFingerprints.add(readFingerprint(process));
      if (isNewTable) {
        var mounts = new ProcessMounts(process);
        List<MountEntry> table = read(mounts);
        for (Instance found :
            missing.stream().filter(each -> each.ownsMountTable(table)).toList()) {
          processes.put(found, Optional.of(mounts));
          missing.remove(found);
        }
      }
    }
  }

  /**
   * Lists the directories of all processes by ascending PID. The first process of a container is
   * then usually its main process.
   */
  private List<Path> listProcesses() {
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
  private static String readFingerprint(Path process) {
    try (InputStream table = Files.newInputStream(process.resolve("mountinfo"))) {
      return new String(table.readNBytes(FINGERPRINT_BYTES), StandardCharsets.ISO_8859_1);
    } catch (IOException e) {
      return ""; // The process has exited.
    }
  }

  private static List<MountEntry> read(ProcessMounts mounts) {
    try {
      return mounts.read();
    } catch (IOException e) {
      return List.of(); // The process has exited.
    }
  }
}

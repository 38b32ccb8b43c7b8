package io.github.csihealth.examples.monitor.node.containers;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import io.github.csihealth.csi.mount.MountEntry;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.examples.monitor.node.containers.ContainerProcesses.Instance;
import io.github.csihealth.examples.monitor.node.discovery.KubeletDirectory;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts.Container;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts.Use;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Finds out which mounts the containers hold. A container keeps the mount that the host had when it
 * started, whatever happens on the host afterwards.
 */
public final class HeldMounts {

  private final ProcessMounts agentMounts;
  private final Path kubeletRoot;
  private final KubeletDirectory kubelet;
  private final ContainerProcesses processes;
  private final PresumedMounts presumed = new PresumedMounts();
  private final StartingMounts starting = new StartingMounts();

  /** The paths of the volumes that the host has had mounted in this round or an earlier one. */
  private final Set<Path> everMounted = new HashSet<>();

  public HeldMounts(Path proc, Path kubeletRoot) {
    agentMounts = new ProcessMounts(proc.resolve("self"));
    this.kubeletRoot = kubeletRoot;
    kubelet = new KubeletDirectory(kubeletRoot);
    processes = new ContainerProcesses(proc);
  }

  public HostMounts readHostMounts() throws IOException {
    return new HostMounts(agentMounts.read(), kubeletRoot);
  }

  /**
   * Reads which mounts the containers hold, and combines that with the checks of the host's mounts.
   * Call this once per round, after those checks, so that a new mount cannot make the mount that it
   * replaced look healthy.
   *
   * @param checks the results for the {@link NodeVolume#paths}
   * @param lastKnownHealth returns the last known health of a volume
   * @return a report for each volume. Volumes of a pod that name the same PVC have one path, but
   *     each has its own containers and subPaths
   */
  public Map<NodeVolume, VolumeHealthReport> checkContainers(
      List<NodeVolume> volumes,
      Map<Path, VolumeHealthReport> checks,
      Function<NodeVolume, VolumeHealthStatus> lastKnownHealth)
      throws IOException {
    HostMounts host = readHostMounts();
    startRound(volumes, host);
    var reports = new HashMap<NodeVolume, VolumeHealthReport>();
    for (NodeVolume volume : volumes) {
      reports.put(volume, checkVolume(volume, checks, lastKnownHealth.apply(volume), host));
    }
    return reports;
  }

  /** Reads the mount tables of the running containers, and forgets the volumes that are gone. */
  private void startRound(List<NodeVolume> volumes, HostMounts host) {
    var instances = new HashMap<Container, Instance>();
    for (NodeVolume volume : volumes) {
      for (Use use : runningUses(volume).toList()) {
        instances.computeIfAbsent(use.container(), _ -> instanceOf(volume, use, host));
      }
    }
    processes.startRound(instances);
    presumed.startRound(volumes);
    Set<Path> paths = volumes.stream().map(NodeVolume::path).collect(Collectors.toSet());
    everMounted.retainAll(paths);
    starting.retainOnly(paths);
  }

  private VolumeHealthReport checkVolume(
      NodeVolume volume,
      Map<Path, VolumeHealthReport> checks,
      VolumeHealthStatus known,
      HostMounts host) {
    VolumeHealthReport hostReport = Objects.requireNonNull(checks.get(volume.path()));
    boolean isMounted = host.isMounted(volume.path());
    boolean isMissing = !isMounted && MountFault.MISSING.isIn(hostReport);
    if (isMounted) {
      everMounted.add(volume.path());
    }
    // A volume that is neither mounted nor missing is a symbolic link or a lost device. No mount
    // table shows those.
    boolean needsTables = isMounted || isMissing;
    // Update the tables even if the volume turns out to be in a guest. A later round may need a
    // presumed mount, which must be what the host had when the container was first seen.
    Map<Use, List<MountEntry>> tables =
        needsTables ? updateTables(volume, known, hostReport, host) : Map.of();
    if (isMissing && isMountedInGuest(volume)) {
      return inGuestReport(volume);
    }
    starting.recordResponse(volume, hostReport);
    return starting
        .reportIfDaemonIsStarting(volume, hostReport, host, Instant.now())
        .orElseGet(new PodView(volume, host, checks, known, tables)::report);
  }

  /** Returns a mount table for each use in a running container, and updates the presumed tables. */
  private Map<Use, List<MountEntry>> updateTables(
      NodeVolume volume, VolumeHealthStatus known, VolumeHealthReport hostReport, HostMounts host) {
    var tables = new LinkedHashMap<Use, List<MountEntry>>();
    for (Use use : runningUses(volume).toList()) {
      tables.put(use, findOrPresumeTable(volume, use, known, hostReport, host));
    }
    return tables;
  }

  /**
   * Returns the real mount table of a container if it is visible, and otherwise the presumed one.
   */
  private List<MountEntry> findOrPresumeTable(
      NodeVolume volume,
      Use use,
      VolumeHealthStatus known,
      VolumeHealthReport hostReport,
      HostMounts host) {
    Optional<List<MountEntry>> visible = visibleTableOf(use);
    if (visible.isPresent()) {
      return visible.get();
    }
    if (!presumed.hasJustStarted(volume, use)
        && hasOutlivedItsMount(volume, use, known, hostReport, host)) {
      presumed.presumeLostIfFirstSeen(use);
    }
    return presumed.updateTable(volume, use, host);
  }

  /**
   * Returns the mount table that shows this use. It is empty if the container's processes are not
   * visible, or if the use is a raw block device, which is not a mount.
   */
  private Optional<List<MountEntry>> visibleTableOf(Use use) {
    return use.isBlockDevice() ? Optional.empty() : processes.mountsOf(use.container());
  }

  /** Whether a volume that is missing on the host is presumably mounted in a sandbox guest. */
  private boolean isMountedInGuest(NodeVolume volume) {
    boolean isVisibleOnHost = runningUses(volume).anyMatch(use -> visibleTableOf(use).isPresent());
    if (isVisibleOnHost || everMounted.contains(volume.path())) {
      return false;
    }
    // None of the containers that use the volume is visible. They count as hidden only if they run,
    // and if the agent can see the processes of other containers.
    boolean hasHiddenProcesses = runningUses(volume).findAny().isPresent() && processes.seesAny();
    return volume.mounts().mayRunInAGuest(hasHiddenProcesses);
  }

  private static VolumeHealthReport inGuestReport(NodeVolume volume) {
    String message =
        "runtime class "
            + volume.mounts().runtimeClass()
            + " mounts it where the node cannot check it";
    return VolumeHealthReport.of(AgentReason.IN_GUEST.condition(UNKNOWN, message));
  }

  /**
   * Whether the known health, which may be from before the agent restarted, shows that the host no
   * longer has the mount that the container holds.
   */
  private static boolean hasOutlivedItsMount(
      NodeVolume volume,
      Use use,
      VolumeHealthStatus known,
      VolumeHealthReport hostReport,
      HostMounts host) {
    Instant faultTime = known.lastTransitionTime();
    if (faultTime == null || use.container().startedAt().isAfter(faultTime)) {
      return false;
    }
    // A disconnected FUSE mount never works again, so a connected one must be a new mount.
    boolean hasReconnected =
        known.get(INACCESSIBLE, MountFault.DISCONNECTED.reason()).isPresent()
            && !MountFault.DISCONNECTED.isIn(hostReport);
    boolean hasMissedNewFuseMount =
        hasReconnected && !use.isPropagated() && host.hasFuseAt(volume.path());
    boolean isStillMissing =
        known.conditions().stream().anyMatch(AgentReason.HOST_MOUNT_MISSING::matches)
            && MountFault.MISSING.isIn(hostReport);
    boolean neededRestart =
        known.conditions().stream().anyMatch(AgentReason.RESTART_REQUIRED::matches);
    return hasMissedNewFuseMount || isStillMissing || neededRestart;
  }

  private static Stream<Use> runningUses(NodeVolume volume) {
    return volume.uses().stream().filter(use -> use.container().isRunning());
  }

  private Instance instanceOf(NodeVolume volume, Use use, HostMounts host) {
    Path logs = kubelet.terminationLogs(volume.pod(), use.container().name());
    return new Instance(use.container(), host.plainDirectoryAt(logs));
  }
}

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
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Finds out which mounts the containers hold. A container keeps the mount that the host had when it
 * started, whatever happens on the host afterwards.
 */
public final class HeldMounts {

  private final ProcessMounts own;
  private final Path kubeletRoot;
  private final KubeletDirectory kubelet;
  private final ContainerProcesses processes;
  private final PresumedMounts presumed = new PresumedMounts();
  private final StartingMounts starting = new StartingMounts();

  public HeldMounts(Path proc, Path kubeletRoot) {
    own = new ProcessMounts(proc.resolve("self"));
    this.kubeletRoot = kubeletRoot;
    kubelet = new KubeletDirectory(kubeletRoot);
    processes = new ContainerProcesses(proc);
  }

  public HostMounts hostMounts() throws IOException {
    return new HostMounts(own.read(), kubeletRoot);
  }

  /**
   * Combines the mount checks with what the containers hold. Call this after the checks, so that a
   * new mount cannot make the one that it replaced look healthy.
   *
   * @param checks the results for the {@link NodeVolume#paths}
   * @param health returns the last known health of a volume
   * @return a report for each volume, by its path
   */
  public Map<Path, VolumeHealthReport> judge(
      List<NodeVolume> volumes,
      Map<Path, VolumeHealthReport> checks,
      Function<NodeVolume, VolumeHealthStatus> health)
      throws IOException {
    HostMounts host = hostMounts();
    var instances = new HashMap<Container, Instance>();
    for (NodeVolume volume : volumes) {
      for (Use use : running(volume).toList()) {
        instances.computeIfAbsent(use.container(), unused -> instanceOf(volume, use, host));
      }
    }
    processes.startRound(instances);
    presumed.startRound(volumes);
    starting.retain(volumes);
    var reports = new HashMap<Path, VolumeHealthReport>();
    for (NodeVolume volume : volumes) {
      reports.put(volume.path(), judge(volume, checks, health.apply(volume), host));
    }
    return reports;
  }

  private VolumeHealthReport judge(
      NodeVolume volume,
      Map<Path, VolumeHealthReport> checks,
      VolumeHealthStatus known,
      HostMounts host) {
    VolumeHealthReport ofHost = Objects.requireNonNull(checks.get(volume.path()));
    boolean isMounted = host.topAt(volume.path()).isPresent();
    boolean isMissing = !isMounted && MountFault.MISSING.isIn(ofHost);
    boolean isOnHost = presumed.wasMounted(volume, isMounted);
    var tables = new LinkedHashMap<Use, List<MountEntry>>();
    // A volume that is neither mounted nor missing is a symbolic link, which no mount table shows,
    // or a lost device.
    for (Use use : running(volume).filter(any -> isMounted || isMissing).toList()) {
      // A raw block volume is a device file in the container, not a mount.
      Optional<List<MountEntry>> seen =
          processes.mountsOf(use.container()).filter(table -> !use.mountPath().isEmpty());
      if (seen.isPresent()) {
        isOnHost = true;
        tables.put(use, seen.get());
      } else {
        boolean isOutdated =
            !presumed.hasJustStarted(volume, use)
                && hasOutlivedItsMount(use, known, ofHost, volume, host);
        tables.put(use, presumed.mountsOf(volume, use, host, isOutdated));
      }
    }
    if (isMissing
        && !isOnHost
        && volume.mounts().mayRunInAGuest(!tables.isEmpty() && processes.seesAny())) {
      String message =
          "runtime class "
              + volume.mounts().runtimeClass()
              + " mounts it where the node cannot check it";
      return VolumeHealthReport.of(AgentReason.IN_GUEST.condition(UNKNOWN, message));
    }
    return starting
        .excuse(volume, ofHost, host, Instant.now())
        .orElseGet(new PodView(volume, host, checks, known, tables)::report);
  }

  /**
   * Whether the health from before a restart shows that the host no longer has the mount that the
   * container holds.
   */
  private static boolean hasOutlivedItsMount(
      Use use,
      VolumeHealthStatus known,
      VolumeHealthReport ofHost,
      NodeVolume volume,
      HostMounts host) {
    Instant since = known.lastTransitionTime();
    boolean isRevived = // A dead FUSE mount never works again.
        known.get(INACCESSIBLE, MountFault.DISCONNECTED.reason()).isPresent()
            && !MountFault.DISCONNECTED.isIn(ofHost)
            && !use.isPropagated()
            && host.topAt(volume.path()).filter(HostMounts::isFuse).isPresent();
    boolean isStillMissing =
        known.conditions().stream().anyMatch(AgentReason.HOST_MOUNT_MISSING::matches)
            && MountFault.MISSING.isIn(ofHost);
    return since != null
        && !use.container().startedAt().isAfter(since)
        && (isRevived
            || isStillMissing
            || known.conditions().stream().anyMatch(AgentReason.RESTART_REQUIRED::matches));
  }

  private static Stream<Use> running(NodeVolume volume) {
    return volume.uses().stream().filter(use -> use.container().isRunning());
  }

  private Instance instanceOf(NodeVolume volume, Use use, HostMounts host) {
    Path logs = kubelet.terminationLogs(volume.pod(), use.container().name());
    return new Instance(use.container(), host.bare(logs));
  }
}

package io.github.csihealth.examples.monitor.node.containers;

import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.model.VolumeHealthReport;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Recognizes a FUSE mount whose daemon is a container of the pod that has not started yet. Until it
 * starts, every call on the mount blocks.
 */
final class StartingMounts {

  /** How long a daemon may take to serve after its container has started. */
  private static final Duration STARTUP = Duration.ofMinutes(1);

  private final Set<Path> hasResponded = new HashSet<>();

  void retain(List<NodeVolume> volumes) {
    hasResponded.retainAll(volumes.stream().map(NodeVolume::path).collect(Collectors.toSet()));
  }

  /** The report to use instead of that of the checks, if the mount may be starting. */
  Optional<VolumeHealthReport> excuse(
      NodeVolume volume, VolumeHealthReport checks, HostMounts host, Instant now) {
    boolean hangs = MountFault.UNRESPONSIVE.isIn(checks) || MountFault.HUNG.isIn(checks);
    if (!hangs && !checks.isUnknown()) {
      hasResponded.add(volume.path());
    }
    if (!hangs
        || hasResponded.contains(volume.path())
        || host.topAt(volume.path()).filter(HostMounts::isFuse).isEmpty()) {
      return Optional.empty();
    }
    // A container that mounts the volume cannot start before it is served.
    Set<String> users =
        volume.uses().stream().map(use -> use.container().name()).collect(Collectors.toSet());
    return volume.mounts().startingAfter(now.minus(STARTUP)).stream()
        .filter(container -> !users.contains(container))
        .findFirst()
        .map(
            container ->
                VolumeHealthReport.of(
                    AgentReason.STARTING.condition(
                        UNKNOWN,
                        "the FUSE mount has not responded yet, and container %s, which may serve it, is still starting"
                            .formatted(container))));
  }
}

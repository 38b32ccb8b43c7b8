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

  /** The mounts that have responded to a check. If they hang later, that is a fault. */
  private final Set<Path> respondedPaths = new HashSet<>();

  /** Forgets all mounts except these. */
  void retainOnly(Set<Path> paths) {
    respondedPaths.retainAll(paths);
  }

  /** Remembers that a mount has responded, if this report of its checks shows that. */
  void recordResponse(NodeVolume volume, VolumeHealthReport report) {
    if (!hangs(report) && !report.isUnknown()) {
      respondedPaths.add(volume.path());
    }
  }

  /**
   * Returns the report to use instead of the given one if the mount may be waiting for its daemon;
   * otherwise empty.
   */
  Optional<VolumeHealthReport> reportIfDaemonIsStarting(
      NodeVolume volume, VolumeHealthReport report, HostMounts host, Instant now) {
    boolean hasAlwaysHung = hangs(report) && !respondedPaths.contains(volume.path());
    if (!hasAlwaysHung || !host.hasFuseAt(volume.path())) {
      return Optional.empty();
    }
    // The daemon is not among the containers that mount the volume, which cannot start before the
    // volume is served.
    Set<String> users =
        volume.uses().stream().map(use -> use.container().name()).collect(Collectors.toSet());
    return volume.mounts().startingAfter(now.minus(STARTUP)).stream()
        .filter(container -> !users.contains(container))
        .findFirst()
        .map(StartingMounts::startingReport);
  }

  private static boolean hangs(VolumeHealthReport report) {
    return MountFault.UNRESPONSIVE.isIn(report) || MountFault.HUNG.isIn(report);
  }

  private static VolumeHealthReport startingReport(String container) {
    String message =
        "the FUSE mount has not responded yet, and container %s, which may serve it, is still starting"
            .formatted(container);
    return VolumeHealthReport.of(AgentReason.STARTING.condition(UNKNOWN, message));
  }
}

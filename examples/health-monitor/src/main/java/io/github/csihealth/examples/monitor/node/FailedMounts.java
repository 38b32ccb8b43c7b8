package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import io.github.csihealth.examples.monitor.node.containers.HostMounts;
import io.github.csihealth.examples.monitor.node.discovery.AwaitedVolume;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Finds the volumes that keep a pod from starting, by the mount table alone. A fault would
 * otherwise seem to end when its pod is recreated, since the next pod has no mount to check.
 */
final class FailedMounts {

  /** Longer than an ordinary attach and mount, and shorter than an alert keeps firing. */
  static final Duration PATIENCE = Duration.ofMinutes(3);

  private static final VolumeHealthCondition FAILED =
      AgentReason.MOUNT_FAILED.condition(INACCESSIBLE, "the kubelet has not mounted the volume");

  private record Fault(String driver, Instant lastSeen) {}

  /** The PVs that were inaccessible a moment ago, by name. Their next pod gets no patience. */
  private final Map<String, Fault> recentFaults = new HashMap<>();

  /**
   * Records the health of a volume that is mounted. It has none if its pod has just been deleted.
   */
  void rememberFault(NodeVolume volume, VolumeHealthStatus health, Instant now) {
    if (health.has(INACCESSIBLE) && !volume.spec().claimName().isEmpty()) {
      recentFaults.put(volume.location().name(), new Fault(volume.driver(), now));
    }
  }

  /** Forgets the fault of a volume if this check shows that it can be used. */
  void forgetIfUsable(NodeVolume volume, VolumeHealthReport check) {
    if (!check.isUnknown() && !check.has(INACCESSIBLE)) {
      recentFaults.remove(volume.location().name());
    }
  }

  void forgetOldFaults(Instant now) {
    recentFaults.values().removeIf(fault -> fault.lastSeen.plus(PATIENCE).isBefore(now));
  }

  /** Returns the volume with its fault; empty if it is mounted, or its pod is just starting. */
  Optional<NodeMetrics.Volume> judge(AwaitedVolume volume, HostMounts host, Instant now) {
    if (isPublished(volume, host)) {
      return Optional.empty();
    }
    boolean isClaim = !volume.spec().claimName().isEmpty();
    Fault recent = isClaim ? recentFaults.get(volume.name()) : null;
    if (recent == null && (volume.driver().isEmpty() || !isOverdue(volume, now))) {
      return Optional.empty();
    }
    String driver = recent == null ? volume.driver() : recent.driver;
    if (isClaim) {
      recentFaults.put(volume.name(), new Fault(driver, now));
    }
    return Optional.of(
        new NodeMetrics.Volume(volume.pod(), volume.spec(), driver, List.of(FAILED)));
  }

  /** Some drivers publish a link. The table comes first, because a stat on a mount can hang. */
  private static boolean isPublished(AwaitedVolume volume, HostMounts host) {
    return volume.paths().stream()
        .anyMatch(path -> host.topAt(path).isPresent() || Files.isSymbolicLink(path));
  }

  /** A sandboxed runtime may mount the volume only in its guest, which does not exist yet. */
  private static boolean isOverdue(AwaitedVolume volume, Instant now) {
    return !volume.mounts().mayRunInAGuest(/* isHidden= */ false)
        && volume.mounts().waitingSince().orElseThrow().plus(PATIENCE).isBefore(now);
  }
}

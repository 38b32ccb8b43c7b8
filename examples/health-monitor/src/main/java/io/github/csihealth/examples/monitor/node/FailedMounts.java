package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import io.github.csihealth.examples.monitor.node.discovery.AwaitedVolume;
import io.github.csihealth.examples.monitor.node.discovery.Handovers;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.runtime.KubernetesApi;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Judges the volumes that a pod waits for and the kubelet has not mounted. A fault would otherwise
 * seem to end when its pod is recreated, since the next pod has no mount to check.
 */
final class FailedMounts {

  /** Longer than an ordinary attach and mount, and shorter than an alert keeps firing. */
  static final Duration MOUNT_TIMEOUT = Duration.ofMinutes(3);

  private static final VolumeHealthCondition FAILED =
      AgentReason.MOUNT_FAILED.condition(INACCESSIBLE, "the kubelet has not mounted the volume");

  private static final VolumeHealthCondition IN_USE =
      AgentReason.IN_USE.condition(UNKNOWN, "another pod or node has not released the volume");

  private record Fault(String driver, Instant lastSeen) {}

  /** The PVs that were inaccessible a moment ago, by name. Their next pod is reported at once. */
  private final Map<String, Fault> recentFaults = new HashMap<>();

  private final Handovers handovers;

  FailedMounts(KubernetesApi api) {
    handovers = new Handovers(api, MOUNT_TIMEOUT);
  }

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

  void startRound(List<AwaitedVolume> volumes, Instant now) {
    handovers.startRound(volumes);
    recentFaults.values().removeIf(fault -> fault.lastSeen.plus(MOUNT_TIMEOUT).isBefore(now));
  }

  /** Returns a volume that is not mounted with its condition; empty if its pod is just starting. */
  Optional<NodeMetrics.Volume> judge(AwaitedVolume volume, Instant now)
      throws InterruptedException {
    boolean isClaim = !volume.spec().claimName().isEmpty();
    Fault recent = isClaim ? recentFaults.get(volume.name()) : null;
    if (recent == null && (volume.driver().isEmpty() || !isOverdue(volume, now))) {
      return Optional.empty();
    }
    String driver = recent == null ? volume.driver() : recent.driver;
    if (isOverdue(volume, now) && handovers.checkInProgress(volume, now)) {
      return Optional.of(
          new NodeMetrics.Volume(volume.pod(), volume.spec(), driver, List.of(IN_USE)));
    }
    if (isClaim) {
      recentFaults.put(volume.name(), new Fault(driver, now));
    }
    return Optional.of(
        new NodeMetrics.Volume(volume.pod(), volume.spec(), driver, List.of(FAILED)));
  }

  /** A sandboxed runtime may mount the volume only in its guest, which does not exist yet. */
  private static boolean isOverdue(AwaitedVolume volume, Instant now) {
    return !volume.mounts().mayRunInAGuest(/* hasHiddenProcesses= */ false)
        && volume.hasWaited(MOUNT_TIMEOUT, now);
  }
}

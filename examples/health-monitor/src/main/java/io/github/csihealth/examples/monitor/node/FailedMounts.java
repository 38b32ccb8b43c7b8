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
 * Decides what to report for a volume that a pod waits for and the kubelet has not mounted. Without
 * such a report, a fault would seem to end when its pod is recreated, since the next pod has no
 * mount to check.
 */
final class FailedMounts {

  /**
   * How long a pod may wait for a mount, and how long a fault is remembered. This is longer than an
   * ordinary attach and mount, and shorter than an alert keeps firing.
   */
  static final Duration MOUNT_TIMEOUT = Duration.ofMinutes(3);

  private static final VolumeHealthCondition FAILED =
      AgentReason.MOUNT_FAILED.condition(INACCESSIBLE, "the kubelet has not mounted the volume");

  private static final VolumeHealthCondition IN_USE =
      AgentReason.IN_USE.condition(UNKNOWN, "another pod or node has not released the volume");

  private record Fault(String driver, Instant lastSeen) {}

  /**
   * The PVs that were inaccessible within the last {@link #MOUNT_TIMEOUT}, by name. A pod that
   * waits for one of these PVs is reported without waiting for the timeout.
   */
  private final Map<String, Fault> recentFaults = new HashMap<>();

  private final Handovers handovers;

  FailedMounts(KubernetesApi api) {
    handovers = new Handovers(api, MOUNT_TIMEOUT);
  }

  /**
   * Remembers the PV of a mounted volume if the volume is inaccessible. A health without conditions
   * does not clear the fault, because the volume of a pod that has just been deleted has no
   * conditions either.
   */
  void rememberIfInaccessible(NodeVolume volume, VolumeHealthStatus health, Instant now) {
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

  /** Forgets the faults that have expired, and the waits for volumes other than these. */
  void startRound(List<AwaitedVolume> volumes, Instant now) {
    handovers.startRound(volumes);
    recentFaults.values().removeIf(fault -> fault.lastSeen().plus(MOUNT_TIMEOUT).isBefore(now));
  }

  /**
   * Checks a volume that is not mounted. If the mount has failed, the PV is remembered as a recent
   * fault.
   *
   * @return the volume with {@code MountFailed} or {@code VolumeInUse}; empty if its pod may be
   *     starting normally
   */
  Optional<NodeMetrics.Volume> check(AwaitedVolume volume, Instant now)
      throws InterruptedException {
    boolean isClaim = !volume.spec().claimName().isEmpty();
    Fault recentFault = isClaim ? recentFaults.get(volume.name()) : null;
    boolean isOverdue = isOverdue(volume, now);
    boolean isOverdueCsiVolume = isOverdue && volume.hasCsiDriver();
    if (recentFault == null && !isOverdueCsiVolume) {
      return Optional.empty();
    }
    String driver = recentFault == null ? volume.driver() : recentFault.driver();
    if (isOverdue && handovers.checkInProgress(volume, now)) {
      return Optional.of(
          new NodeMetrics.Volume(volume.pod(), volume.spec(), driver, List.of(IN_USE)));
    }
    if (isClaim) {
      recentFaults.put(volume.name(), new Fault(driver, now));
    }
    return Optional.of(
        new NodeMetrics.Volume(volume.pod(), volume.spec(), driver, List.of(FAILED)));
  }

  /**
   * Whether the mount has timed out. A pod that may run in a sandbox guest is never overdue,
   * because its runtime may mount the volume only in the guest, which does not exist yet.
   */
  private static boolean isOverdue(AwaitedVolume volume, Instant now) {
    return !volume.mounts().mayRunInAGuest(/* hasHiddenProcesses= */ false)
        && volume.hasWaited(MOUNT_TIMEOUT, now);
  }
}

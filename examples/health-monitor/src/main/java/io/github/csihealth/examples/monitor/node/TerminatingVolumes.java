package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;

import io.github.csihealth.examples.monitor.node.containers.HostMounts;
import io.github.csihealth.examples.monitor.node.containers.PodView;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;

/**
 * Judges the volumes of terminating pods by the mount table alone. A check that hangs would keep
 * the kubelet from unmounting them.
 */
final class TerminatingVolumes {

  /**
   * How long after the grace period an unmount counts as stuck. The kubelet retries a failed
   * unmount at least every two minutes.
   */
  static final Duration UNMOUNT_TIMEOUT = Duration.ofMinutes(5);

  private static final VolumeHealthCondition STUCK =
      AgentReason.UNMOUNT_STUCK.condition(
          DEGRADED, "the pod is overdue to terminate, and the volume is still mounted");

  private TerminatingVolumes() {}

  /** Whether the host still has a mount of the volume, or of one of its subPaths. */
  static boolean isMounted(NodeVolume volume, HostMounts host) {
    return volume.paths().keySet().stream().anyMatch(host::isMounted);
  }

  /**
   * Returns the faults of a volume that is still mounted: the mount faults that it had before, plus
   * {@code UnmountStuck} if its pod is overdue.
   *
   * @param known the last known health of the volume
   */
  static VolumeHealthReport faultsOf(NodeVolume volume, VolumeHealthStatus known, Instant now) {
    var conditions = new ArrayList<VolumeHealthCondition>();
    for (VolumeHealthCondition condition : known.conditions()) {
      if (isCarriedOver(condition)) {
        conditions.add(condition);
      }
    }
    Instant gracePeriodEnd = volume.mounts().gracePeriodEnd().orElseThrow();
    if (gracePeriodEnd.isBefore(now.minus(UNMOUNT_TIMEOUT))) {
      conditions.add(STUCK);
    }
    return VolumeHealthReport.of(conditions);
  }

  /**
   * Whether an earlier condition is reported again. That applies to the faults of the mount checks,
   * except {@code UnmountStuck}, which is computed anew in each round.
   */
  private static boolean isCarriedOver(VolumeHealthCondition condition) {
    return PodView.REASONS.contains(condition.reason())
        && !AgentReason.UNMOUNT_STUCK.matches(condition);
  }
}

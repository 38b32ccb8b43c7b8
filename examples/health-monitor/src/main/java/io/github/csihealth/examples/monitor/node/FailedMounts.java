package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import io.github.csihealth.examples.monitor.node.discovery.AwaitedVolume;
import io.github.csihealth.examples.monitor.node.discovery.Handovers;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.model.Pod;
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
    if (health.has(INACCESSIBLE) && hasClaim(volume.spec())) {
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
   * fault. The result depends on how long the pod has waited:
   *
   * <ul>
   *   <li>Before the timeout, only a PV with a recent fault is reported, as {@code MountFailed}, so
   *       that recreating its pod does not hide an outage.
   *   <li>After the timeout, the volume is {@code VolumeInUse} while another pod holds it, which is
   *       normal in a rolling update. Otherwise it is {@code MountFailed}.
   * </ul>
   *
   * @return the volume with its condition; empty if its pod may be starting normally, or if the
   *     volume is not known to be a CSI volume
   */
  Optional<NodeMetrics.Volume> check(AwaitedVolume volume, Instant now)
      throws InterruptedException {
    Optional<String> driverOfRecentFault = driverOfRecentFault(volume);
    if (!isOverdue(volume, now)) {
      return driverOfRecentFault.isPresent()
          ? Optional.of(recordFailure(volume, driverOfRecentFault.get(), now))
          : Optional.empty();
    }
    // A recent fault identifies a CSI volume even if its PV cannot be read.
    boolean isCsiVolume = volume.hasCsiDriver() || driverOfRecentFault.isPresent();
    if (!isCsiVolume) {
      return Optional.empty();
    }
    String driver = driverOfRecentFault.orElse(volume.driver());
    if (handovers.checkInProgress(volume, now)) {
      return Optional.of(withCondition(volume, driver, IN_USE));
    }
    return Optional.of(recordFailure(volume, driver, now));
  }

  /** Returns the driver of a PV that has a recent fault; empty for any other volume. */
  private Optional<String> driverOfRecentFault(AwaitedVolume volume) {
    if (!hasClaim(volume.spec())) {
      return Optional.empty();
    }
    return Optional.ofNullable(recentFaults.get(volume.name())).map(Fault::driver);
  }

  /** Remembers the fault if the volume is a PV, and returns the volume with {@code MountFailed}. */
  private NodeMetrics.Volume recordFailure(AwaitedVolume volume, String driver, Instant now) {
    if (hasClaim(volume.spec())) {
      recentFaults.put(volume.name(), new Fault(driver, now));
    }
    return withCondition(volume, driver, FAILED);
  }

  private static NodeMetrics.Volume withCondition(
      AwaitedVolume volume, String driver, VolumeHealthCondition condition) {
    return new NodeMetrics.Volume(volume.pod(), volume.spec(), driver, List.of(condition));
  }

  private static boolean hasClaim(Pod.Volume volume) {
    return !volume.claimName().isEmpty();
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

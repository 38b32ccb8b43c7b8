package io.github.csihealth.examples.monitor.node;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.csi.mount.MountInspection;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Runs the mount checks from the agent's container, which sees the mounts but does not manage them.
 */
final class MountChecks {

  private final MountHealth mounts;
  private final Duration settleTime;

  /**
   * The intended access of each mount in this round. {@link #mounts} reads it during the checks.
   */
  private Map<Path, VolumeAccess> accessByPath = Map.of();

  private Map<Path, VolumeHealthReport> lastReports = Map.of();

  MountChecks(MountHealth mounts, Duration settleTime) {
    this.mounts =
        mounts.withAccess(path -> accessByPath.getOrDefault(path, VolumeAccess.READ_ONLY));
    this.settleTime = settleTime;
  }

  /**
   * Checks the mounts, and rechecks each new fault after the settle time, because the kubelet
   * unmounts the volumes of a completed pod before the API server shows that it has completed.
   */
  Map<Path, VolumeHealthReport> check(Map<Path, VolumeAccess> volumes)
      throws ExitException, InterruptedException {
    Set<Path> paths = volumes.keySet();
    exitIfStuckInUnusedMount(paths);
    accessByPath = volumes;
    var reports = new HashMap<>(checkNow(paths));
    Set<Path> newFaults = pathsWithNewFaults(reports);
    if (!newFaults.isEmpty()) {
      Thread.sleep(settleTime);
      reports.putAll(checkNow(newFaults));
    }
    lastReports = reports;
    return reports;
  }

  private Set<Path> pathsWithNewFaults(Map<Path, VolumeHealthReport> reports) {
    return Set.copyOf(
        Maps.filterEntries(reports, each -> isNewFault(each.getKey(), each.getValue())).keySet());
  }

  private boolean isNewFault(Path path, VolumeHealthReport report) {
    return !report.isHealthy() && !report.equals(lastReports.get(path));
  }

  /**
   * Exits if a check is stuck in a mount that is no longer in use. A thread in a hung call keeps
   * the mount busy, on the host too, and only exiting ends the call.
   */
  private void exitIfStuckInUnusedMount(Set<Path> inUse) throws ExitException {
    Set<Path> unhealthy =
        Maps.filterValues(lastReports, report -> !report.faults().isEmpty()).keySet();
    for (Path path : Sets.difference(unhealthy, inUse)) {
      if (mounts.inspectAll(List.of(path)).values().stream().anyMatch(MountInspection::isStuck)) {
        throw new ExitException(
            Code.MOUNT_HELD,
            "a check is stuck in "
                + path
                + "; exiting so that the kubelet can unmount it. The agent must be restarted, which"
                + " a DaemonSet does");
      }
    }
  }

  private Map<Path, VolumeHealthReport> checkNow(Set<Path> paths) {
    return Maps.transformEntries(mounts.inspectAll(paths), this::correctForAgentContainer);
  }

  /**
   * Returns the report of an inspection. If the result is only due to what the agent's own
   * container can see or access, returns {@code CheckFailed} with an explanation instead.
   */
  private VolumeHealthReport correctForAgentContainer(Path path, MountInspection inspection) {
    VolumeHealthReport report = inspection.report();
    boolean seemsGone =
        MountFault.SOURCE_DELETED.isIn(report) || MountFault.DEVICE_MISSING.isIn(report);
    if (seemsGone && isDanglingLink(path)) {
      return MountFault.CHECK_FAILED.report(
          "the driver publishes a link whose target the agent cannot see");
    }
    if (isDenied(report) && isFuse(inspection)) {
      return MountFault.CHECK_FAILED.report(
          "Permission denied: a FUSE mount without allow_other admits only the user and group that mounted it. For root's, set the chart's securityContext.runAsGroup=0");
    }
    return report;
  }

  private static boolean isDenied(VolumeHealthReport report) {
    return report.faults().isEmpty()
        && report.unknownConditions().stream()
            .anyMatch(condition -> condition.message().contains("Permission denied"));
  }

  private static boolean isFuse(MountInspection inspection) {
    return inspection.layers().stream().anyMatch(layer -> layer.type().startsWith("fuse"));
  }

  /**
   * Whether a path is a dangling symbolic link. Unlike lstat, readlink does not enter a mounted
   * file system.
   */
  private static boolean isDanglingLink(Path path) {
    try {
      return Files.notExists(path.resolveSibling(Files.readSymbolicLink(path)));
    } catch (IOException e) {
      return false;
    }
  }
}

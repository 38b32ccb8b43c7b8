package io.github.csihealth.examples.monitor.node.containers;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Maps;
import com.google.common.collect.Streams;
import io.github.csihealth.csi.mount.MountEntry;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts.Use;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * One volume as the containers of its pod see it.
 *
 * @param checks the results for the {@link NodeVolume#paths}
 * @param known the last known health of the volume
 * @param tables the mount table of each running container that uses the volume
 */
public record PodView(
    NodeVolume volume,
    HostMounts host,
    Map<Path, VolumeHealthReport> checks,
    VolumeHealthStatus known,
    Map<Use, List<MountEntry>> tables) {

  /** The reasons of all conditions that come from the agent's own checks, and not from a driver. */
  public static final Set<String> REASONS =
      Streams.concat(
              Stream.of(MountFault.values()).map(MountFault::reason),
              Stream.of(AgentReason.values()).map(AgentReason::reason))
          .collect(ImmutableSet.toImmutableSet());

  private static final String LOST_WRITES =
      "a container writes to the node's disk instead of the volume; copy that data out before the pod restarts";

  /** What a container has at the mount path of a volume. */
  private enum ContainerMount {
    /** The host's current mount. */
    CURRENT,
    /** A mount that the host no longer has, and that worked when it was last seen. */
    DETACHED,
    /** A mount that the host no longer has, and that has failed. */
    BROKEN,
    /** The directory on the node's disk, because nothing was mounted when the container started. */
    HOST_DIRECTORY
  }

  /** Returns the report of the host's mount, corrected for what the containers hold. */
  VolumeHealthReport report() {
    VolumeHealthReport ofVolume =
        host.isMounted(volume.path()) ? reportWithHostMount() : reportWithoutHostMount();
    VolumeHealthReport report = withSubPaths(ofVolume);
    if (MountFault.READ_ONLY.isIn(report) && !report.isUnknown() && isWritableDespiteTheHost()) {
      return withoutReadOnly(report);
    }
    return report;
  }

  private static VolumeHealthReport withoutReadOnly(VolumeHealthReport report) {
    return VolumeHealthReport.of(
        report.faults().stream()
            .filter(condition -> !condition.reason().equals(MountFault.READ_ONLY.reason()))
            .toList());
  }

  private VolumeHealthReport hostReport() {
    return Objects.requireNonNull(checks.get(volume.path()));
  }

  private VolumeHealthReport reportWithoutHostMount() {
    List<ContainerMount> mounts = tables.keySet().stream().map(this::containerMountOf).toList();
    if (mounts.isEmpty()) {
      return hostReport();
    }
    if (mounts.contains(ContainerMount.HOST_DIRECTORY)) {
      return MountFault.MISSING.report("nothing is mounted, so " + LOST_WRITES);
    }
    boolean areAllRunning = mounts.size() == volume.uses().size();
    if (areAllRunning && mounts.stream().allMatch(ContainerMount.DETACHED::equals)) {
      return VolumeHealthReport.of(
          AgentReason.HOST_MOUNT_MISSING.condition(
              DEGRADED,
              "the containers still hold the volume, but the host has lost its mount, so the next container start is at risk"));
    }
    return MountFault.MISSING.report(
        "nothing is mounted on the host, and the next container start would get an empty directory");
  }

  private VolumeHealthReport reportWithHostMount() {
    Map<Use, ContainerMount> mounts = Maps.toMap(tables.keySet(), this::containerMountOf);
    List<String> outdatedContainers =
        mounts.keySet().stream()
            .filter(use -> mounts.get(use) != ContainerMount.CURRENT)
            .map(use -> use.container().name())
            .distinct()
            .toList();
    if (outdatedContainers.isEmpty()) {
      return hostReport();
    }
    boolean losesWrites = mounts.containsValue(ContainerMount.HOST_DIRECTORY);
    boolean isInaccessible = losesWrites || mounts.containsValue(ContainerMount.BROKEN);
    VolumeHealthCondition restart =
        AgentReason.RESTART_REQUIRED.condition(
            isInaccessible ? INACCESSIBLE : DEGRADED,
            "the host has a new mount that container "
                + String.join(" and ", outdatedContainers)
                + " cannot see, so the pod needs a restart"
                + (losesWrites ? "; " + LOST_WRITES : ""));
    return VolumeHealthReport.combine(List.of(hostReport(), VolumeHealthReport.of(restart)));
  }

  /**
   * Adds the conditions of subPath mounts. The kubelet mounts a subPath when its container starts,
   * and again if it has changed.
   */
  private VolumeHealthReport withSubPaths(VolumeHealthReport report) {
    var ofSubPaths = new ArrayList<VolumeHealthReport>();
    for (Use use : volume.uses()) {
      if (use.isSubPath() && host.isMounted(volume.pathOf(use))) {
        ofSubPaths.addAll(additionalReportsOf(use, report));
      }
    }
    if (ofSubPaths.isEmpty()) {
      return report;
    }
    return VolumeHealthReport.combine(
        Stream.concat(Stream.of(report), ofSubPaths.stream()).toList());
  }

  /**
   * Returns a report for each condition of a mounted subPath that the volume does not have itself.
   */
  private List<VolumeHealthReport> additionalReportsOf(Use subPath, VolumeHealthReport ofVolume) {
    VolumeHealthReport check = Objects.requireNonNull(checks.get(volume.pathOf(subPath)));
    String where =
        "subPath at " + subPath.mountPath() + " in container " + subPath.container().name() + ": ";
    return check.conditions().stream()
        .filter(found -> !hasSameStatusAndReason(ofVolume, found))
        // Drop MountMissing: the subPath is mounted now, so that happened after its check.
        .filter(found -> !found.reason().equals(MountFault.MISSING.reason()))
        .map(found -> VolumeHealthReport.of(found.with(found.reason(), where + found.message())))
        .toList();
  }

  private static boolean hasSameStatusAndReason(
      VolumeHealthReport report, VolumeHealthCondition condition) {
    // Unlike equals, compareTo ignores the message.
    return report.faults().stream().anyMatch(other -> other.compareTo(condition) == 0);
  }

  /**
   * Whether the containers can write although the host's mount is read-only. The flag belongs to
   * one mount: a runtime may clear it, and a remount does not propagate.
   */
  private boolean isWritableDespiteTheHost() {
    boolean isReadOnlyOnHost = host.topAt(volume.path()).filter(MountEntry::isReadOnly).isPresent();
    return isReadOnlyOnHost
        && !tables.isEmpty()
        && volume.uses().stream().allMatch(this::hasIntendedAccess);
  }

  private boolean hasIntendedAccess(Use use) {
    return use.isReadOnly() || mountsAt(use).anyMatch(mount -> !mount.isReadOnly());
  }

  /** Returns the mounts that the container has at the mount path of this use. */
  private Stream<MountEntry> mountsAt(Use use) {
    return tableOf(use).stream().filter(mount -> mount.point().equals(use.mountPath()));
  }

  private List<MountEntry> tableOf(Use use) {
    return tables.getOrDefault(use, List.of());
  }

  private ContainerMount containerMountOf(Use use) {
    if (holdsCurrentMount(use)) {
      return ContainerMount.CURRENT;
    }
    MountEntry plainDirectory = host.plainDirectoryAt(volume.path());
    if (tableOf(use).stream().anyMatch(mount -> HostMounts.isIn(mount, plainDirectory))) {
      return ContainerMount.HOST_DIRECTORY;
    }
    return isOldMountBroken(use) ? ContainerMount.BROKEN : ContainerMount.DETACHED;
  }

  private boolean holdsCurrentMount(Use use) {
    Optional<MountEntry> hostMount = host.topAt(volume.pathOf(use));
    if (hostMount.isEmpty()) {
      // A subPath without a mount to compare with counts as current while its volume is mounted.
      return use.isSubPath() && host.isMounted(volume.path());
    }
    if (tableOf(use).stream().noneMatch(hostMount.get()::showsSameAs)) {
      return false;
    }
    // The host's mount of a subPath can itself be left over from an earlier mount of the volume.
    return !use.isSubPath() || host.isPartOf(hostMount.get(), volume.path());
  }

  /** Whether the mount that the container holds, and the host no longer has, has failed. */
  private boolean isOldMountBroken(Use use) {
    boolean wasInaccessible =
        known.conditions().stream()
            .anyMatch(last -> last.status() == INACCESSIBLE && REASONS.contains(last.reason()));
    // A FUSE mount always counts as failed. It leaves the host because its daemon has died, often
    // between two rounds.
    boolean isFuse = host.hasFuseAt(volume.path()) || mountsAt(use).anyMatch(HostMounts::isFuse);
    return wasInaccessible || isFuse || mountsAt(use).anyMatch(HostMounts::isDeleted);
  }
}

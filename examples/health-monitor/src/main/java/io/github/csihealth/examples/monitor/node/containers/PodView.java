package io.github.csihealth.examples.monitor.node.containers;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;

import com.google.common.collect.ImmutableSet;
import com.google.common.collect.Maps;
import com.google.common.collect.Streams;
import io.github.csihealth.csi.mount.MountEntry;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.MountReasons;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts.Use;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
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
 * @param known its last known health
 * @param tables the mount table of each running container that uses it
 */
public record PodView(
    NodeVolume volume,
    HostMounts host,
    Map<Path, VolumeHealthReport> checks,
    VolumeHealthStatus known,
    Map<Use, List<MountEntry>> tables) {

  /** The reasons that this class can report. */
  public static final Set<String> REASONS =
      Streams.concat(
              MountReasons.all().stream(), Stream.of(AgentReason.values()).map(AgentReason::reason))
          .collect(ImmutableSet.toImmutableSet());

  private static final String LOST_WRITES =
      "a container writes to the node's disk instead of the volume; copy that data out before the pod restarts";

  /** What a container has at a mount path, the worst last. */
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

  VolumeHealthReport report() {
    VolumeHealthReport report =
        withSubPaths(host.topAt(volume.path()).isPresent() ? ofMounted() : ofMissing());
    return MountFault.READ_ONLY.isIn(report) && !report.isUnknown() && isWritableDespiteTheHost()
        ? VolumeHealthReport.of(
            report.conditions().stream()
                .filter(found -> !found.reason().equals(MountFault.READ_ONLY.reason()))
                .toList())
        : report;
  }

  private VolumeHealthReport ofHost() {
    return Objects.requireNonNull(checks.get(volume.path()));
  }

  private VolumeHealthReport ofMissing() {
    List<ContainerMount> mounts = tables.keySet().stream().map(this::containerMountOf).toList();
    if (mounts.isEmpty()) {
      return ofHost();
    }
    if (mounts.contains(ContainerMount.HOST_DIRECTORY)) {
      return MountFault.MISSING.report("nothing is mounted, so " + LOST_WRITES);
    }
    return mounts.size() == volume.uses().size()
            && mounts.stream().allMatch(ContainerMount.DETACHED::equals)
        ? VolumeHealthReport.of(
            AgentReason.HOST_MOUNT_MISSING.condition(
                DEGRADED,
                "the containers still hold the volume, but the host has lost its mount, so the next container start is at risk"))
        : MountFault.MISSING.report(
            "nothing is mounted on the host, and the next container start would get an empty directory");
  }

  private VolumeHealthReport ofMounted() {
    Map<Use, ContainerMount> mounts = Maps.toMap(tables.keySet(), this::containerMountOf);
    List<String> containers =
        mounts.keySet().stream()
            .filter(use -> mounts.get(use) != ContainerMount.CURRENT)
            .map(use -> use.container().name())
            .distinct()
            .toList();
    if (containers.isEmpty()) {
      return ofHost();
    }
    VolumeHealthCondition restart =
        AgentReason.RESTART_REQUIRED.condition(
            Collections.max(mounts.values()) != ContainerMount.DETACHED ? INACCESSIBLE : DEGRADED,
            "the host has a new mount that container "
                + String.join(" and ", containers)
                + " cannot see, so the pod needs a restart"
                + (mounts.containsValue(ContainerMount.HOST_DIRECTORY) ? "; " + LOST_WRITES : ""));
    return VolumeHealthReport.combine(List.of(ofHost(), VolumeHealthReport.of(restart)));
  }

  /**
   * Adds the conditions of subPath mounts. The kubelet mounts a subPath when its container starts,
   * and again if it has changed.
   */
  private VolumeHealthReport withSubPaths(VolumeHealthReport report) {
    var all = new ArrayList<>(List.of(report));
    for (Use use : volume.uses()) {
      if (use.isSubPath() && host.topAt(volume.pathOf(use)).isPresent()) {
        VolumeHealthReport own = Objects.requireNonNull(checks.get(volume.pathOf(use)));
        String where =
            "subPath at " + use.mountPath() + " in container " + use.container().name() + ": ";
        Stream.concat(own.conditions().stream(), own.unknownConditions().stream())
            .filter(
                found ->
                    report.conditions().stream().noneMatch(other -> other.compareTo(found) == 0))
            // The subPath was mounted after it was checked.
            .filter(found -> !found.reason().equals(MountFault.MISSING.reason()))
            .forEach(
                found ->
                    all.add(
                        VolumeHealthReport.of(
                            found.with(found.reason(), where + found.message()))));
      }
    }
    return all.size() == 1 ? report : VolumeHealthReport.combine(all);
  }

  /**
   * Whether the containers can write although the host's mount is read-only. The flag belongs to
   * one mount: a runtime may clear it, and a remount does not propagate.
   */
  private boolean isWritableDespiteTheHost() {
    return host.topAt(volume.path()).filter(MountEntry::isReadOnly).isPresent()
        && !tables.isEmpty()
        && volume.uses().stream()
            .allMatch(
                use -> use.isReadOnly() || mountsAt(use).anyMatch(mount -> !mount.isReadOnly()));
  }

  private Stream<MountEntry> mountsAt(Use use) {
    return tables.getOrDefault(use, List.of()).stream()
        .filter(mount -> mount.point().equals(use.mountPath()));
  }

  private ContainerMount containerMountOf(Use use) {
    List<MountEntry> table = tables.getOrDefault(use, List.of());
    Optional<MountEntry> top = host.topAt(volume.pathOf(use));
    boolean isCurrent =
        top.map(
                mount ->
                    table.stream().anyMatch(mount::showsSameAs)
                        && (!use.isSubPath() || host.isPartOf(mount, volume.path())))
            .orElseGet(() -> use.isSubPath() && host.topAt(volume.path()).isPresent());
    if (isCurrent) {
      return ContainerMount.CURRENT;
    }
    MountEntry bare = host.bare(volume.path());
    if (table.stream().anyMatch(mount -> HostMounts.isIn(mount, bare))) {
      return ContainerMount.HOST_DIRECTORY;
    }
    boolean hasFailed =
        known.conditions().stream()
            .anyMatch(last -> last.status() == INACCESSIBLE && REASONS.contains(last.reason()));
    // A FUSE mount leaves the host because its daemon has died, often between two rounds.
    return hasFailed
            || host.topAt(volume.path()).filter(HostMounts::isFuse).isPresent()
            || mountsAt(use)
                .anyMatch(mount -> HostMounts.isFuse(mount) || HostMounts.isDeleted(mount))
        ? ContainerMount.BROKEN
        : ContainerMount.DETACHED;
  }
}

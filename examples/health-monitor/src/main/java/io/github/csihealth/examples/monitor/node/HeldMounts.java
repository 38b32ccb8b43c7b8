package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.model.VolumeHealthStatusType.UNKNOWN;

import com.google.common.collect.ImmutableSet;
import io.github.csihealth.csi.mount.MountEntry;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.examples.monitor.node.ContainerProcesses.Instance;
import io.github.csihealth.examples.monitor.node.PodMounts.Use;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * Turns the checks of the host's mounts into what the containers see. A container keeps the mount
 * that the host had when it started, whatever happens on the host afterwards.
 */
final class HeldMounts {

  /** The reasons that this class can report. */
  static final Set<String> REASONS =
      Stream.concat(
              Stream.of(MountFault.values()).map(MountFault::reason),
              Stream.of(AgentReason.values()).map(AgentReason::reason))
          .collect(ImmutableSet.toImmutableSet());

  private static final String LOST_WRITES =
      "a container writes to the node's disk instead of the volume; copy that data out before the pod restarts";

  /** What a container has at a mount path, the worst last. */
  private enum Hold {
    /** What the host has. */
    CURRENT,
    /** A mount that the host no longer has, and that worked when it was last seen. */
    EARLIER,
    /** Such a mount that has failed. */
    BROKEN,
    /** The directory on the node's disk, because nothing was mounted when it started. */
    BARE
  }

  private final Path proc;
  private final Path kubelet;
  private final ContainerProcesses processes;
  private final PresumedMounts presumed = new PresumedMounts();

  HeldMounts(Path proc, Path kubelet) {
    this.proc = proc;
    this.kubelet = kubelet;
    processes = new ContainerProcesses(proc);
  }

  /**
   * Call this after the checks, so that a new mount cannot vouch for the one that it replaced.
   *
   * @param checks of the {@link NodeVolume#paths}
   * @param health what is known of a volume so far
   * @return a report for each volume, by its path
   */
  Map<Path, VolumeHealthReport> judge(
      List<NodeVolume> volumes,
      Map<Path, VolumeHealthReport> checks,
      Function<NodeVolume, VolumeHealthStatus> health)
      throws IOException {
    var host = new HostMounts(proc, kubelet);
    processes.startRound(
        volumes.stream()
            .flatMap(volume -> running(volume).map(use -> instanceOf(volume, use, host)))
            .collect(ImmutableSet.toImmutableSet()));
    presumed.retain(volumes);
    var reports = new HashMap<Path, VolumeHealthReport>();
    for (NodeVolume volume : volumes) {
      reports.put(volume.path(), judge(volume, checks, health.apply(volume), host));
    }
    return reports;
  }

  private VolumeHealthReport judge(
      NodeVolume volume,
      Map<Path, VolumeHealthReport> checks,
      VolumeHealthStatus known,
      HostMounts host) {
    VolumeHealthReport ofHost = Objects.requireNonNull(checks.get(volume.path()));
    boolean isMounted = host.topAt(volume.path()).isPresent();
    boolean isMissing = !isMounted && MountFault.MISSING.isIn(ofHost);
    if (!isMounted && !isMissing) { // Such as a symbolic link, which no mount table shows.
      return withSubPaths(ofHost, volume, checks, host);
    }
    var holds = new LinkedHashMap<Use, Hold>();
    var unableToWrite =
        new ArrayList<>(volume.uses().stream().filter(use -> !use.isReadOnly()).toList());
    boolean isOnHost = presumed.wasMounted(volume, isMounted);
    for (Use use : running(volume).toList()) {
      // A raw block volume is a device file in the container, and no mount.
      Optional<List<MountEntry>> seen =
          processes
              .mountsOf(instanceOf(volume, use, host))
              .filter(table -> !use.mountPath().isEmpty());
      isOnHost |= seen.isPresent();
      List<MountEntry> table =
          seen.orElseGet(
              () ->
                  presumed.mountsOf(
                      volume, use, host, hasOutlivedItsMount(use, known, ofHost, volume, host)));
      holds.put(use, holdOf(volume, use, table, host, known));
      if (table.stream()
          .anyMatch(mount -> mount.point().equals(use.mountPath()) && !mount.isReadOnly())) {
        unableToWrite.remove(use);
      }
    }
    if (isMissing && !isOnHost && volume.mounts().mayRunInAGuest()) {
      return VolumeHealthReport.of(
          AgentReason.IN_GUEST.condition(
              UNKNOWN,
              "runtime class "
                  + volume.mounts().runtimeClass()
                  + " mounts it where the node cannot check it"));
    }
    VolumeHealthReport report =
        withSubPaths(
            isMissing ? ofMissing(ofHost, volume, holds.values()) : ofMounted(ofHost, holds),
            volume,
            checks,
            host);
    return !holds.isEmpty()
            && unableToWrite.isEmpty()
            && host.topAt(volume.path()).filter(MountEntry::isReadOnly).isPresent()
        ? withoutReadOnly(report)
        : report;
  }

  /** The flag belongs to one mount: a runtime may clear it, and a remount does not propagate. */
  private static VolumeHealthReport withoutReadOnly(VolumeHealthReport report) {
    return MountFault.READ_ONLY.isIn(report) && !report.isUnknown()
        ? VolumeHealthReport.of(
            report.conditions().stream()
                .filter(found -> !found.reason().equals(MountFault.READ_ONLY.reason()))
                .toList())
        : report;
  }

  private static VolumeHealthReport ofMissing(
      VolumeHealthReport ofHost, NodeVolume volume, Collection<Hold> holds) {
    if (holds.isEmpty()) {
      return ofHost;
    }
    if (holds.contains(Hold.BARE)) {
      return MountFault.MISSING.report("nothing is mounted, so " + LOST_WRITES);
    }
    return holds.size() == volume.uses().size() && holds.stream().allMatch(Hold.EARLIER::equals)
        ? VolumeHealthReport.of(
            AgentReason.HOST_MOUNT_MISSING.condition(
                DEGRADED,
                "the containers still hold the volume, but the host has lost its mount, so the next container start is at risk"))
        : MountFault.MISSING.report(
            "nothing is mounted on the host, and the next container start would get an empty directory");
  }

  private static VolumeHealthReport ofMounted(VolumeHealthReport ofHost, Map<Use, Hold> holds) {
    List<String> containers =
        holds.keySet().stream()
            .filter(use -> holds.get(use) != Hold.CURRENT)
            .map(use -> use.container().name())
            .distinct()
            .toList();
    if (containers.isEmpty()) {
      return ofHost;
    }
    VolumeHealthCondition restart =
        AgentReason.RESTART_REQUIRED.condition(
            Collections.max(holds.values()) != Hold.EARLIER ? INACCESSIBLE : DEGRADED,
            "the host has a new mount that container "
                + String.join(" and ", containers)
                + " cannot see, so the pod needs a restart"
                + (holds.containsValue(Hold.BARE) ? "; " + LOST_WRITES : ""));
    return VolumeHealthReport.combine(List.of(ofHost, VolumeHealthReport.of(restart)));
  }

  /** The kubelet mounts a subPath when its container starts, and again if it has changed. */
  private static VolumeHealthReport withSubPaths(
      VolumeHealthReport report,
      NodeVolume volume,
      Map<Path, VolumeHealthReport> checks,
      HostMounts host) {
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
            // It has been mounted only since its check.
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

  private static Hold holdOf(
      NodeVolume volume,
      Use use,
      List<MountEntry> table,
      HostMounts host,
      VolumeHealthStatus known) {
    Optional<MountEntry> top = host.topAt(volume.pathOf(use));
    boolean isCurrent =
        top.map(
                mount ->
                    table.stream().anyMatch(mount::showsSameAs)
                        && (!use.isSubPath() || host.isPartOf(mount, volume.path())))
            .orElseGet(() -> use.isSubPath() && host.topAt(volume.path()).isPresent());
    if (isCurrent) {
      return Hold.CURRENT;
    }
    MountEntry bare = host.bare(volume.path());
    if (table.stream().anyMatch(mount -> HostMounts.isIn(mount, bare))) {
      return Hold.BARE;
    }
    boolean hasFailed =
        known.conditions().stream()
            .anyMatch(last -> last.status() == INACCESSIBLE && REASONS.contains(last.reason()));
    // A FUSE mount leaves the host because its daemon has died, often between two rounds.
    return hasFailed
            || host.topAt(volume.path()).filter(HeldMounts::isFuse).isPresent()
            || table.stream()
                .anyMatch(
                    mount ->
                        mount.point().equals(use.mountPath())
                            && (isFuse(mount) || PresumedMounts.isDeleted(mount)))
        ? Hold.BROKEN
        : Hold.EARLIER;
  }

  /** Whether the health from before a restart shows that the host no longer has its mount. */
  private static boolean hasOutlivedItsMount(
      Use use,
      VolumeHealthStatus known,
      VolumeHealthReport ofHost,
      NodeVolume volume,
      HostMounts host) {
    Instant since = known.lastTransitionTime();
    boolean isRevived = // A dead FUSE mount never works again.
        known.get(INACCESSIBLE, MountFault.DISCONNECTED.reason()).isPresent()
            && !MountFault.DISCONNECTED.isIn(ofHost)
            && !use.isPropagated()
            && host.topAt(volume.path()).filter(HeldMounts::isFuse).isPresent();
    boolean isStillMissing =
        known.conditions().stream().anyMatch(AgentReason.HOST_MOUNT_MISSING::isOf)
            && MountFault.MISSING.isIn(ofHost);
    return since != null
        && !use.container().startedAt().isAfter(since)
        && (isRevived
            || isStillMissing
            || known.conditions().stream().anyMatch(AgentReason.RESTART_REQUIRED::isOf));
  }

  private static boolean isFuse(MountEntry mount) {
    return mount.type().startsWith("fuse");
  }

  private static Stream<Use> running(NodeVolume volume) {
    return volume.uses().stream().filter(use -> use.container().isRunning());
  }

  private static Instance instanceOf(NodeVolume volume, Use use, HostMounts host) {
    Path logs =
        host.podDirectory(volume.pod().uid()).resolve("containers/" + use.container().name());
    return new Instance(use.container(), host.bare(logs));
  }
}

package io.github.csihealth.examples.monitor.node;

import io.github.csihealth.examples.monitor.node.containers.HostMounts;
import io.github.csihealth.examples.monitor.node.discovery.AwaitedVolume;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.VolumeDiscovery;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The volumes of the pods that wait to start, in one round. Such a pod has no sandbox yet. A dead
 * mount can be the cause, because the kubelet first applies the pod's {@code fsGroup} to the mount.
 *
 * @param mounted the volumes that get the mount checks
 * @param unmounted the volumes that are left to {@link FailedMounts}
 */
record WaitingVolumes(List<NodeVolume> mounted, List<AwaitedVolume> unmounted) {
  static final WaitingVolumes NONE = new WaitingVolumes(List.of(), List.of());

  WaitingVolumes {
    mounted = List.copyOf(mounted);
    unmounted = List.copyOf(unmounted);
  }

  /** Looks up the volumes that are mounted, and reports failed lookups to the listener. */
  static WaitingVolumes find(
      List<AwaitedVolume> volumes,
      HostMounts host,
      VolumeDiscovery discovery,
      VolumeDiscovery.Listener listener)
      throws InterruptedException {
    var mounted = new ArrayList<NodeVolume>();
    var unmounted = new ArrayList<AwaitedVolume>();
    for (AwaitedVolume volume : volumes) {
      if (volume.paths().stream().noneMatch(path -> isPublished(path, host))) {
        unmounted.add(volume);
        continue;
      }
      try {
        discovery.find(volume.pod(), volume.spec(), listener).ifPresent(mounted::add);
      } catch (IOException e) {
        // The kubelet removes its files when the driver has failed, even if a mount is left.
        unmounted.add(volume);
      }
    }
    return new WaitingVolumes(mounted, unmounted);
  }

  /**
   * Whether a path is a mount or a symbolic link, which some drivers publish instead. The mount
   * table is tested first, because a stat on a mount can hang.
   */
  private static boolean isPublished(Path path, HostMounts host) {
    return host.isMounted(path) || Files.isSymbolicLink(path);
  }

  /**
   * Returns a copy without the volumes that have been unmounted since {@link #find}, as happens
   * when a pod completes.
   */
  WaitingVolumes withoutLostMounts(HostMounts host) {
    return new WaitingVolumes(
        mounted.stream().filter(volume -> isPublished(volume.path(), host)).toList(), unmounted);
  }

  /** Returns a report for each mounted path, with the conditions of all volumes that share it. */
  Map<Path, VolumeHealthReport> combineByPath(Map<NodeVolume, VolumeHealthReport> reports) {
    var combined = new HashMap<Path, VolumeHealthReport>();
    for (NodeVolume volume : mounted) {
      combined.merge(
          volume.path(),
          Objects.requireNonNull(reports.get(volume)),
          (one, other) -> VolumeHealthReport.combine(List.of(one, other)));
    }
    return combined;
  }

  /** Returns the mounted volumes that have a condition, given the checks by path. */
  List<NodeMetrics.Volume> mountedWithConditions(Map<Path, VolumeHealthReport> checks) {
    var volumes = new ArrayList<NodeMetrics.Volume>();
    for (NodeVolume volume : mounted) {
      VolumeHealthReport check = Objects.requireNonNull(checks.get(volume.path()));
      if (!check.isHealthy()) {
        volumes.add(
            new NodeMetrics.Volume(
                volume.pod(), volume.spec(), volume.driver(), check.conditions()));
      }
    }
    return volumes;
  }
}

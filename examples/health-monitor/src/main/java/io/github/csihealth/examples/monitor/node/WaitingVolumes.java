package io.github.csihealth.examples.monitor.node;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import io.github.csihealth.examples.monitor.node.containers.HostMounts;
import io.github.csihealth.examples.monitor.node.discovery.AwaitedVolume;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.VolumeDiscovery;
import io.github.csihealth.model.VolumeHealthReport;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The volumes of the pods that have no sandbox, in one round. Each is either mounted and checked,
 * or left to {@link FailedMounts}. A dead mount can be why there is no sandbox: the kubelet first
 * applies the pod's {@code fsGroup} to it.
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

  /** Some drivers publish a link. The table comes first, because a stat on a mount can hang. */
  private static boolean isPublished(Path path, HostMounts host) {
    return host.topAt(path).isPresent() || Files.isSymbolicLink(path);
  }

  /** Returns a copy without the volumes that were unmounted since, as when a pod completes. */
  WaitingVolumes withoutLostMounts(HostMounts host) {
    return new WaitingVolumes(
        mounted.stream().filter(volume -> isPublished(volume.path(), host)).toList(), unmounted);
  }

  /** Returns the mounted volumes that have a condition, given the checks by path. */
  List<NodeMetrics.Volume> findings(Map<Path, VolumeHealthReport> checks) {
    var volumes = new ArrayList<NodeMetrics.Volume>();
    for (NodeVolume volume : mounted) {
      VolumeHealthReport check = Objects.requireNonNull(checks.get(volume.path()));
      var findings =
          ImmutableList.copyOf(Iterables.concat(check.conditions(), check.unknownConditions()));
      if (!findings.isEmpty()) {
        volumes.add(new NodeMetrics.Volume(volume.pod(), volume.spec(), volume.driver(), findings));
      }
    }
    return volumes;
  }
}

package io.github.csihealth.examples.monitor.node;

import com.google.common.collect.ImmutableList;
import com.google.common.collect.Iterables;
import io.github.csihealth.examples.monitor.node.containers.HostMounts;
import io.github.csihealth.examples.monitor.node.discovery.AwaitedVolume;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.VolumeDiscovery;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * The volumes of the pods that have no sandbox, in one round. Each is either mounted and checked,
 * or left to {@link FailedMounts}. A dead mount can be why there is no sandbox: the kubelet first
 * applies the pod's {@code fsGroup} to it.
 */
final class WaitingVolumes {
  private final List<NodeVolume> mounted = new ArrayList<>();
  private final List<AwaitedVolume> unmounted = new ArrayList<>();
  private final VolumeDiscovery discovery;
  private final RoundResults results;

  WaitingVolumes(VolumeDiscovery discovery, RoundResults results) {
    this.discovery = discovery;
    this.results = results;
  }

  void addAll(List<AwaitedVolume> volumes, HostMounts host) throws InterruptedException {
    for (AwaitedVolume volume : volumes) {
      if (volume.paths().stream().anyMatch(path -> isPublished(path, host))) {
        addMounted(volume);
      } else {
        unmounted.add(volume);
      }
    }
  }

  /** Some drivers publish a link. The table comes first, because a stat on a mount can hang. */
  private static boolean isPublished(Path path, HostMounts host) {
    return host.topAt(path).isPresent() || Files.isSymbolicLink(path);
  }

  private void addMounted(AwaitedVolume volume) throws InterruptedException {
    try {
      discovery.find(volume.pod(), volume.spec(), results).ifPresent(mounted::add);
    } catch (IOException e) {
      // The kubelet removes its files when the driver has failed, even if a mount is left.
      unmounted.add(volume);
    }
  }

  /** Returns the volumes to check. */
  List<NodeVolume> mounted() {
    return mounted;
  }

  /** Drops the volumes that were unmounted during their check, as when a pod completes. */
  void retainMounted(HostMounts afterChecks) {
    mounted.removeIf(volume -> !isPublished(volume.path(), afterChecks));
  }

  /** Adds the volumes that have a condition to the results, given the checks by path. */
  void report(Map<Path, VolumeHealthReport> checks, FailedMounts failures, Instant now)
      throws InterruptedException {
    for (NodeVolume volume : mounted) {
      VolumeHealthReport check = Objects.requireNonNull(checks.get(volume.path()));
      failures.forgetIfUsable(volume, check);
      failures.rememberFault(volume, new VolumeHealthStatus(check.conditions(), now), now);
      var findings =
          ImmutableList.copyOf(Iterables.concat(check.conditions(), check.unknownConditions()));
      if (!findings.isEmpty()) {
        results.awaited(
            new NodeMetrics.Volume(volume.pod(), volume.spec(), volume.driver(), findings));
      }
    }
    failures.startRound(unmounted, now);
    for (AwaitedVolume volume : unmounted) {
      failures.judge(volume, now).ifPresent(results::awaited);
    }
  }
}

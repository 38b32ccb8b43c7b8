package io.github.csihealth.examples.monitor.node;

import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.telemetry.Errors;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.examples.monitor.telemetry.NodeMetrics;
import io.github.csihealth.examples.monitor.telemetry.Reminder;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** One round after another: finds the volumes, checks them, and reports to the controller. */
final class VolumeChecks implements AutoCloseable {

  static final String MOUNT = "mount";

  private static final Logger LOG = LoggerFactory.getLogger(VolumeChecks.class);
  private static final Duration MAX_WAIT = Duration.ofSeconds(5);

  private final NodeHealthController controller;
  private final KubeletDirectory kubelet;
  private final Exclusions exclusions;
  private final ClaimCache claims;
  private final ReadOnlyVolumes readOnly;
  private final MountChecks mounts;
  private final Map<String, NodePlugin> plugins;
  private final Duration wait;
  private final Reminder reminder = new Reminder(Duration.ofMinutes(10));

  VolumeChecks(
      NodeHealthController controller,
      KubernetesApi api,
      ReadOnlyVolumes readOnly,
      NodeAgent.Settings settings) {
    this.readOnly = readOnly;
    this.controller = controller;
    kubelet = new KubeletDirectory(settings.kubeletDirectory());
    exclusions = settings.exclusions();
    claims = new ClaimCache(api);
    wait = Comparators.min(MAX_WAIT, settings.interval().dividedBy(4));
    mounts = new MountChecks(settings.mounts(), wait);
    plugins =
        ImmutableMap.copyOf(
            Maps.transformEntries(
                settings.sockets(),
                (name, socket) -> new NodePlugin(name, socket, settings.timeout())));
  }

  /** Returns the volumes that are monitored. */
  List<NodeMetrics.Volume> run() throws ExitException, InterruptedException, ExecutionException {
    var monitored = new ArrayList<NodeMetrics.Volume>();
    List<NodeVolume> volumes = discover(monitored::add);
    var polls =
        CompletableFuture.allOf(
                plugins.values().stream()
                    .map(plugin -> plugin.start(volumes))
                    .toArray(CompletableFuture<?>[]::new))
            .thenApply(done -> true)
            .completeOnTimeout(false, wait.toNanos(), TimeUnit.NANOSECONDS);
    Map<Path, VolumeHealthReport> reports =
        mounts.check(
            volumes.stream()
                .collect(
                    Collectors.toMap(
                        NodeVolume::path,
                        readOnly::accessOf,
                        (one, other) -> one == other ? one : VolumeAccess.AS_MOUNTED)));
    polls.get(); // A slower poll counts in the next round.
    Instant now = Instant.now();
    plugins.forEach((name, plugin) -> controller.reportStorage(name, plugin.storage(), now));
    for (NodeVolume volume : volumes) {
      VolumeHealthReport mount =
          continued(volume, Objects.requireNonNull(reports.get(volume.path())));
      var checks = new HashMap<>(Map.of(MOUNT, mount));
      Optional.ofNullable(plugins.get(volume.driver()))
          .map(plugin -> plugin.report(volume))
          .ifPresent(report -> checks.put("driver", report));
      controller.report(volume.pod().uid(), volume.spec().name(), checks, now);
      warnIfUnknown(volume.pod(), volume.spec(), mount);
      // A driver that is down has one metric of its own, instead of one for each volume.
      VolumeHealthReport known =
          drivers().getOrDefault(volume.driver(), false)
              ? VolumeHealthReport.combine(List.copyOf(checks.values()))
              : mount;
      monitored.add(
          new NodeMetrics.Volume(
              volume.pod(), volume.spec(), volume.driver(), known.unknownConditions()));
    }
    return monitored;
  }

  /** A mount that was hung before a restart does not become merely unresponsive. */
  private VolumeHealthReport continued(NodeVolume volume, VolumeHealthReport report) {
    return controller
        .health(volume.pod().uid(), volume.spec().name())
        .get(VolumeHealthStatusType.INACCESSIBLE, MountFault.HUNG.reason())
        .filter(hung -> MountFault.UNRESPONSIVE.isIn(report))
        .map(VolumeHealthReport::of)
        .orElse(report);
  }

  private List<NodeVolume> discover(Consumer<NodeMetrics.Volume> onUnknown)
      throws ExitException, InterruptedException {
    List<Pod> pods = controller.pods();
    List<Pod> running = pods.stream().filter(Pod::isRunning).toList();
    kubelet.startRound(pods);
    claims.startRound(running);
    var volumes = new ArrayList<NodeVolume>();
    for (Pod pod : running) {
      for (Pod.Volume volume : pod.volumes()) {
        try {
          find(pod, volume)
              .filter(found -> !exclusions.drivers().contains(found.driver()))
              .ifPresentOrElse(volumes::add, () -> controller.ignore(pod.uid(), volume.name()));
        } catch (IOException e) {
          VolumeHealthReport unknown = MountFault.CHECK_FAILED.report(Errors.describe(e));
          warnIfUnknown(pod, volume, unknown);
          onUnknown.accept(
              new NodeMetrics.Volume(
                  pod, volume, volume.inlineDriver(), unknown.unknownConditions()));
        }
      }
    }
    return volumes;
  }

  private Optional<NodeVolume> find(Pod pod, Pod.Volume volume)
      throws IOException, InterruptedException {
    if (exclusions.matches(pod.labels()) || !kubelet.mayHaveCsiVolumes(pod)) {
      return Optional.empty();
    }
    if (volume.claimName().isEmpty()) {
      return kubelet.find(pod, volume, volume.name());
    }
    ClaimCache.Entry claim =
        claims.get(
            pod,
            volume.claimName(),
            known ->
                exclusions.matches(known.labels())
                    || (!exclusions.labels().isEmpty()
                        && !controller.health(pod.uid(), volume.name()).isHealthy()));
    return exclusions.matches(claim.labels())
        ? Optional.empty()
        : kubelet.find(pod, volume, claim.volumeName());
  }

  private void warnIfUnknown(Pod pod, Pod.Volume volume, VolumeHealthReport report) {
    for (VolumeHealthCondition unknown : report.unknownConditions()) {
      if (reminder.isDue(unknown.message())) {
        LOG.warn(
            "cannot check volume {} of Pod {}/{}: {}",
            volume.name(),
            pod.namespace(),
            pod.name(),
            unknown.message());
      }
    }
  }

  /** Whether each driver responded to its last poll. */
  Map<String, Boolean> drivers() {
    return Maps.transformValues(plugins, NodePlugin::isReachable);
  }

  @Override
  public void close() {
    plugins.values().forEach(NodePlugin::close);
  }
}

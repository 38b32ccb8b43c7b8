package io.github.csihealth.examples.monitor.node;

import com.google.common.collect.Comparators;
import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import io.github.csihealth.csi.mount.MountFault;
import io.github.csihealth.csi.mount.VolumeAccess;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.node.containers.HeldMounts;
import io.github.csihealth.examples.monitor.node.containers.HostMounts;
import io.github.csihealth.examples.monitor.node.discovery.AwaitedVolume;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.examples.monitor.node.discovery.VolumeDiscovery;
import io.github.csihealth.examples.monitor.node.lease.AgentReason;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.NodeHealthController;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Runs the rounds of checks: each checks the node's volumes and reports to the controller. */
final class VolumeChecks implements AutoCloseable {

  static final String MOUNT = "mount";

  private static final Duration MAX_WAIT = Duration.ofSeconds(5);

  private final NodeHealthController controller;
  private final VolumeDiscovery discovery;
  private final MountChecks mounts;
  private final HeldMounts held;
  private final Map<String, NodePlugin> plugins;
  private final Duration wait;
  private final FailedMounts failedMounts;

  VolumeChecks(
      NodeHealthController controller,
      VolumeDiscovery discovery,
      FailedMounts failedMounts,
      NodeAgent.Settings settings) {
    this.controller = controller;
    this.discovery = discovery;
    this.failedMounts = failedMounts;
    held = new HeldMounts(Path.of("/proc"), settings.kubeletDirectory());
    wait = Comparators.min(MAX_WAIT, settings.interval().dividedBy(4));
    mounts = new MountChecks(settings.mounts(), wait);
    plugins =
        ImmutableMap.copyOf(
            Maps.transformEntries(
                settings.sockets(),
                (name, socket) -> new NodePlugin(name, socket, settings.timeout())));
  }

  void run(RoundResults results) throws ExitException, InterruptedException, ExecutionException {
    Map<Boolean, List<NodeVolume>> byTermination =
        discovery.startRound(results).stream()
            .collect(Collectors.partitioningBy(volume -> volume.mounts().isTerminating()));
    List<NodeVolume> volumes = Objects.requireNonNull(byTermination.get(false));
    var polls =
        CompletableFuture.allOf(
                plugins.values().stream()
                    .map(plugin -> plugin.start(volumes))
                    .toArray(CompletableFuture<?>[]::new))
            .thenApply(done -> true)
            .completeOnTimeout(false, wait.toNanos(), TimeUnit.NANOSECONDS);
    WaitingVolumes waiting = findWaiting(results);
    Map<Path, VolumeHealthReport> reports =
        checkMounts(Stream.concat(volumes.stream(), waiting.mounted().stream()).toList());
    polls.get(); // A slower poll counts in the next round.
    Instant now = Instant.now();
    plugins.forEach(
        (name, plugin) -> controller.reportStorage(name, plugin.lastPoll().storage(), now));
    for (NodeVolume volume : volumes) {
      VolumeHealthReport mount =
          keepHung(volume, Objects.requireNonNull(reports.get(volume.path())));
      failedMounts.forgetIfUsable(volume, mount);
      NodePlugin plugin = plugins.get(volume.driver());
      if (plugin == null) {
        reportMount(volume, mount, now, results);
      } else {
        reportMountAndDriver(volume, mount, plugin, now, results);
      }
    }
    List<NodeVolume> terminating = Objects.requireNonNull(byTermination.get(true));
    hostMountsFor(terminating)
        .ifPresent(host -> reportTerminating(terminating, host, now, results));
    for (NodeVolume volume : Iterables.concat(byTermination.values())) {
      failedMounts.rememberFault(
          volume, controller.health(volume.pod().uid(), volume.spec().name()), now);
    }
    WaitingVolumes stillWaiting =
        hostMountsFor(waiting.mounted()).map(waiting::withoutLostMounts).orElse(waiting);
    updateRecentFaults(stillWaiting.mounted(), reports, now);
    stillWaiting.findings(reports).forEach(results::awaited);
    reportUnmounted(stillWaiting.unmounted(), now, results);
  }

  private WaitingVolumes findWaiting(RoundResults results) throws InterruptedException {
    List<AwaitedVolume> volumes = discovery.findAwaited();
    Optional<HostMounts> host = hostMountsFor(volumes);
    if (host.isEmpty()) {
      return WaitingVolumes.NONE;
    }
    return WaitingVolumes.find(volumes, host.get(), discovery, results);
  }

  private void updateRecentFaults(
      List<NodeVolume> volumes, Map<Path, VolumeHealthReport> checks, Instant now) {
    for (NodeVolume volume : volumes) {
      VolumeHealthReport check = Objects.requireNonNull(checks.get(volume.path()));
      failedMounts.forgetIfUsable(volume, check);
      failedMounts.rememberFault(volume, new VolumeHealthStatus(check.conditions(), now), now);
    }
  }

  private void reportUnmounted(List<AwaitedVolume> volumes, Instant now, RoundResults results)
      throws InterruptedException {
    failedMounts.startRound(volumes, now);
    for (AwaitedVolume volume : volumes) {
      failedMounts.judge(volume, now).ifPresent(results::awaited);
    }
  }

  /**
   * Reads the mount table, unless there is no volume to judge by it. If it cannot be read, these
   * volumes keep their health, and the checks of the others report the error.
   */
  private Optional<HostMounts> hostMountsFor(List<?> volumes) {
    if (volumes.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(held.readHostMounts());
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  private void reportTerminating(
      List<NodeVolume> volumes, HostMounts host, Instant now, RoundResults results) {
    for (NodeVolume volume : volumes) {
      String pod = volume.pod().uid();
      String name = volume.spec().name();
      Optional<VolumeHealthReport> report =
          TerminatingVolumes.judge(volume, lastKnown(volume), host, now);
      if (report.isEmpty()) {
        controller.ignore(pod, name);
      } else if (!report.get().isHealthy()) {
        controller.report(pod, name, Map.of(MOUNT, report.get()), now);
      }
      if (!controller.health(pod, name).isHealthy()) {
        results.checked(forMetrics(volume, List.of()), List.of());
      }
    }
  }

  private Map<Path, VolumeHealthReport> checkMounts(List<NodeVolume> volumes)
      throws ExitException, InterruptedException {
    var access = new HashMap<Path, VolumeAccess>();
    for (NodeVolume volume : volumes) {
      volume
          .paths()
          .forEach((path, wanted) -> access.merge(path, wanted, VolumeChecks::commonAccess));
    }
    Map<Path, VolumeHealthReport> checks = mounts.check(access);
    try {
      return held.checkContainers(volumes, checks, this::lastKnown);
    } catch (IOException e) {
      return Maps.toMap(
          checks.keySet(), path -> MountFault.CHECK_FAILED.report(Errors.describe(e)));
    }
  }

  /** Returns the access to check for on a path that two volumes of a pod share. */
  private static VolumeAccess commonAccess(VolumeAccess one, VolumeAccess other) {
    return one == other ? one : VolumeAccess.AS_MOUNTED;
  }

  private VolumeHealthStatus lastKnown(NodeVolume volume) {
    VolumeHealthStatus health = controller.health(volume.pod().uid(), volume.spec().name());
    return health.isHealthy()
        ? controller.earlierWarning(volume.pod().uid(), volume.spec().name())
        : health;
  }

  /** Reports a volume whose driver is not polled. */
  private void reportMount(
      NodeVolume volume, VolumeHealthReport mount, Instant now, RoundResults results) {
    List<VolumeHealthCondition> unknown = mount.unknownConditions();
    if (unknown.stream().anyMatch(AgentReason.IN_GUEST::matches)) {
      controller.ignore(volume.pod().uid(), volume.spec().name()); // Drops a stored MountMissing.
    } else {
      controller.report(volume.pod().uid(), volume.spec().name(), Map.of(MOUNT, mount), now);
    }
    results.checked(forMetrics(volume, unknown), unknown);
  }

  /** Reports a volume with the last poll of its driver. */
  private void reportMountAndDriver(
      NodeVolume volume,
      VolumeHealthReport mount,
      NodePlugin plugin,
      Instant now,
      RoundResults results) {
    NodePlugin.Poll poll = plugin.lastPoll();
    VolumeHealthReport ofDriver = poll.report(volume);
    controller.report(
        volume.pod().uid(),
        volume.spec().name(),
        ImmutableMap.of("driver", ofDriver, MOUNT, mount),
        now);

    // A driver that is down has one metric of its own, instead of one for each volume.
    VolumeHealthReport known =
        poll.isReachable() ? VolumeHealthReport.combine(List.of(mount, ofDriver)) : mount;
    boolean hasPollFailed = ofDriver.isUnknown() || poll.storage().isUnknown();
    List<VolumeHealthCondition> unknown =
        hasPollFailed && !mount.isUnknown() ? List.of(plugin.problem()) : mount.unknownConditions();
    results.checked(forMetrics(volume, known.unknownConditions()), unknown);
  }

  private static NodeMetrics.Volume forMetrics(
      NodeVolume volume, List<VolumeHealthCondition> unknown) {
    return new NodeMetrics.Volume(volume.pod(), volume.spec(), volume.driver(), unknown);
  }

  /** Keeps a mount that was hung before a restart from being downgraded to unresponsive. */
  private VolumeHealthReport keepHung(NodeVolume volume, VolumeHealthReport report) {
    if (!MountFault.UNRESPONSIVE.isIn(report)) {
      return report;
    }
    return lastKnown(volume)
        .get(VolumeHealthStatusType.INACCESSIBLE, MountFault.HUNG.reason())
        .map(VolumeHealthReport::of)
        .orElse(report);
  }

  /** Whether each driver that belongs on this node responded to its last poll. */
  Map<String, Boolean> drivers() {
    return Maps.transformValues(
        Maps.filterValues(plugins, NodePlugin::belongsHere), NodePlugin::isReachable);
  }

  @Override
  public void close() {
    plugins.values().forEach(NodePlugin::close);
  }
}

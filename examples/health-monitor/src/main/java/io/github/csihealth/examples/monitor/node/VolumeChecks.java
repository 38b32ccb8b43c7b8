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
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs one round of checks at a time, and reports the results to the controller. What is checked
 * depends on the pod:
 *
 * <ul>
 *   <li>The volumes of an <em>active</em> pod get the mount checks and a poll of their driver.
 *   <li>The volumes of a <em>terminating</em> pod are only looked up in the mount table.
 *   <li>The volumes of a pod that is <em>waiting</em> to start get the mount checks if they are
 *       mounted. Their conditions go to the metrics and the Lease, but not to the controller.
 * </ul>
 *
 * <p>One thread runs the rounds. Only {@link #reachabilityByDriver} may be called by other threads.
 */
final class VolumeChecks implements AutoCloseable {

  /** The name under which the controller receives the reports of the mount checks. */
  static final String MOUNT_CHECK = "mount";

  /** The name under which the controller receives the reports of a driver. */
  private static final String DRIVER_CHECK = "driver";

  /**
   * A round has two waits: for the polls of the drivers, and before it rechecks a new fault. Each
   * lasts a quarter of the interval, but at most this long.
   */
  private static final Duration MAX_WAIT = Duration.ofSeconds(5);

  private final NodeHealthController controller;
  private final VolumeDiscovery discovery;
  private final MountChecks mountChecks;
  private final HeldMounts heldMounts;
  private final Map<String, NodePlugin> pluginsByDriver;
  private final Duration waitTime;
  private final FailedMounts failedMounts;

  VolumeChecks(
      NodeHealthController controller,
      VolumeDiscovery discovery,
      FailedMounts failedMounts,
      NodeAgent.Settings settings) {
    this.controller = controller;
    this.discovery = discovery;
    this.failedMounts = failedMounts;
    heldMounts = new HeldMounts(Path.of("/proc"), settings.kubeletDirectory());
    waitTime = waitTimeFor(settings.interval());
    mountChecks = new MountChecks(settings.mounts(), /* settleTime= */ waitTime);
    pluginsByDriver =
        ImmutableMap.copyOf(
            Maps.transformEntries(
                settings.sockets(),
                (name, socket) -> new NodePlugin(name, socket, settings.timeout())));
  }

  /** Returns how long each of the two waits of a round lasts. */
  static Duration waitTimeFor(Duration interval) {
    return Comparators.min(MAX_WAIT, interval.dividedBy(4));
  }

  void runRound(RoundResults results)
      throws ExitException, InterruptedException, ExecutionException {
    List<NodeVolume> volumes = discovery.startRound(results);
    List<NodeVolume> active = volumes.stream().filter(volume -> !volume.isTerminating()).toList();
    List<NodeVolume> terminating = volumes.stream().filter(NodeVolume::isTerminating).toList();

    CompletableFuture<?> polls = startPolls(active);
    WaitingVolumes waiting = findWaiting(results);
    Map<NodeVolume, VolumeHealthReport> mountReports =
        checkMounts(Stream.concat(active.stream(), waiting.mounted().stream()).toList());
    polls.get();

    Instant now = Instant.now();
    reportStorage(now);
    reportActive(active, mountReports, now, results);
    reportTerminating(terminating, now, results);
    rememberFaults(Iterables.concat(active, terminating), now);
    reportWaiting(waiting, mountReports, now, results);
  }

  /**
   * Starts a poll of each driver. The future completes when all polls have finished, or after
   * {@link #waitTime}. The result of a slower poll is reported in a later round.
   */
  private CompletableFuture<?> startPolls(List<NodeVolume> volumes) {
    CompletableFuture<?>[] polls =
        pluginsByDriver.values().stream()
            .map(plugin -> plugin.startPoll(volumes))
            .toArray(CompletableFuture<?>[]::new);
    CompletableFuture<Boolean> haveFinishedInTime =
        CompletableFuture.allOf(polls).thenApply(_ -> true);
    return haveFinishedInTime.completeOnTimeout(false, waitTime.toNanos(), TimeUnit.NANOSECONDS);
  }

  private WaitingVolumes findWaiting(RoundResults results) throws InterruptedException {
    List<AwaitedVolume> volumes = discovery.findAwaited();
    Optional<HostMounts> host = readHostMountsFor(volumes);
    if (host.isEmpty()) {
      return WaitingVolumes.NONE;
    }
    return WaitingVolumes.find(volumes, host.get(), discovery, results);
  }

  /** Checks the mounts on the host and in the containers, and returns a report for each volume. */
  private Map<NodeVolume, VolumeHealthReport> checkMounts(List<NodeVolume> volumes)
      throws ExitException, InterruptedException {
    var access = new HashMap<Path, VolumeAccess>();
    for (NodeVolume volume : volumes) {
      volume
          .paths()
          .forEach((path, wanted) -> access.merge(path, wanted, VolumeChecks::commonAccess));
    }
    Map<Path, VolumeHealthReport> checks = mountChecks.check(access);
    try {
      return heldMounts.checkContainers(volumes, checks, this::lastKnownHealth);
    } catch (IOException e) {
      return Maps.toMap(volumes, volume -> MountFault.CHECK_FAILED.report(Errors.describe(e)));
    }
  }

  /** Returns the access to check for on a path that two volumes of a pod share. */
  private static VolumeAccess commonAccess(VolumeAccess one, VolumeAccess other) {
    return one == other ? one : VolumeAccess.AS_MOUNTED;
  }

  private void reportStorage(Instant now) {
    pluginsByDriver.forEach(
        (driver, plugin) -> controller.reportStorage(driver, plugin.lastPoll().storage(), now));
  }

  private void reportActive(
      List<NodeVolume> volumes,
      Map<NodeVolume, VolumeHealthReport> mountReports,
      Instant now,
      RoundResults results) {
    for (NodeVolume volume : volumes) {
      VolumeHealthReport mountReport =
          withEarlierHang(volume, Objects.requireNonNull(mountReports.get(volume)));
      failedMounts.forgetIfUsable(volume, mountReport);
      NodePlugin plugin = pluginsByDriver.get(volume.driver());
      if (plugin == null) {
        reportMount(volume, mountReport, now, results);
      } else {
        reportMountAndDriver(volume, mountReport, plugin, now, results);
      }
    }
  }

  /**
   * Replaces the report of an unresponsive mount if the mount is already known to be hung. The
   * checks start over when the agent restarts, which would downgrade the fault.
   */
  private VolumeHealthReport withEarlierHang(NodeVolume volume, VolumeHealthReport report) {
    if (!MountFault.UNRESPONSIVE.isIn(report)) {
      return report;
    }
    return lastKnownHealth(volume)
        .get(VolumeHealthStatusType.INACCESSIBLE, MountFault.HUNG.reason())
        .map(VolumeHealthReport::of)
        .orElse(report);
  }

  /** Reports a volume whose driver is not polled. */
  private void reportMount(
      NodeVolume volume, VolumeHealthReport mountReport, Instant now, RoundResults results) {
    List<VolumeHealthCondition> unknown = mountReport.unknownConditions();
    if (unknown.stream().anyMatch(AgentReason.IN_GUEST::matches)) {
      // Ignoring the volume drops a stored MountMissing, which an unknown report would keep.
      controller.ignore(volume.pod().uid(), volume.spec().name());
    } else {
      controller.report(
          volume.pod().uid(), volume.spec().name(), Map.of(MOUNT_CHECK, mountReport), now);
    }
    results.addMonitored(forMetrics(volume, unknown), unknown);
  }

  /** Reports a volume with the last poll of its driver. */
  private void reportMountAndDriver(
      NodeVolume volume,
      VolumeHealthReport mountReport,
      NodePlugin plugin,
      Instant now,
      RoundResults results) {
    NodePlugin.Poll poll = plugin.lastPoll();
    VolumeHealthReport driverReport = poll.report(volume);
    controller.report(
        volume.pod().uid(),
        volume.spec().name(),
        ImmutableMap.of(DRIVER_CHECK, driverReport, MOUNT_CHECK, mountReport),
        now);

    results.addMonitored(
        forMetrics(volume, unknownForMetrics(mountReport, driverReport, poll)),
        unknownForLease(mountReport, driverReport, poll, plugin));
  }

  /**
   * Returns the Unknown conditions of both reports. The report of an unreachable driver is omitted,
   * because that driver has one metric of its own, instead of a series for each volume.
   */
  private static List<VolumeHealthCondition> unknownForMetrics(
      VolumeHealthReport mountReport, VolumeHealthReport driverReport, NodePlugin.Poll poll) {
    if (!poll.isReachable()) {
      return mountReport.unknownConditions();
    }
    var unknown = new ArrayList<>(mountReport.unknownConditions());
    unknown.addAll(driverReport.unknownConditions());
    return VolumeHealthReport.of(unknown).conditions();
  }

  /**
   * Returns why a volume does not count as checked in the Lease; empty if it does. The status
   * command shows one cause for a mount, and a failed mount check takes precedence over a failed
   * poll.
   *
   * <p>A failed poll of the storage backends counts too. An unhealthy backend would affect the
   * volume, so without that poll, the status command must not call the volume healthy.
   */
  private static List<VolumeHealthCondition> unknownForLease(
      VolumeHealthReport mountReport,
      VolumeHealthReport driverReport,
      NodePlugin.Poll poll,
      NodePlugin plugin) {
    boolean hasPollFailed = driverReport.isUnknown() || poll.storage().isUnknown();
    if (hasPollFailed && !mountReport.isUnknown()) {
      return List.of(plugin.pollFailedCondition());
    }
    return mountReport.unknownConditions();
  }

  /**
   * Keeps reporting the faults of volumes that are still mounted, and ignores those that are not.
   */
  private void reportTerminating(List<NodeVolume> volumes, Instant now, RoundResults results) {
    Optional<HostMounts> host = readHostMountsFor(volumes);
    if (host.isEmpty()) {
      return;
    }
    for (NodeVolume volume : volumes) {
      String podUid = volume.pod().uid();
      String name = volume.spec().name();
      if (TerminatingVolumes.isMounted(volume, host.get())) {
        VolumeHealthReport faults =
            TerminatingVolumes.faultsOf(volume, lastKnownHealth(volume), now);
        // A report without faults is not sent: it would claim health that no check has seen.
        if (!faults.isHealthy()) {
          controller.report(podUid, name, Map.of(MOUNT_CHECK, faults), now);
        }
      } else {
        controller.ignore(podUid, name);
      }
      if (!controller.health(podUid, name).isHealthy()) {
        results.addMonitored(
            forMetrics(volume, /* unknown= */ List.of()), /* unknownForLease= */ List.of());
      }
    }
  }

  private void rememberFaults(Iterable<NodeVolume> volumes, Instant now) {
    for (NodeVolume volume : volumes) {
      VolumeHealthStatus health = controller.health(volume.pod().uid(), volume.spec().name());
      failedMounts.rememberIfInaccessible(volume, health, now);
    }
  }

  private void reportWaiting(
      WaitingVolumes beforeChecks,
      Map<NodeVolume, VolumeHealthReport> mountReports,
      Instant now,
      RoundResults results)
      throws InterruptedException {
    WaitingVolumes waiting =
        readHostMountsFor(beforeChecks.mounted())
            .map(beforeChecks::withoutLostMounts)
            .orElse(beforeChecks);
    for (NodeVolume volume : waiting.mounted()) {
      VolumeHealthReport report = Objects.requireNonNull(mountReports.get(volume));
      failedMounts.forgetIfUsable(volume, report);
      failedMounts.rememberIfInaccessible(
          volume, new VolumeHealthStatus(report.faults(), now), now);
    }
    waiting.mountedWithConditions(waiting.combineByPath(mountReports)).forEach(results::addWaiting);

    failedMounts.startRound(waiting.unmounted(), now);
    for (AwaitedVolume volume : waiting.unmounted()) {
      failedMounts.check(volume, now).ifPresent(results::addWaiting);
    }
  }

  /**
   * Reads the mount table. Returns empty if there are no volumes to look up in it, or if it cannot
   * be read. That error is dropped here, because {@link #checkMounts} reports it for the active
   * volumes.
   */
  private Optional<HostMounts> readHostMountsFor(List<?> volumes) {
    if (volumes.isEmpty()) {
      return Optional.empty();
    }
    try {
      return Optional.of(heldMounts.readHostMounts());
    } catch (IOException e) {
      return Optional.empty();
    }
  }

  /**
   * Returns the health in the controller or, if that has no conditions, the health in a Warning
   * Event from before the agent restarted.
   */
  private VolumeHealthStatus lastKnownHealth(NodeVolume volume) {
    VolumeHealthStatus health = controller.health(volume.pod().uid(), volume.spec().name());
    return health.isHealthy()
        ? controller.earlierWarning(volume.pod().uid(), volume.spec().name())
        : health;
  }

  private static NodeMetrics.Volume forMetrics(
      NodeVolume volume, List<VolumeHealthCondition> unknown) {
    return new NodeMetrics.Volume(volume.pod(), volume.spec(), volume.driver(), unknown);
  }

  /** Returns whether each driver that runs on this node responded to its last poll. */
  Map<String, Boolean> reachabilityByDriver() {
    return Maps.transformValues(
        Maps.filterValues(pluginsByDriver, NodePlugin::runsOnThisNode), NodePlugin::isReachable);
  }

  @Override
  public void close() {
    pluginsByDriver.values().forEach(NodePlugin::close);
  }
}

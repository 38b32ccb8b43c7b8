package io.github.csihealth.examples.monitor.node;

import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.examples.monitor.base.LogThrottle;
import io.github.csihealth.examples.monitor.base.Loggers;
import io.github.csihealth.examples.monitor.node.discovery.NodeVolume;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.grpc.StatusRuntimeException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;

/** Polls one driver on its own thread, so that a hung driver delays nothing else. */
final class NodePlugin implements AutoCloseable {

  /** The reports of one completed poll. */
  record Poll(NodeHealthPoller.Result result) {

    /**
     * Returns the driver's report for a volume: unknown if the call failed, and without conditions
     * if the driver does not support the call.
     */
    VolumeHealthReport report(NodeVolume volume) {
      if (!result.offersVolumeHealth()) {
        return VolumeHealthReport.HEALTHY;
      }
      return result.volumes().getOrDefault(volume.published(), VolumeHealthReport.UNKNOWN);
    }

    StorageHealthReport storage() {
      StorageHealthReport withoutResponse =
          result.offersStorageHealth() ? StorageHealthReport.UNKNOWN : StorageHealthReport.HEALTHY;
      return result.storage().orElse(withoutResponse);
    }

    boolean isReachable() {
      return result.isReachable();
    }
  }

  private static final Logger LOG = Loggers.forNodeAgent(NodePlugin.class);
  private static final int MAX_CALLS = 10;

  private final String name;
  private final UnixChannel socket;
  private final Path socketFile;
  private final NodeHealthPoller poller;
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private final LogThrottle reminder = new LogThrottle(Duration.ofMinutes(10));
  private CompletableFuture<?> poll = CompletableFuture.completedFuture(true);
  private final Duration timeout;
  private volatile NodeHealthPoller.Result last = unreachable("not polled yet");

  /** Whether the driver's socket or one of its volumes has ever been seen on this node. */
  private volatile boolean belongsHere;

  NodePlugin(String name, UnixEndpoint endpoint, Duration timeout) {
    this.name = name;
    this.timeout = timeout;
    socket = UnixChannel.dial(endpoint);
    socketFile = Path.of(endpoint.path());
    poller = NodeHealthPoller.on(socket.channel(), timeout).withMaxCalls(MAX_CALLS);
  }

  /** Starts a poll of this driver's volumes among these, unless the last one is still running. */
  CompletableFuture<?> start(List<NodeVolume> volumes) {
    if (poll.isDone()) {
      List<NodeHealthPoller.Volume> own =
          volumes.stream()
              .filter(volume -> volume.driver().equals(name))
              .map(NodeVolume::published)
              .toList();
      poll = CompletableFuture.runAsync(() -> poll(own), thread);
    }
    return poll;
  }

  private void poll(List<NodeHealthPoller.Volume> volumes) {
    if (!volumes.isEmpty() || !Files.notExists(socketFile)) {
      belongsHere = true;
    }
    if (!belongsHere) {
      return;
    }
    boolean wasReachable = isReachable();
    last = wasReachable ? poller.poll(volumes) : connect(volumes);
    if (!wasReachable && isReachable()) {
      LOG.info("polling driver {}", name);
    }
    last.problem()
        .filter(problem -> !thread.isShutdown() && reminder.isDue(name))
        .ifPresent(
            problem ->
                LOG.warn("polling driver {} failed; keeping its last reports: {}", name, problem));
  }

  /**
   * Verifies the driver's name, then polls it. With a wrong name, no volume would be polled, and
   * that would look healthy.
   */
  private NodeHealthPoller.Result connect(List<NodeHealthPoller.Volume> volumes) {
    try {
      socket.channel().resetConnectBackoff();
      String actual =
          IdentityGrpc.newBlockingStub(socket.channel())
              .withWaitForReady()
              .withDeadlineAfter(timeout.toNanos(), TimeUnit.NANOSECONDS)
              .getPluginInfo(GetPluginInfoRequest.getDefaultInstance())
              .getName();
      return actual.equals(name)
          ? poller.poll(volumes)
          : unreachable("the socket belongs to " + actual + "; correct --driver-socket");
    } catch (StatusRuntimeException e) {
      return unreachable(
          "GetPluginInfo: "
              + e.getStatus().getCode()
              + "; check --driver-socket and the driver's pod");
    }
  }

  private static NodeHealthPoller.Result unreachable(String problem) {
    return new NodeHealthPoller.Result(
        Map.of(), Optional.empty(), false, true, true, Optional.of(problem));
  }

  /** Returns the last completed poll. A running poll may replace it at any time. */
  Poll lastPoll() {
    return new Poll(last);
  }

  /** Why a report of this driver is unknown. */
  VolumeHealthCondition problem() {
    return new VolumeHealthCondition(
        VolumeHealthStatusType.UNKNOWN,
        "HealthUnknown",
        "polling driver " + name + " failed; see the agent's log");
  }

  /**
   * Whether the driver runs on this node. Many drivers skip some nodes, such as the control plane.
   */
  boolean belongsHere() {
    return belongsHere;
  }

  boolean isReachable() {
    return last.isReachable();
  }

  @Override
  public void close() {
    thread.shutdownNow();
    socket.close();
  }
}

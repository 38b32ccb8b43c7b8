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

/**
 * Polls one driver on its own thread, so that a hung driver delays nothing else. Only that thread
 * writes the volatile fields. The thread that runs the checks starts the polls and reads their
 * results. The HTTP server's threads also read the results, for the metrics.
 */
final class NodePlugin implements AutoCloseable {

  /** The reports of one completed poll. */
  record Poll(NodeHealthPoller.Result result) {

    /**
     * Returns the driver's report for a volume: unknown if the call failed, and healthy if the
     * driver does not support the call.
     */
    VolumeHealthReport report(NodeVolume volume) {
      if (!result.offersVolumeHealth()) {
        return VolumeHealthReport.HEALTHY;
      }
      return result.volumes().getOrDefault(volume.published(), VolumeHealthReport.UNKNOWN);
    }

    /**
     * Returns the driver's report for its backends: unknown if the call failed, and healthy if the
     * driver does not support the call.
     */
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
  private static final int MAX_CONCURRENT_CALLS = 10;

  private final String name;
  private final UnixChannel socket;
  private final Path socketFile;
  private final NodeHealthPoller poller;
  private final ExecutorService thread = Executors.newSingleThreadExecutor();
  private final LogThrottle logThrottle = new LogThrottle(Duration.ofMinutes(10));

  /** The poll that {@link #startPoll} started last. It begins as an already completed future. */
  private CompletableFuture<?> startedPoll = CompletableFuture.allOf();

  private final Duration timeout;
  private volatile NodeHealthPoller.Result lastResult = unreachable("not polled yet");

  /** Whether the driver's socket or one of its volumes has ever been seen on this node. */
  private volatile boolean runsOnThisNode;

  NodePlugin(String name, UnixEndpoint endpoint, Duration timeout) {
    this.name = name;
    this.timeout = timeout;
    socket = UnixChannel.dial(endpoint);
    socketFile = Path.of(endpoint.path());
    poller = NodeHealthPoller.on(socket.channel(), timeout).withMaxCalls(MAX_CONCURRENT_CALLS);
  }

  /**
   * Starts polling those of the volumes that belong to this driver, unless the previous poll is
   * still running. Returns the poll that is running now.
   */
  CompletableFuture<?> startPoll(List<NodeVolume> volumes) {
    if (startedPoll.isDone()) {
      List<NodeHealthPoller.Volume> own =
          volumes.stream()
              .filter(volume -> volume.driver().equals(name))
              .map(NodeVolume::published)
              .toList();
      startedPoll = CompletableFuture.runAsync(() -> poll(own), thread);
    }
    return startedPoll;
  }

  private void poll(List<NodeHealthPoller.Volume> volumes) {
    if (!volumes.isEmpty() || maySocketExist()) {
      runsOnThisNode = true;
    }
    if (!runsOnThisNode) {
      return;
    }
    boolean wasReachable = isReachable();
    lastResult = wasReachable ? poller.poll(volumes) : verifyNameAndPoll(volumes);
    if (!wasReachable && isReachable()) {
      LOG.info("polling driver {}", name);
    }
    Optional<String> problem = lastResult.problem();
    boolean isClosing = thread.isShutdown();
    if (problem.isPresent() && !isClosing && logThrottle.tryAcquire(name)) {
      LOG.warn("polling driver {} failed; keeping its last reports: {}", name, problem.get());
    }
  }

  /** Returns false only if the socket certainly does not exist. */
  private boolean maySocketExist() {
    return !Files.notExists(socketFile);
  }

  /**
   * Checks that the driver behind the socket has the configured name, then polls it. Volumes are
   * selected by that name, so a wrong name would select none, and nothing would look unhealthy.
   */
  private NodeHealthPoller.Result verifyNameAndPoll(List<NodeHealthPoller.Volume> volumes) {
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

  /**
   * Returns the result for a driver that could not be polled. The result says that the driver
   * offers both kinds of health, so that its volumes and backends count as unknown instead of
   * healthy.
   */
  private static NodeHealthPoller.Result unreachable(String problem) {
    return new NodeHealthPoller.Result(
        /* volumes= */ Map.of(),
        /* storage= */ Optional.empty(),
        /* isReachable= */ false,
        /* offersVolumeHealth= */ true,
        /* offersStorageHealth= */ true,
        Optional.of(problem));
  }

  /** Returns the last completed poll. A running poll may replace it at any time. */
  Poll lastPoll() {
    return new Poll(lastResult);
  }

  /** Returns the condition that explains an unknown report of this driver. */
  VolumeHealthCondition pollFailedCondition() {
    // Take the only condition of the generic unknown report, and give it a message.
    VolumeHealthCondition generic = VolumeHealthReport.UNKNOWN.conditions().getFirst();
    return generic.with(
        generic.reason(), "polling driver " + name + " failed; see the agent's log");
  }

  /**
   * Whether the driver runs on this node. Many drivers skip some nodes, such as the control plane.
   */
  boolean runsOnThisNode() {
    return runsOnThisNode;
  }

  boolean isReachable() {
    return lastResult.isReachable();
  }

  @Override
  public void close() {
    thread.shutdownNow();
    socket.close();
  }
}

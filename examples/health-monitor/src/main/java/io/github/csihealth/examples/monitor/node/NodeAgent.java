package io.github.csihealth.examples.monitor.node;

import com.google.common.base.Stopwatch;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.LogThrottle;
import io.github.csihealth.examples.monitor.base.Loggers;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.node.containers.PodView;
import io.github.csihealth.examples.monitor.node.discovery.Exclusions;
import io.github.csihealth.examples.monitor.node.discovery.KubeletDirectory;
import io.github.csihealth.examples.monitor.node.discovery.PodMounts;
import io.github.csihealth.examples.monitor.node.discovery.VolumeDiscovery;
import io.github.csihealth.examples.monitor.node.lease.NodeReport;
import io.github.csihealth.examples.monitor.node.lease.ReportPublisher;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.Dispatcher;
import io.github.csihealth.runtime.Informer;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.ProbeResult;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;

/**
 * Connects a {@link NodeHealthController} to the API server, the mounts and the drivers of a node.
 *
 * <p>The thread that calls {@link #run} does the rounds of checks, and is the only one to write the
 * fields. The HTTP server's threads call {@link #liveness} and {@link #readiness}. The informer and
 * the dispatcher have their own threads, which call the thread-safe controller.
 */
public final class NodeAgent implements AutoCloseable {

  private static final Logger LOG = Loggers.forNodeAgent(NodeAgent.class);

  /** How long the watch of pods may be down before the agent is unready and stops publishing. */
  private static final Duration WATCH_GRACE = Duration.ofMinutes(1);

  /** A round that takes longer fails the liveness probe. */
  private static final Duration MAX_ROUND_DURATION = Duration.ofMinutes(10);

  /** How long the first round waits for the Events from before a restart to be listed. */
  private static final Duration HISTORY_WAIT = Duration.ofSeconds(30);

  private static final Duration HISTORY_POLL_INTERVAL = Duration.ofMillis(10);
  private static final ProbeResult OK = new ProbeResult(/* isOk= */ true, "ok");

  /**
   * The agent is unready once more rounds than this in a row have begun with pending Events. By
   * default, Events are the only record of a fault.
   */
  private static final int MAX_ROUNDS_WITH_BACKLOG = 2;

  /**
   * What is checked, and how.
   *
   * @param interval the time between the starts of two rounds
   * @param annotates whether the health is also stored in an annotation of each pod
   * @param sockets the sockets of node plugins, by driver name
   * @param timeout the timeout of each call to a driver
   */
  public record Settings(
      String node,
      Path kubeletDirectory,
      Duration interval,
      MountHealth mounts,
      boolean annotates,
      Exclusions exclusions,
      Map<String, UnixEndpoint> sockets,
      Duration timeout) {

    /** Fails unless the kubelet's mounts are visible to this process. */
    public void requireMounts() throws ExitException {
      String system = System.getProperty("os.name");
      if (!system.equals("Linux")) {
        throw new ExitException(
            ExitException.Code.KUBELET_DIRECTORY,
            "the node agent needs Linux, but this is " + system + ": run it on a Linux node");
      }
      new KubeletDirectory(kubeletDirectory).requirePropagation(mounts);
    }
  }

  private final ApiConnection connection;
  private final Settings settings;
  private final NodeHealthController controller;
  private final Dispatcher dispatcher;
  private final Informer pods;
  private final VolumeChecks checks;
  private final NodeMetrics metrics;
  private final LogThrottle logThrottle = new LogThrottle(Duration.ofMinutes(10));
  private final Optional<ReportPublisher> publisher;

  /** The readiness according to the last round. */
  private volatile ProbeResult roundReadiness = failing("waiting for the pods of the node");

  private int roundsWithBacklog;

  /** When the current round started, by {@link System#nanoTime}; null between rounds. */
  private volatile @Nullable Long roundStartNanos;

  /**
   * Creates an agent that has not started yet.
   *
   * @param lease where to publish the results of each round; empty to publish none
   */
  public NodeAgent(
      ApiConnection connection, Settings settings, Optional<ReportPublisher.Place> lease) {
    this.connection = connection;
    this.settings = settings;
    controller = newController(settings);
    KubernetesApi api = connection.api();
    dispatcher = new Dispatcher(controller, api);
    var podMountsByUid = new ConcurrentHashMap<String, PodMounts>();
    pods = newPodInformer(api, settings.node, controller, dispatcher, podMountsByUid);
    var discovery =
        new VolumeDiscovery(
            controller, api, podMountsByUid, settings.kubeletDirectory, settings.exclusions);
    checks = new VolumeChecks(controller, discovery, new FailedMounts(api), settings);
    publisher =
        lease.map(place -> new ReportPublisher(api, place, settings.node, settings.interval));
    metrics =
        new NodeMetrics(
            settings.node, controller, checks::reachabilityByDriver, () -> readiness().isOk());
  }

  private static NodeHealthController newController(Settings settings) {
    NodeHealthController.Builder options =
        NodeHealthController.builder(settings.node)
            .reasonsOf(VolumeChecks.MOUNT_CHECK, PodView.REASONS)
            .terminatingPods(true)
            .log(System.getLogger(NodeAgent.class.getName())::log);
    if (settings.annotates) {
      options = options.annotations();
    }
    return options.build();
  }

  /** Creates the informer that keeps the controller and {@code podMountsByUid} up to date. */
  private static Informer newPodInformer(
      KubernetesApi api,
      String node,
      NodeHealthController controller,
      Dispatcher dispatcher,
      Map<String, PodMounts> podMountsByUid) {
    return Informer.builder(api, "/api/v1/pods")
        .fieldSelector("spec.nodeName=" + node)
        .onChange(
            dispatcher.waking(pod -> {
              podMountsByUid.put(pod.at("/metadata/uid").asText(), PodMounts.of(pod));
              controller.observePod(pod);
            }))
        .onDelete(
            dispatcher.waking(id -> {
              controller.forgetPod(id.uid());
              podMountsByUid.remove(id.uid());
            }))
        .build();
  }

  /** Checks the volumes until the thread is interrupted. */
  public void run() throws ExitException, InterruptedException, ExecutionException {
    try {
      pods.start();
    } catch (ApiException e) {
      String rbacManifests = "deploy/node";
      throw connection.failure(e, rbacManifests);
    }
    controller.loadEventHistory();
    dispatcher.start();
    awaitEventHistory();
    while (true) {
      long start = System.nanoTime();
      roundStartNanos = start;
      NodeReport report = runRound();
      roundStartNanos = null;
      dispatcher.wake();
      // Publish only while the pods are watched. Otherwise the agent would report volumes as
      // checked for containers that it does not know.
      if (publisher.isPresent() && pods.isWatched(WATCH_GRACE)) {
        publisher.get().publish(report);
      }
      Duration untilNextRound = settings.interval.minusNanos(System.nanoTime() - start);
      Thread.sleep(Math.max(0, untilNextRound.toMillis()));
    }
  }

  private void awaitEventHistory() throws InterruptedException {
    var waited = Stopwatch.createStarted();
    while (controller.isLoadingEventHistory() && waited.elapsed().compareTo(HISTORY_WAIT) < 0) {
      Thread.sleep(HISTORY_POLL_INTERVAL);
    }
  }

  private NodeReport runRound() throws ExitException, InterruptedException, ExecutionException {
    roundsWithBacklog = controller.pendingEvents() == 0 ? 0 : roundsWithBacklog + 1;
    var results = new RoundResults(controller, logThrottle);
    checks.runRound(results);
    List<NodeMetrics.Volume> volumes = results.monitored();
    metrics.setWaitingVolumes(results.waiting());
    metrics.recordRound(volumes);
    LOG.debug("checked {} volumes", volumes.size());
    ProbeResult next = readinessAfterRound();
    if (!next.equals(roundReadiness)) {
      roundReadiness = next;
      if (next.isOk()) {
        LOG.info("checking {} volumes on node {}", volumes.size(), settings.node);
      } else {
        LOG.warn("{}", next.message());
      }
    }
    return results.report();
  }

  private ProbeResult readinessAfterRound() {
    if (controller.pods().isEmpty()) {
      return failing("node " + settings.node + " has no pods; check --node-name");
    }
    if (roundsWithBacklog > MAX_ROUNDS_WITH_BACKLOG) {
      return failing("Events are not being accepted; check the agent's RBAC and the API server");
    }
    return OK;
  }

  private static ProbeResult failing(String message) {
    return new ProbeResult(/* isOk= */ false, message);
  }

  public PrometheusRegistry registry() {
    return metrics.registry();
  }

  /** Returns the result of /healthz. */
  public ProbeResult liveness() {
    Long start = roundStartNanos;
    if (start != null && System.nanoTime() - start > MAX_ROUND_DURATION.toNanos()) {
      return failing("a round of checks is stuck");
    }
    ProbeResult sending = dispatcher.liveness();
    return sending.isOk() ? pods.liveness() : sending;
  }

  /** Returns the result of /readyz. */
  public ProbeResult readiness() {
    return pods.isWatched(WATCH_GRACE)
        ? roundReadiness
        : failing("waiting to watch the pods of the node");
  }

  @Override
  public void close() {
    pods.close();
    checks.close();
    publisher.ifPresent(ReportPublisher::release);
    dispatcher.close();
  }
}

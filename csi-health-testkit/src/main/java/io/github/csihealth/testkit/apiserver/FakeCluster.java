package io.github.csihealth.testkit.apiserver;

import static com.google.common.base.Preconditions.checkState;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.github.csihealth.testkit.ManualClock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The parts of Kubernetes that an operator relies on, for an {@link InMemoryApiServer}. Each is off
 * until you enable it. They react within a moment, on a thread of their own.
 *
 * <pre>{@code
 * cluster.bindNewClaims().readyNewPods();
 * cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "DiskFailure");
 * }</pre>
 *
 * <p>Their requests meet no injected faults, and are not among the server's recorded requests.
 */
public final class FakeCluster implements AutoCloseable {
  /** The CSI driver of the PersistentVolumes that {@link #bindNewClaims} creates. */
  public static final String DRIVER = "disk.example.com";

  /** Where the heartbeats of {@link #monitor} are. */
  public static final String MONITOR_NAMESPACE = "storage";

  private static final Duration ROUND = Duration.ofMillis(50);

  private final InMemoryApiServer server;
  private final FakeNodes nodes;
  private final FakeVolumes volumes;
  private final List<ScheduledExecutorService> schedulers = new ArrayList<>();
  private final Map<String, Runnable> parts = new ConcurrentHashMap<>();
  private final FakeMonitor monitor;
  private volatile @Nullable RuntimeException failure;

  private FakeCluster(InMemoryApiServer server) {
    this.server = server;
    nodes = new FakeNodes(server);
    volumes = new FakeVolumes(server, nodes);
    monitor = new FakeMonitor(server, nodes);
    repeat(
        Executors.newSingleThreadScheduledExecutor(
            new ThreadFactoryBuilder().setNameFormat("fake-cluster").setDaemon(true).build()),
        ROUND);
    if (server.clock instanceof ManualClock clock) {
      repeat(
          clock.scheduler(), Duration.ofSeconds(20)); // No heartbeat expires while time is skipped.
    }
  }

  /** A cluster around this server, on its clock. Close it before the server. */
  public static FakeCluster on(InMemoryApiServer server) {
    return new FakeCluster(server);
  }

  private void repeat(ScheduledExecutorService scheduler, Duration pause) {
    schedulers.add(scheduler);
    Runnable round =
        () -> {
          try {
            sync();
          } catch (RuntimeException e) {
            failure = e;
          }
        };
    var unused =
        scheduler.scheduleWithFixedDelay(round, pause.toMillis(), pause.toMillis(), MILLISECONDS);
  }

  /**
   * Binds each new PVC to a new PersistentVolume of {@link #DRIVER}. As in Kubernetes, a deleted
   * PVC then stays Terminating while a pod uses it. When it is gone, its volume is Released, and is
   * {@linkplain #destroyedVolumes destroyed} unless its reclaim policy was changed from Delete.
   */
  public FakeCluster bindNewClaims() {
    return enable("claims", volumes::sync);
  }

  /**
   * Like {@link #bindNewClaims}, but a PVC waits for a pod, and its volume is pinned to the node of
   * that pod.
   */
  public FakeCluster bindNewClaimsToLocalVolumes() {
    volumes.areLocal = true;
    return bindNewClaims();
  }

  /**
   * The PersistentVolumes that were reclaimed or deleted, each with its PVC.
   *
   * @throws IllegalStateException if the cluster reclaims none, because it binds no PVCs
   */
  public List<String> destroyedVolumes() {
    checkState(
        parts.containsKey("claims"), "this cluster reclaims no volumes; call bindNewClaims()");
    sync();
    return volumes.destroyed();
  }

  /** Schedules each new pod once its PVCs are Bound, and makes it Running and Ready. */
  public FakeCluster readyNewPods() {
    return enable("pods", nodes::startPods);
  }

  /**
   * Makes a node unreachable. Its pods become unready and are deleted after five minutes, but stay
   * Terminating. The monitor reports its local volumes as Inaccessible.
   */
  public FakeCluster loseNode(String name) {
    nodes.lose(name);
    return enable("nodes", nodes::disruptPodsOfLostNodes);
  }

  /** Loses a node and removes its pods, as after its Node is deleted or tainted out-of-service. */
  public FakeCluster removeNode(String name) {
    nodes.remove(name);
    return loseNode(name);
  }

  /** Creates and deletes the pods of StatefulSets, and creates their PVCs, all at once. */
  public FakeCluster runStatefulSets() {
    return enable("sets", new FakeStatefulSets(server)::sync);
  }

  /**
   * Starts a health monitor for all drivers, which reports each volume healthy until told
   * otherwise.
   */
  public FakeMonitor monitor() {
    enable("monitor", monitor::poll);
    return monitor;
  }

  private FakeCluster enable(String name, Runnable part) {
    parts.put(name, part);
    return sync();
  }

  /** Lets everything react now, so that a test need not wait for that. */
  public FakeCluster sync() {
    server.exclusively(
        () ->
            Stream.of("nodes", "sets", "claims", "pods", "monitor")
                .map(parts::get)
                .filter(Objects::nonNull)
                .forEach(Runnable::run));
    return this;
  }

  /**
   * Stops all parts.
   *
   * @throws IllegalStateException if one of them has failed in the background
   */
  @Override
  public void close() {
    parts.clear();
    schedulers.forEach(ScheduledExecutorService::shutdownNow);
    if (failure != null) {
      throw new IllegalStateException("the fake cluster failed", failure);
    }
  }
}

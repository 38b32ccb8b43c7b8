package io.github.csihealth.testkit.apiserver;

import static com.google.common.base.Preconditions.checkState;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.annotations.VisibleForTesting;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.internal.apiserver.base.ObjectKey;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Simulates the Kubernetes controllers that an operator relies on, on top of an {@link
 * InMemoryApiServer}. It can bind PersistentVolumeClaims (PVCs), start pods, run StatefulSets, fail
 * nodes and run a health monitor. Each of these is disabled until you call its method.
 *
 * <pre>{@code
 * cluster.bindNewClaims().readyNewPods();
 * cluster.monitor().report("shop", "data-db-0", INACCESSIBLE, "DiskFailure");
 * }</pre>
 *
 * <p>The controllers react to each write of a client before the server handles the next request,
 * because a real cluster may be that fast. An operator that deletes a PVC, and only then retains
 * its volume, therefore always destroys the volume.
 *
 * <p>The controllers also run every 50 milliseconds on a background thread, and the monitor polls
 * only then. What your test changes with the methods of {@link InMemoryApiServer} is picked up by
 * that thread or before the next request; call {@link #sync} to run everything immediately. The
 * requests of the controllers bypass injected faults and do not appear in {@link
 * InMemoryApiServer#requests()}.
 *
 * <p>This class is thread-safe, so a test may call it while the operator runs. The controllers hold
 * the server's lock, and never run concurrently with each other.
 */
public final class FakeCluster implements AutoCloseable {
  /** The CSI driver of the PersistentVolumes that {@link #bindNewClaims} creates. */
  public static final String DRIVER = "disk.example.com";

  /** The namespace in which the {@link #monitor()} publishes its heartbeat Leases. */
  public static final String MONITOR_NAMESPACE = "storage";

  /** How often the background thread calls {@link #sync}, in real time. */
  private static final Duration SYNC_INTERVAL = Duration.ofMillis(50);

  /**
   * How often a {@link ManualClock} calls {@link #sync} as it advances, so that the monitor's
   * heartbeat does not expire while a test skips time.
   */
  private static final Duration MANUAL_CLOCK_SYNC_INTERVAL = Duration.ofSeconds(20);

  /** The resources that the controllers read. */
  private static final Set<String> WATCHED_RESOURCES =
      Set.of(FakeObjects.CLAIMS, FakeObjects.VOLUMES, FakeObjects.PODS, FakeObjects.STATEFUL_SETS);

  /**
   * The mutable fields of those resources that the controllers read. A round visits every pod and
   * replica, so a write of other fields, such as health or labels, must not start one.
   */
  private static final List<String> WATCHED_FIELDS =
      List.of(
          "/metadata/deletionTimestamp",
          "/metadata/finalizers",
          "/metadata/ownerReferences",
          "/spec",
          "/status/conditions",
          "/status/phase");

  /**
   * Limits the rounds of {@link #runUntilIdle}. Controllers can undo each other's work forever, as
   * with a StatefulSet on a removed node.
   */
  private static final int MAX_ROUNDS = 100;

  /** The controllers that a test can enable, in the order in which they run. */
  private enum Controller {
    LOST_NODES,
    STATEFUL_SETS,
    GARBAGE_COLLECTOR,
    CLAIM_PROTECTION,
    VOLUMES,
    POD_STARTUP,
    /** Unlike the other controllers, the monitor polls, and does not react to each change. */
    MONITOR
  }

  private final InMemoryApiServer server;
  private final FakeNodes nodes;
  private final FakeVolumes volumes;
  private final ClaimProtection protection;
  private final FakeGarbageCollector garbageCollector;
  private final List<ScheduledExecutorService> schedulers = new ArrayList<>();
  private final Map<Controller, Runnable> enabledControllers = new ConcurrentHashMap<>();
  private final FakeMonitor monitor;

  /**
   * The last exception that a controller threw outside of a test's call; {@link #close} throws it.
   */
  private volatile @Nullable RuntimeException failure;

  /** Whether a watched object has changed since the last round. Guarded by the server's lock. */
  private boolean hasWork;

  /** A StatefulSet that would have deleted PVCs if its controller had been enabled. */
  private volatile @Nullable ObjectKey unsimulatedStatefulSet;

  /** The volumes that were about to be destroyed at the last call of {@link #destroyedVolumes}. */
  private volatile DoomedVolumes doomedAtLastCheck;

  private FakeCluster(InMemoryApiServer server) {
    this.server = server;
    nodes = new FakeNodes(server);
    volumes = new FakeVolumes(server, nodes);
    doomedAtLastCheck = new DoomedVolumes(server, List.of());
    protection = new ClaimProtection(server);
    garbageCollector = new FakeGarbageCollector(server);
    monitor = new FakeMonitor(server, nodes);
    server.onChange(this::observe);
    server.addControllers(() -> runAndRecordFailure(this::runUntilIdle));
    // Otherwise the background thread would decide whether a deletion by the test finds a
    // finalizer.
    server
        .fixture()
        .afterCreateOrDelete(() -> {
          if (enabledControllers.containsKey(Controller.CLAIM_PROTECTION)) {
            protection.syncChangedClaims();
          }
        });
    syncPeriodically(
        Executors.newSingleThreadScheduledExecutor(
            new ThreadFactoryBuilder().setNameFormat("fake-cluster").setDaemon(true).build()),
        SYNC_INTERVAL);
    if (server.clock() instanceof ManualClock clock) {
      syncPeriodically(clock.scheduler(), MANUAL_CLOCK_SYNC_INTERVAL);
    }
  }

  /**
   * Creates a cluster that uses the given server and its clock, with all controllers disabled.
   * Close the cluster before the server.
   */
  public static FakeCluster on(InMemoryApiServer server) {
    return new FakeCluster(server);
  }

  private void observe(ObjectStore.Change change) {
    volumes.observe(change);
    protection.observe(change);
    garbageCollector.observe(change);
    hasWork |= needsRound(change) || hasGarbage();
    if (!enabledControllers.containsKey(Controller.STATEFUL_SETS)
        && ClaimRetention.deletesClaims(change)) {
      unsimulatedStatefulSet = change.key();
    }
    if (enabledControllers.containsKey(Controller.VOLUMES)) {
      volumes.recordIfDestroyed(change);
    }
  }

  private boolean hasGarbage() {
    return enabledControllers.containsKey(Controller.GARBAGE_COLLECTOR)
        && garbageCollector.hasWork();
  }

  /** Returns whether a change affects anything that the controllers read. */
  @VisibleForTesting
  static boolean needsRound(ObjectStore.Change change) {
    if (!WATCHED_RESOURCES.contains(change.key().type().fullName())) {
      return false;
    }
    JsonNode before = change.before();
    if (before == null || change.isDeletion()) {
      return true;
    }
    return WATCHED_FIELDS.stream()
        .anyMatch(field -> !before.at(field).equals(change.after().at(field)));
  }

  /** Repeats rounds of all controllers but the monitor, until a round changes no watched object. */
  private void runUntilIdle() {
    server.exclusively(() -> {
      for (int round = 0; hasWork && round < MAX_ROUNDS; round++) {
        hasWork = false;
        runRound();
      }
    });
  }

  /** Runs each enabled controller once, except for the monitor. */
  private void runRound() {
    for (Controller controller : Controller.values()) {
      if (controller != Controller.MONITOR) {
        runIfEnabled(controller);
      }
    }
  }

  private void runIfEnabled(Controller controller) {
    Runnable action = enabledControllers.get(controller);
    if (action != null) {
      action.run();
    }
  }

  private void runAndRecordFailure(Runnable controllers) {
    try {
      controllers.run();
    } catch (RuntimeException e) {
      failure = e;
    }
  }

  private void syncPeriodically(ScheduledExecutorService scheduler, Duration interval) {
    schedulers.add(scheduler);
    Runnable task = () -> runAndRecordFailure(this::sync);
    var _ =
        scheduler.scheduleWithFixedDelay(
            task, interval.toMillis(), interval.toMillis(), MILLISECONDS);
  }

  /**
   * Enables dynamic provisioning: each new PVC is bound to a new PersistentVolume (PV) of {@link
   * #DRIVER}. Unlike Kubernetes, the cluster adds no annotations to the PVC when it binds it, such
   * as {@code pv.kubernetes.io/bind-completed}.
   *
   * <p>As in Kubernetes, each PVC then gets a finalizer, which keeps a deleted PVC Terminating
   * while a scheduled pod uses it. Once the PVC is gone, its PV becomes Released and is {@linkplain
   * #destroyedVolumes destroyed}, unless you have changed its reclaim policy from Delete. The same
   * happens to a new PV whose {@code claimRef} has the UID of a PVC that no longer exists.
   *
   * <p>This method also enables garbage collection. An object is deleted once the cluster has seen
   * the deletion of all its owners, or of its Namespace. As in Kubernetes, an owner in another
   * namespace, or with another name than the reference has, counts as deleted. An owner that never
   * existed counts as present.
   */
  public FakeCluster bindNewClaims() {
    enabledControllers.put(Controller.GARBAGE_COLLECTOR, garbageCollector::sync);
    enabledControllers.put(Controller.CLAIM_PROTECTION, protection::sync);
    return enable(Controller.VOLUMES, volumes::sync);
  }

  /**
   * Enables dynamic provisioning of local volumes. Each new PVC stays unbound until a pod uses it,
   * and is then bound to a PersistentVolume with node affinity for that pod's node. Deletion works
   * as described for {@link #bindNewClaims}.
   */
  public FakeCluster bindNewClaimsToLocalVolumes() {
    volumes.provisionLocalVolumes();
    return bindNewClaims();
  }

  /**
   * Returns the PersistentVolumes that have been reclaimed or deleted, each in the form {@code
   * <volume> of PVC <namespace>/<name>}. It first runs the controllers until they are idle.
   *
   * <p>A PV is reclaimed if it has the reclaim policy {@code Delete} and its PVC is gone. A PVC
   * that is still Terminating, because a pod uses it, has not lost its volume yet. But if the last
   * call of this method has met such a volume, and it is not retained by the end of the test,
   * {@link #close} throws. Outside of a {@code ClusterHistory}, a PVC that the test has deleted
   * with {@link InMemoryApiServer#delete} is exempt from that.
   *
   * @throws IllegalStateException if the cluster cannot tell, because {@link #bindNewClaims} is not
   *     enabled, because a deleted PVC names a PV that never existed, or because the retention
   *     policy of a StatefulSet has applied before {@link #runStatefulSets} was enabled
   */
  public List<String> destroyedVolumes() {
    checkState(
        enabledControllers.containsKey(Controller.VOLUMES),
        "this cluster reclaims no volumes; call bindNewClaims()");
    ObjectKey set = unsimulatedStatefulSet;
    if (set != null) {
      throw new IllegalStateException(
          "StatefulSet %s/%s was scaled down or deleted, and its persistentVolumeClaimRetentionPolicy deletes PVCs then. Call runStatefulSets() before that, so that the cluster follows the policy"
              .formatted(set.namespace(), set.name()));
    }
    sync();
    runUntilIdle();
    doomedAtLastCheck = DoomedVolumes.find(server);
    return volumes.destroyed();
  }

  /**
   * Enables pod startup: once its PVCs are Bound, each new pod is scheduled and becomes Running and
   * Ready.
   */
  public FakeCluster readyNewPods() {
    return enable(Controller.POD_STARTUP, nodes::startPods);
  }

  /**
   * Makes a node unreachable. Its pods become unready. After five minutes on the server's clock
   * they are deleted, but stay Terminating. The {@link #monitor()} reports the node's local volumes
   * as Inaccessible, which replaces whatever you have reported for them.
   */
  public FakeCluster loseNode(String name) {
    nodes.lose(name);
    return enable(Controller.LOST_NODES, nodes::disruptPodsOfLostNodes);
  }

  /**
   * Makes a node {@linkplain #loseNode unreachable} and removes its pods immediately, as Kubernetes
   * does after the Node is deleted or tainted out-of-service.
   */
  public FakeCluster removeNode(String name) {
    nodes.remove(name);
    return enable(Controller.LOST_NODES, nodes::disruptPodsOfLostNodes);
  }

  /**
   * Enables the StatefulSet controller, which creates and deletes pods to match the replica count,
   * and creates their PVCs. It handles all replicas at once, unless a StatefulSet sets {@code
   * podManagementPolicy: OrderedReady}: then it creates a pod only while those before it are Ready.
   * It does not recreate a pod while one of the pod's PVCs is Terminating.
   *
   * <p>It follows the {@code persistentVolumeClaimRetentionPolicy}, and enables garbage collection
   * as {@link #bindNewClaims} does.
   */
  public FakeCluster runStatefulSets() {
    enabledControllers.put(Controller.GARBAGE_COLLECTOR, garbageCollector::sync);
    var statefulSets = new FakeStatefulSets(server);
    return enable(
        Controller.STATEFUL_SETS,
        () -> {
          // Release unused PVCs first, so that one round recreates both a PVC and its pod.
          runIfEnabled(Controller.CLAIM_PROTECTION);
          statefulSets.sync();
        });
  }

  /**
   * Starts the health monitor for all drivers, and returns it. Every call returns the same monitor.
   * It reports each volume as healthy until you call {@link FakeMonitor#report} or lose the node of
   * a local volume.
   *
   * @throws IllegalStateException if another cluster runs a monitor on the same server
   */
  public FakeMonitor monitor() {
    if (monitor.isRunning()) {
      server.exclusively(() -> server.addMonitor(monitor));
    }
    enable(Controller.MONITOR, monitor::poll);
    return monitor;
  }

  private FakeCluster enable(Controller controller, Runnable action) {
    enabledControllers.put(controller, action);
    return sync();
  }

  /**
   * Runs each enabled controller once on the calling thread, so that a test need not wait for the
   * background thread.
   */
  public FakeCluster sync() {
    server.exclusively(() -> {
      runRound();
      runIfEnabled(Controller.MONITOR);
    });
    return this;
  }

  /**
   * Stops all controllers. The API server keeps running.
   *
   * @throws IllegalStateException if a controller has failed outside of {@link #sync}, if the
   *     {@linkplain FakeMonitor monitor} has erased a fault of the test, or if {@link
   *     #destroyedVolumes} has omitted a volume that was about to be destroyed
   */
  @Override
  public void close() {
    boolean hadMonitor = enabledControllers.containsKey(Controller.MONITOR);
    enabledControllers.clear();
    monitor.kill();
    schedulers.forEach(ScheduledExecutorService::shutdownNow);
    if (failure != null) {
      throw new IllegalStateException("the fake cluster failed", failure);
    }
    if (hadMonitor) {
      requireNoErasedFault();
    }
    doomedAtLastCheck.requireRescued();
  }

  private void requireNoErasedFault() {
    List<String> erased = server.store().exclusively(server.fixtureFaults()::erased);
    checkState(
        erased.isEmpty(),
        "the monitor has erased the faults that the test stored on the PVCs %s, because its driver does not report them. Give a fault to cluster.monitor().report instead. To clear a stored fault on purpose, report VolumeHealthReport.HEALTHY",
        erased);
  }
}

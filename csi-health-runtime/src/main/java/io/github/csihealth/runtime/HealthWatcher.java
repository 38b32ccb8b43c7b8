package io.github.csihealth.runtime;

import static com.google.common.base.Preconditions.checkArgument;
import static com.google.common.base.Preconditions.checkState;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.base.Stopwatch;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.reconcile.ActionGuard;
import io.github.csihealth.reconcile.ClusterSnapshot;
import io.github.csihealth.reconcile.ClusterSnapshot.Resource;
import io.github.csihealth.reconcile.ClusterView;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.reconcile.Decision.Reason;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.reconcile.PodOwner;
import io.github.csihealth.reconcile.ReplacementPolicy;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Watches volume health for an operator: how the storage of its pods is, and whether a failed
 * volume may be replaced. {@link VolumeReplacer} replaces it.
 *
 * <pre>{@code
 * var health = HealthWatcher.builder(Fabric8.api(client)).trustHeartbeatsIn("storage").start();
 * health.onChange(pod -> reconcileOwnerOf(pod));
 * StatusCondition condition =
 *     health.ofPods("shop", "app=db").toCondition("StorageHealthy", generation, previous);
 * Decision decision = health.mayReplace("shop", "data-db-0", Set.of(INACCESSIBLE), Duration.ofMinutes(5));
 * }</pre>
 *
 * <p>It has its own watches, so it knows about gaps in them with every client. It is thread-safe.
 */
public final class HealthWatcher implements AutoCloseable {
  private static final Duration WATCH_GRACE = Duration.ofSeconds(30);

  /** Heartbeats expire, and watches fail, without an event. */
  private static final Duration BETWEEN_REFRESHES = Duration.ofSeconds(5);

  private static final Duration MAX_SLEEP = Duration.ofSeconds(1);

  private static final String WITHOUT_VOLUMES =
      "no volume can be replaced, and a PVC without the annotation volume.kubernetes.io/storage-provisioner is Unknown";
  private static final String WITHOUT_CSI_NODES =
      "a condition misses the faults that nodes report about a storage backend";

  final ClusterView view;
  final KubernetesApi api;
  final InstantSource clock;

  private final ClusterReader reader;
  private final boolean watchesPods;
  private final boolean isLimited;
  private final Supervisor supervisor;
  private final Log log;
  private final List<Informer> informers = new CopyOnWriteArrayList<>();
  private final List<Consumer<Pod>> podListeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<PodOwner>> ownerListeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<Claim>> claimListeners = new CopyOnWriteArrayList<>();
  private final Semaphore input = new Semaphore(0);
  private final AtomicBoolean hasNewHeartbeat = new AtomicBoolean();
  private final Thread notifier;
  private volatile boolean isClosed;

  private HealthWatcher(Builder options) {
    supervisor = new Supervisor(options.logger, options.patience);
    log = supervisor.log;
    api = new SupervisedApi(options.api, supervisor);
    clock = options.clock;
    watchesPods = options.watchesPods;
    isLimited = !options.namespaces.isEmpty();
    view = new ClusterView(options.trustedNamespaces, options.settleTime);
    view.setNamespaces(options.namespaces);
    view.setDriversWithoutHeartbeat(options.driversWithoutHeartbeat);
    view.setUnmonitoredDrivers(options.unmonitoredDrivers);
    reader =
        new ClusterReader(
            api,
            isLimited ? Set.copyOf(options.namespaces) : Set.of(""),
            Set.copyOf(options.trustedNamespaces),
            supervisor);
    notifier = Threads.daemons("watcher").newThread(supervisor.guarded(this::notifyListeners));
  }

  /**
   * Configures a watcher.
   *
   * @param api from {@link Fabric8#api} or {@link OfficialClient#api}
   */
  public static Builder builder(KubernetesApi api) {
    return new Builder(requireNonNull(api, "api"));
  }

  /** Pods come last, so that none is ever seen without its PVCs. */
  private void start(String podSelector) throws ApiException, InterruptedException {
    if (!watchIfAllowed(Resource.VOLUMES, WITHOUT_VOLUMES)) {
      view.setVolumesForbidden();
    }
    for (String namespace : reader.namespaces()) {
      watch(Resource.CLAIMS, namespace, "");
    }
    if (watchesPods) {
      for (String namespace : reader.trustedNamespaces()) {
        watch(Resource.HEARTBEATS, namespace, Heartbeat.LABEL);
      }
      var unused = watchIfAllowed(Resource.CSI_NODES, WITHOUT_CSI_NODES);
      for (String namespace : reader.namespaces()) {
        watch(Resource.PODS, namespace, podSelector);
      }
      notifier.start();
    }
  }

  /** A watcher of some namespaces does without a resource that has none. */
  private boolean watchIfAllowed(Resource resource, String loss)
      throws ApiException, InterruptedException {
    try {
      watch(resource, "", "");
      return true;
    } catch (ApiException e) {
      if (!isLimited || e.status() != 403 || e.isUnauthenticated()) {
        throw e;
      }
      log.warn("no permission to list and watch %s, so %s".formatted(resource, loss));
      return false;
    }
  }

  private void watch(Resource resource, String namespace, String selector)
      throws ApiException, InterruptedException {
    Informer.Builder options = reader.informer(resource, namespace).labelSelector(selector);
    try {
      options.build().checkAccess();
    } catch (ApiException e) {
      if (!e.isRetryable()) { // Otherwise the informer retries.
        throw e;
      }
    }
    Informer informer =
        options
            .onList(
                () -> view.listStarted(resource, namespace),
                () -> view.listEnded(resource, namespace, clock.instant()))
            .onChange(supervisor.vital(object -> observe(resource, object)))
            .onDelete(supervisor.vital(id -> forget(resource, id)))
            .build();
    informers.add(informer);
    try {
      informer.start();
    } catch (ApiException e) {
      informers.remove(informer);
      throw e;
    }
  }

  private void observe(Resource resource, JsonNode object) {
    view.observe(resource, object, clock.instant());
    if (resource == Resource.CLAIMS && !claimListeners.isEmpty()) {
      callListeners(claimListeners, Claim.fromTree(object));
    }
    wake(resource);
  }

  private void forget(Resource resource, Informer.ObjectId id) {
    view.forget(resource, id.namespace(), id.name(), clock.instant());
    wake(resource);
  }

  private void wake(Resource changed) {
    if (changed == Resource.HEARTBEATS) {
      hasNewHeartbeat.set(true);
    }
    if (input.availablePermits() == 0) {
      input.release();
    }
  }

  private void notifyListeners() {
    var sinceRefresh = Stopwatch.createStarted();
    try (var task = supervisor.begin("the thread of the listeners")) {
      while (!isClosed) {
        task.mayWait(MAX_SLEEP);
        awaitInput();
        if (hasNewHeartbeat.getAndSet(false)
            || sinceRefresh.elapsed().compareTo(BETWEEN_REFRESHES) >= 0) {
          checkWatches();
          view.refresh(clock.instant());
          sinceRefresh.reset().start();
        }
        Map<Pod, Optional<PodOwner>> changed = view.takeChangedPodsWithOwners();
        for (Pod pod : changed.keySet()) {
          task.progressed();
          callListeners(podListeners, pod);
        }
        for (PodOwner owner :
            changed.values().stream().flatMap(Optional::stream).distinct().toList()) {
          task.progressed();
          callListeners(ownerListeners, owner);
        }
      }
    }
  }

  private void awaitInput() {
    try {
      var unused = input.tryAcquire(MAX_SLEEP.toMillis(), MILLISECONDS);
    } catch (InterruptedException e) {
      // Only isClosed ends the loop, because a listener may have set the interrupt flag.
    }
  }

  private void checkWatches() {
    view.setWatched(isWatched());
  }

  private boolean isWatched() {
    return !isClosed
        && supervisor.crash().isEmpty()
        && informers.stream().allMatch(informer -> informer.isWatched(WATCH_GRACE));
  }

  private <T> void callListeners(List<Consumer<T>> listeners, T value) {
    for (Consumer<T> listener : listeners) {
      supervisor.call("a listener of the health watcher", () -> listener.accept(value));
    }
  }

  /** Whether the watcher is live and its watches work. It tolerates an outage of 30 seconds. */
  public ProbeResult readiness() {
    ProbeResult liveness = liveness();
    return !liveness.isOk() || isWatched()
        ? liveness
        : ProbeResult.failing("waiting to re-establish the watches");
  }

  /**
   * Fails if a restart may help: the watcher is closed, or one of its threads, listeners or watches
   * has made no progress for two minutes. It tolerates an API server outage of an hour.
   */
  public ProbeResult liveness() {
    if (isClosed) {
      return ProbeResult.failing("stopped");
    }
    return informers.stream()
        .map(Informer::liveness) // They share the watcher's supervisor.
        .filter(result -> !result.isOk())
        .findFirst()
        .orElse(ProbeResult.OK);
  }

  /**
   * Calls the listener when a pod with a PVC or a CSI volume comes, goes, or gets another storage
   * health. It runs on the watcher's thread, and should only schedule work.
   */
  public void onChange(Consumer<Pod> listener) {
    requirePods();
    podListeners.add(listener);
  }

  /**
   * Calls the listener with the owner of each pod for which {@link #onChange} is called, so that
   * you can reconcile it. The pods of a Deployment belong to its ReplicaSet.
   */
  public void onOwnerChange(Consumer<PodOwner> listener) {
    requirePods();
    ownerListeners.add(listener);
  }

  /** Calls the listener when any PVC is added or changed, after the watcher has taken that in. */
  public void onClaimChange(Consumer<Claim> listener) {
    claimListeners.add(listener);
  }

  /**
   * The storage health of some pods, from memory. A pod is healthy only if a trusted heartbeat
   * vouches for each of its PVCs; otherwise it has a finding that is unknown and says why.
   *
   * <p>The fault of a PVC also counts while its pod is evicted or missing, if the watcher has seen
   * that pod, or the PVC has matching labels, as those of a StatefulSet do.
   *
   * @param labelSelector as for kubectl, such as {@code app=db}
   * @throws IllegalArgumentException if the selector is invalid, or the namespace is not watched
   */
  public WorkloadHealth ofPods(String namespace, String labelSelector) {
    requirePods();
    checkWatches();
    return view.ofPods(namespace, LabelSelector.parse(labelSelector), clock.instant());
  }

  /**
   * The health of the PVCs with these labels, whether pods use them or not, by the rules of {@link
   * #ofPods}. It includes what those pods and their nodes report about these PVCs.
   *
   * @throws IllegalArgumentException if the selector is invalid, or the namespace is not watched
   */
  public WorkloadHealth ofClaims(String namespace, String labelSelector) {
    requirePods();
    checkWatches();
    return view.ofClaims(namespace, LabelSelector.parse(labelSelector), clock.instant());
  }

  private void requirePods() {
    checkState(watchesPods, "this watcher was built withoutPods()");
  }

  /** The last observed version of a PVC, from memory. */
  public Optional<Claim> claim(String namespace, String name) {
    return view.claim(namespace, name);
  }

  /** {@link #mayReplace(String, String, ReplacementPolicy)} with all evidence required. */
  public Decision mayReplace(
      String namespace, String claimName, Set<VolumeHealthStatusType> statuses, Duration minAge) {
    return mayReplace(namespace, claimName, ReplacementPolicy.after(minAge, statuses));
  }

  /**
   * Whether the volume of a PVC may be given up; see {@link ClusterView#checkReplacement}. Any
   * decision can be wrong, so prefer {@link VolumeReplacer}, which keeps the old volume. Otherwise
   * act on a safe decision at once, with its {@link Decision#claimVersion} as a precondition. Call
   * it again after {@link Decision#checkAgain}: the first call for a failure is never safe if there
   * is a heartbeat, because that must be renewed once more.
   *
   * <p>It blocks while it reads from the API server, which it does only for a lone failure that is
   * due. A request that fails, or an interrupt, makes the decision unsafe.
   */
  public Decision mayReplace(String namespace, String claimName, ReplacementPolicy policy) {
    ClusterSnapshot snapshot = ClusterSnapshot.EMPTY;
    Decision decision =
        view.checkReplacement(namespace, claimName, policy, snapshot, clock.instant());
    for (Resource next : EnumSet.range(Resource.HEARTBEATS, Resource.CLAIMS)) {
      if (decision.reason() != Reason.INCOMPLETE_VIEW || !view.isSynced()) {
        break;
      }
      try {
        snapshot = snapshot.with(next, reader.list(next, namespace));
      } catch (ApiException e) {
        boolean mayBeOptional = next == Resource.HEARTBEATS || next == Resource.CSI_NODES;
        if (e.status() != 403 || !mayBeOptional) {
          return unreadable(decision, next, e);
        }
        log.warnRarely("no permission to list " + next + ": " + e.getMessage());
        snapshot = snapshot.withForbidden(next);
      } catch (InterruptedException e) {
        Thread.currentThread().interrupt();
        break;
      }
      decision = view.checkReplacement(namespace, claimName, policy, snapshot, clock.instant());
    }
    return decision;
  }

  /** The cause of a failed connection varies from call to call, so it goes only to the log. */
  private Decision unreadable(Decision incomplete, Resource resource, ApiException error) {
    log.warnRarely("cannot list " + resource + ": " + error.getMessage());
    String cause = error.status() == 0 ? "the API server does not respond" : error.getMessage();
    String remedy = error.status() == 403 ? ". Grant the permission to list them" : "";
    return new Decision(
        incomplete.reason(),
        incomplete.message() + ", because it cannot be read: " + cause + remedy,
        incomplete.checkAgain(),
        incomplete.claimUid(),
        incomplete.claimVersion());
  }

  /** Stops the watches. No pod's storage is healthy afterwards. */
  @Override
  public void close() {
    isClosed = true;
    informers.forEach(Informer::close);
    notifier.interrupt();
  }

  /** The options of a watcher. */
  public static final class Builder {
    private final KubernetesApi api;
    private final Set<String> trustedNamespaces = new HashSet<>();
    private final Set<String> namespaces = new HashSet<>();
    private final Set<String> driversWithoutHeartbeat = new HashSet<>();
    private final Set<String> unmonitoredDrivers = new HashSet<>();
    private Duration patience = Supervisor.DEFAULT_PATIENCE;
    private Duration settleTime = ActionGuard.DEFAULT_SETTLE_TIME;
    private String podSelector = "";
    private boolean watchesPods = true;
    private InstantSource clock = InstantSource.system();
    private System.Logger logger = System.getLogger(HealthWatcher.class.getName());

    private Builder(KubernetesApi api) {
      this.api = api;
    }

    /**
     * Trusts the heartbeats in the namespaces where the health monitors run. Tenants must not be
     * able to write Leases there. Without any, only the drivers in {@link #trustWithoutHeartbeat}
     * can be healthy.
     */
    public Builder trustHeartbeatsIn(String... namespaces) {
      Stream.of(namespaces).map(LeaderElection::checkNamespace).forEach(trustedNamespaces::add);
      return this;
    }

    /**
     * Trusts the stored health of these drivers although no heartbeat vouches for it, for
     * conditions and decisions. Use it if {@code csi-external-health-monitor-controller} writes
     * that health. Nothing then shows when that sidecar stops, or its calls fail: a PVC without a
     * condition counts as healthy, and an old failure as current. A stale heartbeat still counts.
     *
     * @param drivers each as in the {@code spec.csi.driver} of its PersistentVolumes
     */
    public Builder trustWithoutHeartbeat(String... drivers) {
      checkArgument(drivers.length > 0, "name at least one CSI driver");
      driversWithoutHeartbeat.addAll(checkDrivers(drivers));
      return this;
    }

    /**
     * Leaves volumes that nothing monitors out of a workload's health, where they would be unknown
     * for ever: all without a CSI driver, such as NFS volumes, and those of these drivers. A fault
     * that is reported about one still counts.
     */
    public Builder ignoreUnmonitored(String... drivers) {
      unmonitoredDrivers.addAll(checkDrivers(drivers));
      unmonitoredDrivers.add("");
      return this;
    }

    private static List<String> checkDrivers(String... drivers) {
      for (String driver : drivers) {
        checkArgument(
            driver.matches("[\\w./-]+"),
            "\"%s\" is not a driver name; pass each spec.csi.driver as its own argument",
            driver);
      }
      return List.of(drivers);
    }

    /**
     * Watches only the PVCs and pods of these namespaces, so that Roles are enough. A query about
     * another causes an {@link IllegalArgumentException}, and a decision sees only the failures in
     * these. The default is all namespaces.
     *
     * <p>PersistentVolumes and CSINodes have no namespace. If RBAC does not allow watching them,
     * the watcher logs a warning. Without the first it replaces no volume, and without the second
     * it misses what nodes report about storage backends.
     */
    public Builder inNamespaces(String... namespaces) {
      checkArgument(namespaces.length > 0, "name at least one namespace");
      Stream.of(namespaces).map(LeaderElection::checkNamespace).forEach(this.namespaces::add);
      return this;
    }

    Builder patience(Duration patience) {
      this.patience = patience;
      return this;
    }

    /**
     * Sets how long a driver's other volumes must be stable after an outage, or after a gap in the
     * watches, before one is replaced. The default is 10 minutes.
     */
    public Builder settleTime(Duration settleTime) {
      this.settleTime = settleTime;
      return this;
    }

    /** Watches only the pods with these labels, to save memory. Decisions still consider all. */
    public Builder podSelector(String labelSelector) {
      var unused = LabelSelector.parse(labelSelector);
      podSelector = labelSelector;
      return this;
    }

    /** Watches only PVCs and PersistentVolumes, which is enough for replacing volumes. */
    public Builder withoutPods() {
      watchesPods = false;
      return this;
    }

    /** Sets the clock, for tests. */
    public Builder clock(InstantSource clock) {
      this.clock = requireNonNull(clock, "clock");
      return this;
    }

    /** Sets the logger. The default is the one with the name of {@link HealthWatcher}. */
    public Builder logger(System.Logger logger) {
      this.logger = requireNonNull(logger, "logger");
      return this;
    }

    /**
     * Starts a watcher, and returns when it has listed everything. It waits for an API server that
     * is down.
     *
     * @throws ApiException if a list or a watch is rejected, as for a missing permission
     */
    public HealthWatcher start() throws ApiException, InterruptedException {
      var watcher = new HealthWatcher(this);
      try {
        watcher.start(podSelector);
        return watcher;
      } catch (ApiException | InterruptedException | RuntimeException e) {
        watcher.close();
        throw e;
      }
    }
  }
}

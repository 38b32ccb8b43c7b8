package io.github.csihealth.runtime;

import static com.google.common.base.Preconditions.checkState;
import static java.util.Objects.requireNonNull;
import static java.util.concurrent.TimeUnit.SECONDS;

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
import io.github.csihealth.reconcile.ReplacementPolicy;
import java.time.Duration;
import java.time.InstantSource;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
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

  final ClusterView view;
  final KubernetesApi api;
  final InstantSource clock;

  private final ClusterReader reader;
  private final boolean watchesPods;
  private final Log log;
  private final List<Informer> informers = new CopyOnWriteArrayList<>();
  private final List<Consumer<Pod>> podListeners = new CopyOnWriteArrayList<>();
  private final List<Consumer<Claim>> claimListeners = new CopyOnWriteArrayList<>();
  private final Semaphore input = new Semaphore(0);
  private final AtomicBoolean hasNewHeartbeat = new AtomicBoolean();
  private final Thread notifier = Threads.daemons("watcher").newThread(this::notifyListeners);
  private volatile boolean isClosed;

  private HealthWatcher(Builder options) {
    api = options.api;
    clock = options.clock;
    watchesPods = options.watchesPods;
    log = new Log(options.logger);
    view = new ClusterView(options.trustedNamespaces, options.settleTime);
    reader = new ClusterReader(options.api, Set.copyOf(options.trustedNamespaces), log);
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
    watch(Resource.VOLUMES, reader.informer(Resource.VOLUMES, ""));
    watch(Resource.CLAIMS, reader.informer(Resource.CLAIMS, ""));
    if (watchesPods) {
      for (String namespace : reader.trustedNamespaces()) {
        watch(Resource.HEARTBEATS, reader.informer(Resource.HEARTBEATS, namespace));
      }
      watch(Resource.CSI_NODES, reader.informer(Resource.CSI_NODES, ""));
      watch(Resource.PODS, reader.informer(Resource.PODS, "").labelSelector(podSelector));
      notifier.start();
    }
  }

  private void watch(Resource resource, Informer.Builder options)
      throws ApiException, InterruptedException {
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
                () -> view.listStarted(resource), () -> view.listEnded(resource, clock.instant()))
            .onChange(
                object -> {
                  view.observe(resource, object, clock.instant());
                  if (resource == Resource.CLAIMS && !claimListeners.isEmpty()) {
                    tell(claimListeners, Claim.fromTree(object));
                  }
                  wake(resource);
                })
            .onDelete(
                id -> {
                  view.forget(resource, id.namespace(), id.name(), clock.instant());
                  wake(resource);
                })
            .build();
    informers.add(informer);
    informer.start();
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
    try {
      while (!isClosed) {
        var unused = input.tryAcquire(1, SECONDS);
        if (hasNewHeartbeat.getAndSet(false)
            || sinceRefresh.elapsed().compareTo(BETWEEN_REFRESHES) >= 0) {
          checkWatches();
          view.refresh(clock.instant());
          sinceRefresh.reset().start();
        }
        view.takeChangedPods().forEach(pod -> tell(podListeners, pod));
      }
    } catch (InterruptedException e) {
      log.debug("the watcher was closed");
    }
  }

  private void checkWatches() {
    view.setWatched(
        !isClosed && informers.stream().allMatch(informer -> informer.isWatched(WATCH_GRACE)));
  }

  private <T> void tell(List<Consumer<T>> listeners, T value) {
    for (Consumer<T> listener : listeners) {
      try {
        listener.accept(value);
      } catch (RuntimeException e) {
        log.error("a listener of the health watcher failed", e);
      }
    }
  }

  /**
   * Calls the listener when a pod with a PVC or a CSI volume comes, goes, or gets another storage
   * health. It runs on the watcher's thread, and should only schedule work.
   */
  public void onChange(Consumer<Pod> listener) {
    requirePods();
    podListeners.add(listener);
  }

  /** Calls the listener when any PVC is added or changed, after the watcher has taken that in. */
  public void onClaimChange(Consumer<Claim> listener) {
    claimListeners.add(listener);
  }

  /**
   * The storage health of some pods, from memory. A pod is healthy only if a trusted heartbeat
   * vouches for each of its PVCs; otherwise it has a finding that is unknown and says why.
   *
   * @param labelSelector as for kubectl, such as {@code app=db}
   * @throws IllegalArgumentException if the selector is invalid
   */
  public WorkloadHealth ofPods(String namespace, String labelSelector) {
    requirePods();
    checkWatches();
    return view.ofPods(namespace, LabelSelector.parse(labelSelector), clock.instant());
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
      if (decision.reason() != Reason.INCOMPLETE_VIEW) {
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
     * able to write Leases there. Without any, no storage counts as healthy, and no health as
     * fresh.
     */
    public Builder trustHeartbeatsIn(String... namespaces) {
      Stream.of(namespaces).map(LeaderElection::checkNamespace).forEach(trustedNamespaces::add);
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

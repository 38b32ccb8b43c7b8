package io.github.csihealth.operator;

import static com.google.common.base.Preconditions.checkArgument;
import static com.google.common.base.Preconditions.checkState;
import static java.util.Objects.requireNonNull;

import com.google.common.base.Ticker;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.LabelSelector;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.WorkloadHealth;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.OfficialClient;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.runtime.internal.client.ApiCaller;
import io.github.csihealth.runtime.internal.client.LibraryCheck;
import io.github.csihealth.runtime.internal.client.Namespaces;
import io.github.csihealth.runtime.internal.supervision.ProbeResults;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Watches volume health for an operator. It reports the storage health of pods and
 * PersistentVolumeClaims (PVCs), decides whether a failure has lasted long enough to act on, and
 * decides whether a failed volume may be replaced. To carry out the replacement, use {@link
 * VolumeReplacer}.
 *
 * <pre>{@code
 * var health = HealthWatcher.builder(Fabric8.api(client)).trustHeartbeatsIn("storage").start();
 * health.onChange(pod -> reconcileOwnerOf(pod));
 * StatusCondition condition =
 *     health.ofPods("shop", "app=db").toCondition("StorageHealthy", generation, previous);
 * boolean mayFailOver = health.mayActOnPod("shop", "db-0", Duration.ofMinutes(5)).isSafe();
 * var policy = ReplacementPolicy.after(Duration.ofMinutes(5), Set.of(INACCESSIBLE));
 * Decision decision = health.mayReplace("shop", "data-db-0", policy);
 * }</pre>
 *
 * <p>The guide lists the <a
 * href="https://github.com/csihealth/csi-health-sdk/blob/main/docs/acting-on-health.md#permissions">RBAC
 * permissions</a> that the watcher needs.
 *
 * <p>The watcher runs its own watches instead of your client's informers, so it detects gaps in
 * them with any client. It is thread-safe.
 */
public class HealthWatcher implements AutoCloseable {

  /** The default {@linkplain Builder#settleTime settle time}, 10 minutes. */
  public static final Duration DEFAULT_SETTLE_TIME = Duration.ofMinutes(10);

  /** The driver name that stands for PersistentVolumes without {@code spec.csi}. */
  private static final String NON_CSI_DRIVER = "";

  /** How long {@link #awaitCaughtUp} waits for the watches, and then for the listeners. */
  private static final Duration CATCH_UP_LIMIT = Duration.ofMinutes(2);

  private final ClusterView view;
  private final ApiCaller api;
  private final InstantSource clock;
  private final boolean watchesPods;
  private final boolean watchesCsiNodes;
  private final Supervisor supervisor;
  private final WatcherListeners listeners;
  private final ClusterWatches watches;
  private final ReplacementChecker replacements;
  private final ActionChecker actions;
  private volatile boolean isClosed;

  // Not private, and the class is not final, so that Spring can proxy it.
  HealthWatcher(Builder options) {
    supervisor = new Supervisor(options.logger, options.stallTimeout, options.probeTicker);
    api = ApiCaller.supervised(options.api, supervisor);
    clock = options.clock;
    watchesPods = options.watchesPods;
    watchesCsiNodes = options.watchesCsiNodes;
    view = new ClusterView(options.trustedNamespaces, options.settleTime);
    view.setNamespaces(options.namespaces);
    view.setDriversWithoutHeartbeat(options.driversWithoutHeartbeat);
    view.setUnmonitoredDrivers(options.unmonitoredDrivers);
    Set<String> namespaces =
        options.namespaces.isEmpty()
            ? Set.of(ClusterReader.ALL_NAMESPACES)
            : Set.copyOf(options.namespaces);
    var reader =
        new ClusterReader(api, namespaces, Set.copyOf(options.trustedNamespaces), supervisor);
    listeners = new WatcherListeners(view, this::refreshView, () -> isClosed, supervisor);
    watches = new ClusterWatches(reader, view, listeners, clock, options.podSelector);
    actions = new ActionChecker(view, watches, clock, reader);
    replacements = new ReplacementChecker(view, reader, clock, supervisor.log());
  }

  /**
   * Returns a builder for a watcher.
   *
   * @param api your Kubernetes client, from {@link Fabric8#api} or {@link OfficialClient#api}
   */
  public static Builder builder(KubernetesApi api) {
    LibraryCheck.requireSupportedVersions();
    return new Builder(requireNonNull(api, "api"));
  }

  private void start() throws ApiException, InterruptedException {
    watches.watchVolumesAndClaims();
    if (watchesPods) {
      if (watchesCsiNodes) {
        watches.watchCsiNodes();
      }
      watches.watchPodHealth();
    }
    listeners.start();
  }

  private void refreshView() {
    publishWatchState();
    Instant now = clock.instant();
    if (watches.areAllOpen()) {
      view.recordWatched(now);
    }
    view.refresh(now);
  }

  /** Tells the view whether the watches work. */
  private void publishWatchState() {
    // Read and write under the view's lock, or an older result could replace a newer one.
    synchronized (view) {
      view.setWatched(isWatched());
    }
  }

  private boolean isWatched() {
    return !isClosed && supervisor.crash().isEmpty() && watches.areAllWorking();
  }

  /**
   * Returns the result for a readiness probe. The watcher is ready if {@link #liveness} succeeds
   * and its watches work. It tolerates an outage of 30 seconds.
   */
  public ProbeResult readiness() {
    ProbeResult liveness = liveness();
    if (liveness.isOk() && !isWatched()) {
      return ProbeResults.failing("waiting to re-establish the watches");
    }
    return liveness;
  }

  /**
   * Returns the result for a liveness probe, which fails if a restart may help. That is the case if
   * the watcher is closed, or if one of its threads, listeners or watches has made no progress for
   * two minutes. It tolerates an API server outage of an hour.
   */
  public ProbeResult liveness() {
    if (isClosed) {
      return ProbeResults.failing("stopped");
    }
    return watches.liveness();
  }

  /**
   * Registers a listener that is called when a pod with a PVC or a CSI volume is added or deleted,
   * or when its storage health changes. The listener runs on the watcher's thread, so it should
   * only schedule work. Exceptions that it throws are logged.
   *
   * <p>A new listener is also called for each pod whose storage already has a fault.
   *
   * @throws IllegalStateException if the watcher was built {@link Builder#withoutPods}
   */
  public void onChange(Consumer<Pod> listener) {
    requirePods();
    listeners.addPodListener(listener);
  }

  /**
   * Registers a listener that receives the owner of each pod that {@link #onChange} reports, so
   * that you can reconcile the owner. For the pods of a Deployment, the owner is the ReplicaSet.
   * The listener runs on the watcher's thread, so it should only schedule work.
   *
   * <p>A new listener is also called for the owners of the pods whose storage already has a fault.
   *
   * @throws IllegalStateException if the watcher was built {@link Builder#withoutPods}
   */
  public void onOwnerChange(Consumer<PodOwner> listener) {
    requirePods();
    listeners.addOwnerListener(listener);
  }

  /**
   * Registers a listener that is called when any watched PVC is added or changed, after the watcher
   * has updated its cache. The listener runs on the watcher's threads, one call at a time, so it
   * should only schedule work.
   *
   * <p>A new listener is also called for each PVC that already has a fault.
   */
  public void onClaimChange(Consumer<Claim> listener) {
    listeners.addClaimListener(listener);
  }

  /**
   * Returns the storage health of the pods that match a label selector, from the watcher's cache. A
   * pod is healthy only if a {@linkplain Builder#trustHeartbeatsIn trusted heartbeat} shows that
   * the health of each of its PVCs is fresh, or you {@linkplain Builder#trustWithoutHeartbeat trust
   * the driver without one}. Otherwise the pod has an unknown finding that gives the cause. A PVC
   * may be stale for 30 seconds first, because any change to it makes it so for a moment.
   *
   * <p>The fault of a PVC still counts while its pod is evicted or missing, provided that the
   * watcher has seen that pod, or that the PVC's own labels match, as those of a StatefulSet's PVCs
   * do.
   *
   * @param labelSelector a selector in kubectl's syntax, such as {@code app=db}
   * @throws IllegalArgumentException if the selector is invalid, or the namespace is not watched
   * @throws IllegalStateException if the watcher was built {@link Builder#withoutPods}
   */
  public WorkloadHealth ofPods(String namespace, String labelSelector) {
    requirePods();
    publishWatchState();
    return view.ofPods(namespace, LabelSelector.parse(labelSelector), clock.instant());
  }

  /**
   * Returns the health of the PVCs that match a label selector, whether or not pods use them. It
   * follows the rules of {@link #ofPods}, and includes the conditions that pods and their nodes
   * report for these PVCs.
   *
   * @param labelSelector a selector in kubectl's syntax, such as {@code app=db}
   * @throws IllegalArgumentException if the selector is invalid, or the namespace is not watched
   * @throws IllegalStateException if the watcher was built {@link Builder#withoutPods}
   */
  public WorkloadHealth ofClaims(String namespace, String labelSelector) {
    requireNonNull(namespace, "namespace");
    requirePods();
    publishWatchState();
    return view.ofClaims(namespace, LabelSelector.parse(labelSelector), clock.instant());
  }

  ClusterView view() {
    return view;
  }

  ApiCaller api() {
    return api;
  }

  InstantSource clock() {
    return clock;
  }

  private void requirePods() {
    checkState(watchesPods, "this watcher was built withoutPods()");
  }

  /**
   * Returns the last observed version of a PVC from the watcher's cache, or empty if it is not
   * there.
   */
  public Optional<Claim> claim(String namespace, String name) {
    return view.claim(namespace, name);
  }

  /**
   * Decides whether the storage of a pod has been unusable for at least {@code minAge}. If the
   * decision is safe, you may fail over, or take any other action that deletes no data. To replace
   * a volume, use {@link VolumeReplacer}, which also rules out an outage and the loss of the only
   * copy.
   *
   * <p>The storage is unusable if one of these objects reports that, and {@link Decision#finding}
   * says which does. A fault that worsens keeps its age. Unless a heartbeat confirms the fault, its
   * age never counts from before this watcher last saw the object without it, because the clock of
   * its writer may be slow.
   *
   * <ul>
   *   <li><b>A PVC of the pod</b> is {@code Inaccessible} or has {@code DataLoss}. That counts only
   *       once a poll that began after the minimum age has found it again, and the monitor's
   *       heartbeat has then been renewed. A safe decision therefore takes more than one call. For
   *       a driver in {@link Builder#trustWithoutHeartbeat}, the age alone suffices.
   *   <li><b>The pod</b> has one of those statuses for a volume, or <b>its CSINode</b> has {@code
   *       StorageUnreachable} for the volume's driver. A kubelet has no heartbeat, so such a fault
   *       proves only that the node has found it, and has stored no recovery since. If the kubelet
   *       stops, or its calls to the driver fail, the fault stays and reaches the minimum age
   *       although the volume may work again. The same holds for the fault that a node agent stores
   *       on the pod.
   * </ul>
   *
   * <p>If the decision is not safe, call again after {@link Decision#checkAgain}. That is empty
   * only for {@code NOT_FAILED} and {@code NO_POD}, which last until {@link #onChange} reports the
   * pod, and after {@link #close}. {@code NOT_FAILED} means that all health is known, as in {@link
   * #ofPods}. If no fault is stored but health is not known, the reason is {@code STALE}, {@code
   * NO_HEARTBEAT} or {@code INCOMPLETE_VIEW}.
   *
   * <p>The method reads from the watcher's cache. Only before a safe decision does it block, to
   * read the pod and the object with the fault from the API server, so that a stalled watch cannot
   * hide a recovery. If that fails, the decision is not safe.
   *
   * @throws IllegalArgumentException if {@code minAge} is negative, or the namespace is not watched
   * @throws IllegalStateException if the watcher was built {@link Builder#withoutPods}
   */
  public Decision mayActOnPod(String namespace, String podName, Duration minAge) {
    requirePods();
    publishWatchState();
    return unsafeIfClosed(actions.checkPod(namespace, podName, minAge));
  }

  /**
   * Decides whether a PVC has been unusable for at least {@code minAge}, by the rules of {@link
   * #mayActOnPod}. Only the PVC's own health counts, whether or not a pod uses it. {@code
   * NOT_FAILED} and {@code NO_CLAIM} have no {@link Decision#checkAgain}, and {@link
   * #onClaimChange} reports a new fault.
   *
   * @throws IllegalArgumentException if {@code minAge} is negative, or the namespace is not watched
   * @throws IllegalStateException if the watcher was built {@link Builder#withoutPods}
   */
  public Decision mayActOnClaim(String namespace, String claimName, Duration minAge) {
    requirePods();
    publishWatchState();
    return unsafeIfClosed(actions.checkClaim(namespace, claimName, minAge));
  }

  /**
   * Decides whether the volume of a PVC may be replaced. The decision is safe only if all of this
   * holds, unless the policy waives it:
   *
   * <ul>
   *   <li>The failure has provably lasted for the policy's minimum age, and a poll that began after
   *       that time has found it again.
   *   <li>The health is fresh, and the heartbeat was renewed since an earlier call waited for that.
   *       With a heartbeat, a safe decision therefore takes more than one call.
   *   <li>The driver has no outage, and had none within the settle time.
   *   <li>The PVC's pods belong to one running workload of a known kind, and its
   *       PodDisruptionBudgets allow their eviction.
   *   <li>All other replicas are Ready, and one has a copy of the data on working storage.
   *   <li>The watcher's cache is at least as new as the lists that it has just read.
   * </ul>
   *
   * <p>Any decision can be wrong, so prefer {@link VolumeReplacer}, which calls this method and
   * keeps the old volume. If you act on a safe decision yourself, do so immediately, and use its
   * {@link Decision#claimVersion} as a precondition of your request.
   *
   * <p>If the decision is not safe, call again after {@link Decision#checkAgain}. If there is a
   * heartbeat, the first call for a failure is never safe, because the heartbeat must be renewed
   * once more to show that the monitor is still running.
   *
   * <p>The method blocks while it reads from the API server. It reads only for a failure that has
   * reached the minimum age, and only if its cache does not already show an outage. If a request
   * fails, the thread is interrupted, or the watcher is closed, the decision is not safe.
   *
   * @throws IllegalArgumentException if the namespace is not watched
   */
  public Decision mayReplace(String namespace, String claimName, ReplacementPolicy policy) {
    requireNonNull(namespace, "namespace");
    requireNonNull(claimName, "claimName");
    requireNonNull(policy, "policy");
    Decision decision = replacements.decide(namespace, claimName, policy);
    return unsafeIfClosed(decision);
  }

  /**
   * Overrides a decision that relies on the watches, if the watcher is closed. Such a decision is
   * either safe, or waits for a complete view. The cache no longer changes, so the result is then
   * an unsafe decision that says that the watcher is closed.
   */
  Decision unsafeIfClosed(Decision decision) {
    boolean needsWatches =
        decision.isSafe() || decision.reason() == Decision.Reason.INCOMPLETE_VIEW;
    if (!isClosed || !needsWatches) {
      return decision;
    }
    return new Decision(
        Decision.Reason.INCOMPLETE_VIEW,
        "The health watcher is closed",
        /* checkAgain= */ Optional.empty(),
        decision.claimUid(),
        decision.claimVersion(),
        /* needsAttention= */ true,
        decision.finding());
  }

  /**
   * Blocks until the watcher has every object as the API server stores it, and has called its
   * listeners for all changes. This is for tests: call it after you change the cluster or advance
   * the clock, and before you assert. It lists all watched resources, perhaps several times.
   *
   * @throws ApiException if the API server rejects a list, or a retryable error lasts two minutes
   * @throws IllegalStateException if the watcher is closed, or has not caught up after two minutes
   */
  public void awaitCaughtUp() throws ApiException, InterruptedException {
    watches.awaitCurrent(CATCH_UP_LIMIT, () -> isClosed);
    checkState(
        listeners.awaitNotified(CATCH_UP_LIMIT),
        "a listener has not returned. Do not block in a listener, or call awaitCaughtUp from one");
  }

  /**
   * Stops the watches. Afterwards, no listener is called, no pod's storage is reported healthy, and
   * no decision is safe. A {@link VolumeReplacer} then neither begins a replacement nor deletes a
   * PVC. This method does not wait for a listener or a step of a replacement that is running.
   */
  @Override
  public void close() {
    isClosed = true;
    watches.close();
    listeners.interrupt();
  }

  /**
   * Configures and starts a {@link HealthWatcher}. By default, the watcher trusts no monitor, so it
   * never reports a PVC as healthy. Call {@link #trustHeartbeatsIn} or {@link
   * #trustWithoutHeartbeat} to change that.
   *
   * <table class="striped">
   * <caption>Defaults</caption>
   * <tr><th>Option</th><th>Default</th></tr>
   * <tr><td>{@link #trustHeartbeatsIn trustHeartbeatsIn}</td><td>No namespace</td></tr>
   * <tr><td>{@link #trustWithoutHeartbeat trustWithoutHeartbeat}</td><td>No driver</td></tr>
   * <tr><td>{@link #ignoreUnmonitored ignoreUnmonitored}</td>
   *     <td>Unmonitored volumes count, with unknown health</td></tr>
   * <tr><td>{@link #inNamespaces inNamespaces}</td><td>All namespaces</td></tr>
   * <tr><td>{@link #settleTime(Duration) settleTime}</td><td>10 minutes</td></tr>
   * <tr><td>{@link #podSelector(String) podSelector}, {@link #withoutPods withoutPods}</td>
   *     <td>All pods are watched</td></tr>
   * <tr><td>{@link #withoutCsiNodes withoutCsiNodes}</td><td>CSINodes are watched</td></tr>
   * <tr><td>{@link #clock(InstantSource) clock}</td><td>The system clock</td></tr>
   * <tr><td>{@link #logger(System.Logger) logger}</td>
   *     <td>The {@linkplain System#getLogger system logger} named after
   *     {@link HealthWatcher}</td></tr>
   * </table>
   */
  public static final class Builder {
    private final KubernetesApi api;
    private final Set<String> trustedNamespaces = new HashSet<>();
    private final Set<String> namespaces = new HashSet<>();
    private final Set<String> driversWithoutHeartbeat = new HashSet<>();
    private final Set<String> unmonitoredDrivers = new HashSet<>();
    private Duration stallTimeout = Supervisor.DEFAULT_STALL_TIMEOUT;
    private Ticker probeTicker = Ticker.systemTicker();
    private Duration settleTime = DEFAULT_SETTLE_TIME;
    private String podSelector = "";
    private boolean watchesPods = true;
    private boolean watchesCsiNodes = true;
    private InstantSource clock = InstantSource.system();
    private System.Logger logger = System.getLogger(HealthWatcher.class.getName());

    private Builder(KubernetesApi api) {
      this.api = api;
    }

    /**
     * Trusts the heartbeats in these namespaces, which are those where the health monitors run. A
     * {@link Heartbeat} is a Lease that shows that stored health is fresh, so tenants must not be
     * able to write Leases there. Without a trusted namespace, only the volumes of the drivers in
     * {@link #trustWithoutHeartbeat} can be healthy.
     */
    public Builder trustHeartbeatsIn(String... namespaces) {
      Stream.of(namespaces).map(Namespaces::checkName).forEach(trustedNamespaces::add);
      return this;
    }

    /**
     * Trusts the stored health of these drivers without a heartbeat, both for conditions and for
     * decisions. Use it if {@code csi-external-health-monitor-controller}, which publishes no
     * heartbeat, writes that health.
     *
     * <p>The watcher then cannot detect that the sidecar has stopped, or that its calls fail: a PVC
     * without a condition counts as healthy, and an old failure counts as current. If a driver does
     * have a heartbeat and that is stale, its health still counts as stale.
     *
     * @param drivers the name of each driver, as in the {@code spec.csi.driver} of its
     *     PersistentVolumes
     * @throws IllegalArgumentException if there is no driver, or a name is invalid
     */
    public Builder trustWithoutHeartbeat(String... drivers) {
      checkArgument(drivers.length > 0, "name at least one CSI driver");
      driversWithoutHeartbeat.addAll(checkDrivers(drivers));
      return this;
    }

    /**
     * Excludes unmonitored volumes from a workload's health: all PVs without {@code spec.csi}, such
     * as NFS volumes and in-tree PVs that a CSI driver serves, and those of the given drivers. Such
     * volumes would otherwise stay unknown forever. A fault that is reported for an excluded volume
     * still counts.
     *
     * @param drivers the name of each unmonitored CSI driver, if there are any
     * @throws IllegalArgumentException if a name is invalid
     */
    public Builder ignoreUnmonitored(String... drivers) {
      unmonitoredDrivers.addAll(checkDrivers(drivers));
      unmonitoredDrivers.add(NON_CSI_DRIVER);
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
     * Restricts the watcher to the PVCs and pods of these namespaces, so that Roles are enough to
     * grant access to them. A query for another namespace throws {@link IllegalArgumentException},
     * and a replacement decision sees only the failures in these namespaces.
     *
     * <p>PersistentVolumes and CSINodes are cluster-scoped. If RBAC does not allow watching them,
     * the watcher logs a warning and continues. Without PersistentVolumes, no volume is replaced,
     * and a PVC's driver is taken from its annotation {@code
     * volume.kubernetes.io/storage-provisioner}, which a statically provisioned PVC lacks. Without
     * CSINodes, the storage of a pod is unknown instead of healthy, unless you set {@link
     * #withoutCsiNodes}.
     *
     * @throws IllegalArgumentException if there is no namespace, or a name is invalid
     */
    public Builder inNamespaces(String... namespaces) {
      checkArgument(namespaces.length > 0, "name at least one namespace");
      Stream.of(namespaces).map(Namespaces::checkName).forEach(this.namespaces::add);
      return this;
    }

    /** Sets the stall timeout, for tests. */
    Builder stallTimeout(Duration stallTimeout) {
      this.stallTimeout = stallTimeout;
      return this;
    }

    /** Sets the ticker of stalls and of the probes' grace periods, for tests. */
    Builder probeTicker(Ticker probeTicker) {
      this.probeTicker = probeTicker;
      return this;
    }

    /**
     * Sets how long a driver's other volumes must be stable after an outage, or after a gap in the
     * watches, before one of its volumes may be replaced. Volumes recover from an outage one by
     * one, so without this delay the last would look like an isolated failure. Make it longer than
     * the longest gap between two recoveries at the end of an outage, including the health
     * monitor's poll interval.
     */
    public Builder settleTime(Duration settleTime) {
      this.settleTime = settleTime;
      return this;
    }

    /**
     * Restricts the pod watch to the pods that match a label selector, to save memory. Replacement
     * decisions still consider all pods.
     *
     * @throws IllegalArgumentException if the selector is invalid
     */
    public Builder podSelector(String labelSelector) {
      var _ = LabelSelector.parse(labelSelector);
      podSelector = labelSelector;
      return this;
    }

    /**
     * Watches only PVCs and PersistentVolumes, and neither pods nor heartbeats, which saves memory
     * and is enough for replacing volumes. The watcher's {@code ofPods}, {@code ofClaims}, {@code
     * mayActOnPod}, {@code mayActOnClaim}, {@code onChange} and {@code onOwnerChange} then throw
     * {@link IllegalStateException}.
     */
    public Builder withoutPods() {
      watchesPods = false;
      return this;
    }

    /**
     * Does not watch CSINodes, so the watcher needs no permission for that. A pod's storage can
     * then be healthy although its node reports a fault of the storage backend. Replacement
     * decisions still list CSINodes; see {@link ReplacementPolicy#allowingForbiddenCsiNodes}.
     */
    public Builder withoutCsiNodes() {
      watchesCsiNodes = false;
      return this;
    }

    /**
     * Sets the clock, for tests. A {@link VolumeReplacer} uses this clock too. It normally waits up
     * to 30 seconds after setting the reclaim policy to {@code Retain}. If the clock stands still
     * from the start of a replacement, it skips that wait, which would otherwise never end.
     */
    public Builder clock(InstantSource clock) {
      this.clock = requireNonNull(clock, "clock");
      return this;
    }

    /** Sets the logger for the watcher's messages. */
    public Builder logger(System.Logger logger) {
      this.logger = requireNonNull(logger, "logger");
      return this;
    }

    /**
     * Starts a watcher, and blocks until it has listed all watched resources. It keeps retrying
     * while the API server is unreachable. Close the watcher at shutdown.
     *
     * @throws ApiException if the API server rejects a list or a watch, for example because a
     *     permission is missing
     */
    public HealthWatcher start() throws ApiException, InterruptedException {
      var watcher = new HealthWatcher(this);
      try {
        watcher.start();
        return watcher;
      } catch (ApiException | InterruptedException | RuntimeException e) {
        watcher.close();
        throw e;
      }
    }
  }
}

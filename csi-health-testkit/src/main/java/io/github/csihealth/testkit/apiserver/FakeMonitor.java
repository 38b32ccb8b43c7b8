package io.github.csihealth.testkit.apiserver;

import static com.google.common.base.Preconditions.checkArgument;
import static com.google.common.base.Preconditions.checkState;
import static io.github.csihealth.testkit.internal.apiserver.base.ObjectKey.NO_NAMESPACE;
import static java.net.HttpURLConnection.HTTP_CREATED;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Supplier;
import com.google.common.base.Suppliers;
import com.google.common.collect.Comparators;
import com.google.common.collect.Lists;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.testkit.internal.VolumeObjects;
import io.github.csihealth.testkit.internal.apiserver.http.Reply;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * The simulated health monitor of a {@link FakeCluster}; get it from {@link FakeCluster#monitor()}.
 * Like a real monitor, it stores health on PersistentVolumeClaims (PVCs), and publishes a heartbeat
 * for each driver in {@link FakeCluster#MONITOR_NAMESPACE}. It emits no Events.
 *
 * <p>A report applies to the volume that the PVC is bound to at the time of the call, so a PVC that
 * is recreated with a new volume is healthy. Each method stores its effect before it returns,
 * unless the monitor has been {@linkplain #kill killed}. If your operator removes a fault that the
 * driver still reports, the next poll restores it with its transition time.
 *
 * <p>The monitor erases each fault that you have not passed to {@link #report}. So that no test
 * passes without its fault, {@link InMemoryApiServer#setHealth} throws if the running monitor would
 * erase a condition. If the monitor erases a fault that the test has stored in another way or
 * earlier, {@link FakeCluster#close} throws. To clear such a fault on purpose, report {@link
 * VolumeHealthReport#HEALTHY}.
 *
 * <p>A call does not visit the PVCs that are already up to date, so it is also quick in a large
 * cluster. It does visit each PVC whose health the monitor cannot confirm, as after {@link
 * #failCalls}.
 *
 * <p>This class is thread-safe, so a test may call it while the operator and the cluster run.
 */
public final class FakeMonitor {
  private static final VolumeHealthReport NODE_LOST =
      VolumeHealthReport.of(
          new VolumeHealthCondition(
              VolumeHealthStatusType.INACCESSIBLE, VolumeObjects.NODE_LOST_REASON, ""));

  /** The most conditions that a status can hold. */
  private static final int MAX_CONDITIONS = 16;

  /** The resolution of the {@code renewTime} of a Lease. */
  private static final Duration MICROSECOND = Duration.ofNanos(1000);

  private final InMemoryApiServer server;
  private final FakeNodes nodes;

  /**
   * What the driver responds for each volume, by the name of its PersistentVolume: a report, or
   * empty if the health RPC fails. A volume without an entry is healthy. Guarded by the server's
   * lock.
   */
  private final Map<String, Optional<VolumeHealthReport>> responses = new HashMap<>();

  /**
   * The objects that a poll visits. It is created on first use, so that a cluster without a monitor
   * does not keep it up to date. Guarded by the server's lock.
   */
  private final Supplier<PollScope> scope = Suppliers.memoize(this::newScope);

  /** Guarded by the server's lock. */
  private final RemovedFaults removed = new RemovedFaults();

  /**
   * What can affect a volume although its PVC and PV have not changed.
   *
   * @param isHealthEnabled whether the CSIVolumeHealth feature gate is enabled
   */
  private record ClusterState(boolean isHealthEnabled, int lostNodes) {}

  /** The state at the last poll; null before any. Guarded by the server's lock. */
  private @Nullable ClusterState polledState;

  private volatile boolean isRunning = true;

  /** The time of the last poll, or {@link Instant#MIN} before any. Guarded by the server's lock. */
  private Instant lastPoll = Instant.MIN;

  FakeMonitor(InMemoryApiServer server, FakeNodes nodes) {
    this.server = server;
    this.nodes = nodes;
  }

  private PollScope newScope() {
    var created = new PollScope();
    server.addIndex(created);
    return created;
  }

  /**
   * Makes the driver report a single condition, without a message, for the volume of a PVC. It
   * replaces the previous report.
   *
   * @param claim the name of the PVC
   * @throws IllegalArgumentException if the PVC does not exist or is not Bound
   * @throws IllegalStateException if the running monitor cannot store the fault, as for a PVC
   *     without a CSI volume
   */
  public FakeMonitor report(
      String namespace, String claim, VolumeHealthStatusType status, String reason) {
    return report(
        namespace, claim, VolumeHealthReport.of(new VolumeHealthCondition(status, reason, "")));
  }

  /**
   * Sets what the driver reports for the volume of a PVC from now on. Pass {@link
   * VolumeHealthReport#HEALTHY} to simulate a recovery.
   *
   * @param claim the name of the PVC
   * @throws IllegalArgumentException if the PVC does not exist or is not Bound
   * @throws IllegalStateException if the running monitor cannot store the fault, as for a PVC
   *     without a CSI volume
   */
  public FakeMonitor report(String namespace, String claim, VolumeHealthReport report) {
    return setResponse(namespace, claim, Optional.of(report));
  }

  /**
   * Makes the health RPCs for the volume of a PVC fail until you call {@link #report} for it. The
   * PVC keeps its stored health, which becomes stale.
   *
   * @param claim the name of the PVC
   * @throws IllegalArgumentException if the PVC does not exist or is not Bound
   */
  public FakeMonitor failCalls(String namespace, String claim) {
    return setResponse(namespace, claim, Optional.empty());
  }

  private FakeMonitor setResponse(
      String namespace, String name, Optional<VolumeHealthReport> report) {
    Claim claim = server.claim(namespace, name);
    checkArgument(
        claim.isBound(),
        "PVC %s/%s is not Bound. bindNewClaims() binds each new PVC, and bindNewClaimsToLocalVolumes() binds it once a pod uses it",
        namespace,
        name);
    server.exclusively(() -> {
      server.fixtureFaults().forget(server.key(FakeObjects.CLAIMS, namespace, name));
      responses.put(claim.volumeName(), report);
      scope.get().unsettle(claim.volumeName());
      poll();
      // An interrupt ends a poll early, and leaves the fault to the next one.
      if (isRunning && report.isPresent() && !Thread.currentThread().isInterrupted()) {
        requireStored(namespace, name, report.get());
      }
    });
    return this;
  }

  private void requireStored(String namespace, String name, VolumeHealthReport report) {
    List<VolumeHealthCondition> stored =
        server
            .storedObject(FakeObjects.CLAIMS, namespace, name)
            .map(claim -> Claim.fromTree(claim).health().conditions())
            .orElse(List.of());
    // A partly unknown report adds to the stored faults, of which any monitor keeps the worst.
    boolean isFull = report.isUnknown() && stored.size() == MAX_CONDITIONS;
    Set<VolumeHealthCondition> unstored = without(report.faults(), stored);
    checkState(
        unstored.isEmpty() || isFull,
        "the monitor cannot store %s on PVC %s/%s. The PVC needs a CSI PersistentVolume that is bound to it, has a volume handle of its own, and is not on a lost node",
        unstored,
        namespace,
        name);
  }

  /**
   * Throws if the next poll would erase one of these conditions. The caller holds the server's
   * lock.
   */
  void requireKept(Claim claim, List<VolumeHealthCondition> conditions) {
    boolean isMonitored =
        server
            .storedObject(FakeObjects.VOLUMES, NO_NAMESPACE, claim.volumeName())
            .map(PersistentVolume::fromTree)
            .filter(volume -> volume.isBoundTo(claim) && !volume.driver().isEmpty())
            .isPresent();
    VolumeHealthReport report = responseFor(claim.volumeName()).orElse(VolumeHealthReport.UNKNOWN);
    if (isRunning && isMonitored && !report.isUnknown()) {
      Set<VolumeHealthCondition> erased = without(conditions, report.faults());
      checkState(
          erased.isEmpty(),
          "the monitor of the FakeCluster would erase %s from PVC %s/%s in its next poll. Call cluster.monitor().report instead",
          erased,
          claim.namespace(),
          claim.name());
    }
  }

  /** Uses the natural order of conditions, which ignores their messages. */
  private static Set<VolumeHealthCondition> without(
      List<VolumeHealthCondition> conditions, List<VolumeHealthCondition> others) {
    var rest = new TreeSet<>(conditions);
    others.forEach(rest::remove);
    return rest;
  }

  boolean isRunning() {
    return isRunning;
  }

  /**
   * Stops the monitor as if its process had been killed. PVCs keep their stored health, and the
   * heartbeat expires after a minute.
   */
  public FakeMonitor kill() {
    server.exclusively(() -> isRunning = false); // Taking the lock waits for a running poll.
    return this;
  }

  /**
   * Starts the monitor again after {@link #kill}. It replaces the health that the test has stored
   * meanwhile with what the driver reports.
   */
  public FakeMonitor restart() {
    server.exclusively(() -> {
      server.addMonitor(this);
      server.fixtureFaults().forgetAll();
      removed.forgetAll();
      isRunning = true;
      poll();
    });
    return this;
  }

  /**
   * Marks the local volumes of lost nodes as Inaccessible, stores the health of all volumes, and
   * renews the heartbeats. The caller holds the server's lock.
   */
  void poll() {
    if (!isRunning) {
      return;
    }
    var state = new ClusterState(server.isVolumeHealthEnabled(), nodes.lostCount());
    if (!state.equals(polledState)) {
      polledState = state;
      scope.get().unsettleAll();
    }
    overrideResponsesOnLostNodes();
    for (String driver : scope.get().drivers()) {
      boolean changedPvc = runController(driver);
      if (changedPvc) {
        // Run again, so that the heartbeat covers the health that the first run has written.
        var _ = runController(driver);
      }
    }
    scope.get().settle(this::responseFor);
  }

  /** Reports each local volume of a lost node as Inaccessible, whatever the test has set for it. */
  private void overrideResponsesOnLostNodes() {
    for (String name : scope.get().unsettledVolumes()) {
      Optional<ObjectNode> volume = server.storedObject(FakeObjects.VOLUMES, NO_NAMESPACE, name);
      if (volume.isPresent() && nodes.isOnALostNode(volume.get())) {
        responses.put(name, Optional.of(NODE_LOST));
      }
    }
  }

  private Optional<VolumeHealthReport> responseFor(String volume) {
    return responses.getOrDefault(volume, Optional.of(VolumeHealthReport.HEALTHY));
  }

  /**
   * Runs a health controller once on the objects of the {@link PollScope}, and returns whether it
   * has changed a PVC. Each run builds a new controller, so that no rate limit or interval delays a
   * write.
   */
  private boolean runController(String driver) {
    // Each renewal of the heartbeat gets a later time, even if the clock stands still or is set
    // back.
    Instant now = Comparators.max(server.clock().instant(), lastPoll.plus(MICROSECOND));
    lastPoll = now;
    var controller =
        ClaimHealthController.builder(driver)
            .eventHistory(false)
            .log((_, _) -> {}) // Each poll has a new controller, which would repeat its lines.
            .rateLimit(Double.POSITIVE_INFINITY, /* burst= */ 1)
            .heartbeat(FakeCluster.MONITOR_NAMESPACE, Duration.ofMinutes(1))
            .build();
    Optional<Claim> newestBefore = scope.get().newestClaim();
    PollScope.Selection selection = scope.get().select();
    selection.claims().forEach(claim -> removed.record(claim, responseFor(claim.volumeName())));
    List<Claim> beforeRemovals = Lists.transform(selection.claims(), removed::beforeRemoval);
    controller.observeAll(beforeRemovals, selection.volumes());
    Map<String, VolumeHealthReport> byHandle = reportsByHandle(driver, selection.volumes());
    controller.report(byHandle, now);
    selection.claims().forEach(controller::observe);
    // The heartbeat marks a PVC as fresh only if the health RPC for its volume has succeeded.
    controller.confirm(/* isConfirmed= */ byHandle::containsKey, /* pollStart= */ now, now);
    controller.sendDue(this::send, () -> now);
    return !scope.get().newestClaim().equals(newestBefore);
  }

  /** Returns the reports for the driver's volumes, without the volumes whose health RPC fails. */
  private Map<String, VolumeHealthReport> reportsByHandle(
      String driver, List<PersistentVolume> volumes) {
    var byHandle = new HashMap<String, VolumeHealthReport>();
    for (PersistentVolume volume : volumes) {
      if (volume.driver().equals(driver)) {
        responseFor(volume.name()).ifPresent(report -> byHandle.put(volume.volumeHandle(), report));
      }
    }
    return byHandle;
  }

  /**
   * Whether the request is for an Event. A PVC's path also contains "/events" if its name or
   * namespace begins with "events".
   */
  private static boolean isEventRequest(ControllerRequest request) {
    return request.path().contains("/events")
        && !request.path().contains("/persistentvolumeclaims/");
  }

  private ApiAnswer send(ControllerRequest request) {
    if (isEventRequest(request)) {
      // This monitor emits no Events, so drop the request and fake its success.
      return new ApiAnswer(HTTP_CREATED, Map.of(), request.body());
    }
    Reply.Answer answer =
        server.sendDirectly(
            request.method(), request.path(), request.contentType(), request.body());
    return new ApiAnswer(answer.code(), Map.of(), answer.text());
  }
}

package io.github.csihealth.testkit.apiserver;

import static com.google.common.base.Preconditions.checkArgument;
import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Comparators;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.reconcile.ClaimHealthController;
import io.github.csihealth.reconcile.ControllerRequest;
import io.github.csihealth.testkit.internal.apiserver.base.Json;
import io.github.csihealth.testkit.internal.apiserver.http.Reply;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The simulated health monitor of a {@link FakeCluster}; get it from {@link FakeCluster#monitor()}.
 * Like a real monitor, it stores health on PersistentVolumeClaims (PVCs), and publishes a heartbeat
 * for each driver in {@link FakeCluster#MONITOR_NAMESPACE}. It emits no Events.
 *
 * <p>A report applies to the volume that the PVC is bound to at the time of the call, so a PVC that
 * is recreated with a new volume is healthy. Each method stores its effect before it returns,
 * unless the monitor has been {@linkplain #kill killed}.
 *
 * <p>This class is thread-safe, so a test may call it while the operator and the cluster run.
 */
public final class FakeMonitor {
  private static final VolumeHealthReport NODE_LOST =
      VolumeHealthReport.of(
          new VolumeHealthCondition(VolumeHealthStatusType.INACCESSIBLE, "NodeLost", ""));

  private final InMemoryApiServer server;
  private final FakeNodes nodes;

  /** By PV name; an empty report stands for a call that fails. */
  private final Map<String, Optional<VolumeHealthReport>> reports = new ConcurrentHashMap<>();

  private volatile boolean isRunning = true;
  private Instant lastPoll = Instant.MIN;

  FakeMonitor(InMemoryApiServer server, FakeNodes nodes) {
    this.server = server;
    this.nodes = nodes;
  }

  /**
   * Makes the driver report a single condition, without a message, for the volume of a PVC. It
   * replaces the previous report.
   *
   * @param claim the name of the PVC
   * @throws IllegalArgumentException if the PVC does not exist or is not Bound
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
   */
  public FakeMonitor report(String namespace, String claim, VolumeHealthReport report) {
    return set(namespace, claim, Optional.of(report));
  }

  /**
   * Makes the health RPCs for the volume of a PVC fail until you call {@link #report} for it. The
   * PVC keeps its stored health, which becomes stale.
   *
   * @param claim the name of the PVC
   * @throws IllegalArgumentException if the PVC does not exist or is not Bound
   */
  public FakeMonitor failCalls(String namespace, String claim) {
    return set(namespace, claim, Optional.empty());
  }

  private FakeMonitor set(String namespace, String name, Optional<VolumeHealthReport> report) {
    Claim claim = server.claim(namespace, name);
    checkArgument(
        claim.isBound(),
        "PVC %s/%s is not Bound. bindNewClaims() binds each new PVC, and bindNewClaimsToLocalVolumes() binds it once a pod uses it",
        namespace,
        name);
    reports.put(claim.volumeName(), report);
    server.exclusively(this::poll);
    return this;
  }

  /**
   * Stops the monitor as if its process had been killed. PVCs keep their stored health, and the
   * heartbeat expires after a minute.
   */
  public FakeMonitor kill() {
    server.exclusively(() -> isRunning = false);
    return this;
  }

  /** Starts the monitor again after {@link #kill}. */
  public FakeMonitor restart() {
    isRunning = true;
    server.exclusively(this::poll);
    return this;
  }

  void poll() {
    if (!isRunning) {
      return;
    }
    List<ObjectNode> trees = server.trees("persistentvolumes");
    trees.stream()
        .filter(nodes::isOnALostNode)
        .forEach(volume -> reports.put(Json.metadata(volume, "name"), Optional.of(NODE_LOST)));
    List<PersistentVolume> volumes = trees.stream().map(PersistentVolume::fromTree).toList();
    for (String driver : volumes.stream().map(PersistentVolume::driver).collect(toSet())) {
      // The second heartbeat covers what the first round has written.
      if (!driver.isEmpty() && poll(driver, volumes)) {
        var unused = poll(driver, volumes);
      }
    }
  }

  /** A new controller waits for no rate limit or interval. Returns whether it has written a PVC. */
  private boolean poll(String driver, List<PersistentVolume> volumes) {
    // Each renewal has a new time, even on a clock that stands still.
    Instant now = Comparators.max(server.clock().instant(), lastPoll.plusNanos(1000));
    lastPoll = now;
    var controller =
        ClaimHealthController.builder(driver)
            .eventHistory(false)
            .annotations(true)
            .rateLimit(Double.POSITIVE_INFINITY, 1)
            .heartbeat(FakeCluster.MONITOR_NAMESPACE, Duration.ofMinutes(1))
            .build();
    controller.observeAll(
        server.trees("persistentvolumeclaims").stream().map(Claim::fromTree).toList(), volumes);
    var byHandle = new HashMap<String, VolumeHealthReport>();
    for (PersistentVolume volume : volumes) {
      reports
          .getOrDefault(volume.name(), Optional.of(VolumeHealthReport.HEALTHY))
          .filter(report -> volume.driver().equals(driver))
          .ifPresent(report -> byHandle.put(volume.volumeHandle(), report));
    }
    controller.report(byHandle, now);
    controller.confirm(byHandle::containsKey, now, now);
    controller.sendDue(this::send, () -> now);
    return controller.snapshot().writesTotal() > 0;
  }

  private ApiAnswer send(ControllerRequest request) {
    if (request.path().contains("/events")
        && !request.path().contains("/persistentvolumeclaims/")) {
      return new ApiAnswer(201, Map.of(), request.body());
    }
    Reply.Answer answer =
        server.sendDirectly(
            request.method(), request.path(), request.contentType(), request.body());
    return new ApiAnswer(answer.code(), Map.of(), answer.text());
  }
}

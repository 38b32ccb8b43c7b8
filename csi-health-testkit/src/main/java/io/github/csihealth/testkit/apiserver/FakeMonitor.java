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
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The health monitor of a {@link FakeCluster}. It stores health on PVCs, and publishes a heartbeat
 * for each driver in {@link FakeCluster#MONITOR_NAMESPACE}, as a real one does. It emits no Events.
 *
 * <p>A report belongs to the volume that the PVC has at that time, so a new PVC of the same name is
 * healthy. Each method returns when its effect is stored.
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
   * From now on, the driver reports this condition for the volume of a PVC.
   *
   * @throws IllegalArgumentException if there is no such PVC, or it is not Bound
   */
  public FakeMonitor report(
      String namespace, String claim, VolumeHealthStatusType status, String reason) {
    return report(
        namespace, claim, VolumeHealthReport.of(new VolumeHealthCondition(status, reason, "")));
  }

  /** The same for any report, such as {@link VolumeHealthReport#HEALTHY} for a recovery. */
  public FakeMonitor report(String namespace, String claim, VolumeHealthReport report) {
    return set(namespace, claim, Optional.of(report));
  }

  /**
   * Lets the calls for a volume fail until its next report: its health stays, and becomes stale.
   */
  public FakeMonitor failCalls(String namespace, String claim) {
    return set(namespace, claim, Optional.empty());
  }

  private FakeMonitor set(String namespace, String name, Optional<VolumeHealthReport> report) {
    Claim claim = server.claim(namespace, name);
    checkArgument(claim.isBound(), "PVC %s/%s is not Bound; call bindNewClaims()", namespace, name);
    reports.put(claim.volumeName(), report);
    server.exclusively(this::poll);
    return this;
  }

  /** Kills the monitor. Stored health stays, and the heartbeat expires after a minute. */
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
    Instant now = Comparators.max(server.clock.instant(), lastPoll.plusNanos(1000));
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

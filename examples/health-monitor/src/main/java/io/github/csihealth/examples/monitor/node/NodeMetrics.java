package io.github.csihealth.examples.monitor.node;

import static io.github.csihealth.examples.monitor.telemetry.Samples.counter;
import static io.github.csihealth.examples.monitor.telemetry.Samples.gauge;
import static io.github.csihealth.examples.monitor.telemetry.Samples.point;

import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.reconcile.NodeHealthController;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The metrics of the node agent. The thread that runs the checks sets the volumes after each round,
 * and the HTTP server's threads call {@link #collect}, which accesses no mount.
 */
public final class NodeMetrics implements MultiCollector {

  /**
   * A monitored volume.
   *
   * @param extraConditions the conditions to expose in addition to the health in the controller.
   *     For a running pod, they say why the last checks were inconclusive. For a pod that waits to
   *     start, they are all conditions of the volume
   */
  public record Volume(
      Pod pod, Pod.Volume spec, String driver, List<VolumeHealthCondition> extraConditions) {}

  private final Labels nodeLabel;
  private final NodeHealthController controller;
  private final Supplier<Map<String, Boolean>> reachabilityByDriver;
  private final BooleanSupplier isReady;
  private final AtomicLong rounds = new AtomicLong();
  private volatile List<Volume> monitoredVolumes = List.of();
  private volatile List<Volume> waitingVolumes = List.of();

  public NodeMetrics(
      String node,
      NodeHealthController controller,
      Supplier<Map<String, Boolean>> reachabilityByDriver,
      BooleanSupplier isReady) {
    nodeLabel = Labels.of("node", node);
    this.controller = controller;
    this.reachabilityByDriver = reachabilityByDriver;
    this.isReady = isReady;
  }

  /** A registry with only these metrics. */
  public PrometheusRegistry registry() {
    var registry = new PrometheusRegistry();
    registry.register(this);
    return registry;
  }

  /** Sets the volumes that have a condition while their pods wait to start. */
  void setWaitingVolumes(List<Volume> waiting) {
    waitingVolumes = List.copyOf(waiting);
  }

  /** Counts a completed round, and sets the volumes that the round has monitored. */
  public void recordRound(List<Volume> monitored) {
    monitoredVolumes = List.copyOf(monitored);
    rounds.incrementAndGet();
  }

  @Override
  public MetricSnapshots collect() {
    List<Volume> current = volumesOfCurrentPods();
    GaugeSnapshot driverUp = driverUpGauge();
    return MetricSnapshots.of(
        conditionGauge(
            "csi_health_node_volume_status",
            "1 while a volume of a pod has this condition.",
            Stream.concat(current.stream(), waitingVolumes.stream()).flatMap(this::seriesOfVolume)),
        conditionGauge(
            "csi_health_node_storage_status",
            "1 while a storage backend has this condition.",
            controller.storageHealth().entrySet().stream()
                .flatMap(each -> seriesOfStorage(each.getKey(), each.getValue()))),
        driverUp,
        gauge("csi_health_node_volumes", "Volumes that are monitored.", nodeLabel, current.size()),
        gauge(
            "csi_health_node_ready",
            "1 if the agent watches its pods and checks their volumes.",
            nodeLabel,
            isReady.getAsBoolean() ? 1 : 0),
        gauge(
            "csi_health_node_pending_events",
            "Volumes and backends with a health transition whose Event is pending.",
            nodeLabel,
            controller.pendingEvents()),
        gauge(
            "csi_health_node_pending_writes",
            "Pods whose annotation is not up to date.",
            nodeLabel,
            controller.pendingWrites()),
        counter(
            "csi_health_node_rounds_total",
            "Completed rounds of checks.",
            nodeLabel,
            rounds.get()));
  }

  /** Returns the monitored volumes, without those whose pods have gone since the last round. */
  private List<Volume> volumesOfCurrentPods() {
    Set<String> podUids =
        controller.podsWithMounts().stream().map(Pod::uid).collect(Collectors.toSet());
    return monitoredVolumes.stream().filter(volume -> podUids.contains(volume.pod.uid())).toList();
  }

  private GaugeSnapshot driverUpGauge() {
    GaugeSnapshot.Builder gauge =
        GaugeSnapshot.builder()
            .name("csi_health_node_driver_up")
            .help("1 if the driver responded to its last poll.");
    reachabilityByDriver
        .get()
        .forEach((driver, isUp) ->
            gauge.dataPoint(point(nodeLabel.add("driver_name", driver), isUp ? 1 : 0)));
    return gauge.build();
  }

  private Stream<Labels> seriesOfVolume(Volume volume) {
    return Stream.concat(
            controller.health(volume.pod.uid(), volume.spec.name()).conditions().stream(),
            volume.extraConditions.stream())
        .map(condition ->
            labels(volume.driver, condition.status().value(), condition.reason())
                .add("namespace", volume.pod.namespace())
                .add("pod", volume.pod.name())
                .add("volume", volume.spec.name())
                .add("persistentvolumeclaim", volume.spec.claimName()));
  }

  private Stream<Labels> seriesOfStorage(String driver, StorageHealthStatus health) {
    return health.conditions().stream()
        .map(condition -> labels(driver, condition.status().value(), condition.reason()));
  }

  private Labels labels(String driver, String status, String reason) {
    return nodeLabel.add("driver_name", driver).add("status", status).add("reason", reason);
  }

  private static GaugeSnapshot conditionGauge(String name, String help, Stream<Labels> series) {
    GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
    series.distinct().forEach(labels -> gauge.dataPoint(point(labels, 1)));
    return gauge.build();
  }
}

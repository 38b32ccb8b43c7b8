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

/** The metrics of the node agent. A scrape accesses no mount. */
public final class NodeMetrics implements MultiCollector {

  /**
   * A monitored volume.
   *
   * @param findings what its health in the controller lacks: why its last checks were inconclusive,
   *     or all its conditions while its pod waits to start
   */
  public record Volume(
      Pod pod, Pod.Volume spec, String driver, List<VolumeHealthCondition> findings) {}

  private final Labels node;
  private final NodeHealthController controller;
  private final Supplier<Map<String, Boolean>> drivers;
  private final BooleanSupplier isReady;
  private final AtomicLong rounds = new AtomicLong();
  private volatile List<Volume> volumes = List.of();
  private volatile List<Volume> ofWaitingPods = List.of();

  public NodeMetrics(
      String node,
      NodeHealthController controller,
      Supplier<Map<String, Boolean>> drivers,
      BooleanSupplier isReady) {
    this.node = Labels.of("node", node);
    this.controller = controller;
    this.drivers = drivers;
    this.isReady = isReady;
  }

  /** A registry with only these metrics. */
  public PrometheusRegistry registry() {
    var registry = new PrometheusRegistry();
    registry.register(this);
    return registry;
  }

  /** Sets the volumes of the pods that wait to start. */
  void awaited(List<Volume> withFindings) {
    ofWaitingPods = List.copyOf(withFindings);
  }

  /** Records the end of a round. */
  public void checked(List<Volume> monitored) {
    volumes = List.copyOf(monitored);
    rounds.incrementAndGet();
  }

  @Override
  public MetricSnapshots collect() {
    Set<String> mounted =
        controller.podsWithMounts().stream().map(Pod::uid).collect(Collectors.toSet());
    List<Volume> current =
        volumes.stream().filter(volume -> mounted.contains(volume.pod.uid())).toList();
    GaugeSnapshot.Builder up =
        GaugeSnapshot.builder()
            .name("csi_health_node_driver_up")
            .help("1 if the driver responded to its last poll.");
    drivers
        .get()
        .forEach(
            (driver, isUp) -> up.dataPoint(point(node.add("driver_name", driver), isUp ? 1 : 0)));
    return MetricSnapshots.of(
        conditions(
            "csi_health_node_volume_status",
            "1 while a volume of a pod has this condition.",
            Stream.concat(current.stream(), ofWaitingPods.stream()).flatMap(this::ofVolume)),
        conditions(
            "csi_health_node_storage_status",
            "1 while a storage backend has this condition.",
            controller.storageHealth().entrySet().stream()
                .flatMap(each -> ofStorage(each.getKey(), each.getValue()))),
        up.build(),
        gauge("csi_health_node_volumes", "Volumes that are monitored.", node, current.size()),
        gauge(
            "csi_health_node_ready",
            "1 if the agent watches its pods and checks their volumes.",
            node,
            isReady.getAsBoolean() ? 1 : 0),
        gauge(
            "csi_health_node_pending_events",
            "Volumes and backends with a health transition whose Event is pending.",
            node,
            controller.pendingEvents()),
        gauge(
            "csi_health_node_pending_writes",
            "Pods whose annotation is not up to date.",
            node,
            controller.pendingWrites()),
        counter("csi_health_node_rounds_total", "Completed rounds of checks.", node, rounds.get()));
  }

  private Stream<Labels> ofVolume(Volume volume) {
    return Stream.concat(
            controller.health(volume.pod.uid(), volume.spec.name()).conditions().stream(),
            volume.findings.stream())
        .map(
            condition ->
                labels(volume.driver, condition.status().value(), condition.reason())
                    .add("namespace", volume.pod.namespace())
                    .add("pod", volume.pod.name())
                    .add("volume", volume.spec.name())
                    .add("persistentvolumeclaim", volume.spec.claimName()));
  }

  private Stream<Labels> ofStorage(String driver, StorageHealthStatus health) {
    return health.conditions().stream()
        .map(condition -> labels(driver, condition.status().value(), condition.reason()));
  }

  private Labels labels(String driver, String status, String reason) {
    return node.add("driver_name", driver).add("status", status).add("reason", reason);
  }

  private static GaugeSnapshot conditions(String name, String help, Stream<Labels> series) {
    GaugeSnapshot.Builder gauge = GaugeSnapshot.builder().name(name).help(help);
    series.distinct().forEach(labels -> gauge.dataPoint(point(labels, 1)));
    return gauge.build();
  }
}

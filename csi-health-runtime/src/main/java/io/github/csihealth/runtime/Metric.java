package io.github.csihealth.runtime;

import com.google.common.base.CharMatcher;
import com.google.common.base.Splitter;
import com.google.common.collect.ImmutableList;
import java.util.List;

/**
 * The metrics of a {@link HealthMonitor}, under their Prometheus names. With Micrometer, use {@link
 * HealthMetrics}; with another library, {@link HealthMonitor#metrics} and {@link
 * HealthMonitor#onObservation}.
 */
public enum Metric {
  BUILD_INFO(
      Type.GAUGE,
      "csi_health_monitor_build_info{version}",
      "Build information of the health monitor."),
  LEADER(
      Type.GAUGE,
      "csi_health_monitor_leader{driver_name}",
      "1 if this replica is the leader, 0 if it is on standby or waiting for its driver."),
  HEALTH_STATUS(
      Type.GAUGE,
      "csi_controller_volume_health_status{namespace,persistentvolumeclaim,status}",
      "1 while a PVC has a condition of this status."),
  VOLUME_MISSING(
      Type.GAUGE,
      "csi_health_monitor_volume_missing{namespace,persistentvolumeclaim}",
      "1 while the driver no longer finds the volume of a PVC."),
  PENDING_WRITES(
      Type.GAUGE,
      "csi_health_monitor_pending_writes{driver_name}",
      "PVCs whose reported health is not stored yet."),
  UNWRITTEN_CLAIMS(
      Type.GAUGE,
      "csi_health_monitor_unwritten_claims{driver_name}",
      "PVCs whose last health patch failed."),
  PENDING_EVENTS(
      Type.GAUGE,
      "csi_health_monitor_pending_events{driver_name}",
      "PVCs with a health transition whose Event is pending."),
  WRITES(
      Type.COUNTER,
      "csi_health_monitor_writes_total{driver_name}",
      "Health patches that the API server stored."),
  EVENTS(
      Type.COUNTER,
      "csi_health_monitor_events_total{driver_name}",
      "Events that the API server accepted."),
  CONFLICTS(
      Type.COUNTER,
      "csi_health_monitor_conflicts_total{driver_name}",
      "Times that another writer removed or replaced stored health."),
  DROPPED_WRITES(
      Type.COUNTER,
      "csi_volume_health_status_writes_dropped_total{}",
      "Status writes that the API server accepted without storing the health."),
  UNKNOWN_CONDITIONS(
      Type.COUNTER,
      "csi_volume_health_unknown_condition_total{}",
      "Times that a volume began to report only unrecognized statuses."),
  POLLS(
      Type.COUNTER,
      "csi_health_monitor_polls_total{driver_name}",
      "Polls in which the driver reported volume health."),
  PROBES(
      Type.COUNTER,
      "csi_volume_health_probe_total{driver_name,method,result}",
      "Calls to the driver's health RPCs, by result."),
  PROBE_DURATION(
      Type.HISTOGRAM,
      "csi_volume_health_probe_duration_seconds{driver_name,method}",
      "Duration of calls to the driver's health RPCs, in seconds.",
      ".1 .25 .5 1 2.5 5 10 15 30"),
  /** The same in all CSI sidecars: name, text, labels and buckets are those of csi-lib-utils. */
  OPERATIONS(
      Type.HISTOGRAM,
      "csi_sidecar_operations_seconds{driver_name,method_name,grpc_status_code}",
      "[ALPHA] Container Storage Interface operation duration with gRPC error code status total",
      ".1 .25 .5 1 2.5 5 10 15 25 50 120 300 600"),
  OMITTED_VOLUMES(
      Type.GAUGE,
      "csi_health_monitor_omitted_volumes{driver_name}",
      "Volumes that a custom source omitted in its last three polls. Always 0 for a CSI driver.");

  /** The Prometheus type of a metric. */
  public enum Type {
    GAUGE,
    COUNTER,
    HISTOGRAM
  }

  /**
   * The current value of one series, or one observation of a histogram in seconds.
   *
   * @param labelValues in the order of {@link Metric#labels}
   */
  public record Sample(Metric metric, List<String> labelValues, double value) {}

  private final Type type;
  private final String metricName;
  private final ImmutableList<String> labels;
  private final String help;
  private final ImmutableList<Double> buckets;

  Metric(Type type, String series, String help) {
    this(type, series, help, "");
  }

  Metric(Type type, String series, String help, String buckets) {
    Splitter words = Splitter.on(CharMatcher.anyOf("{,} ")).omitEmptyStrings();
    ImmutableList<String> names = ImmutableList.copyOf(words.split(series));
    this.type = type;
    this.metricName = names.get(0);
    this.labels = names.subList(1, names.size());
    this.help = help;
    this.buckets =
        words.splitToStream(buckets).map(Double::valueOf).collect(ImmutableList.toImmutableList());
  }

  /** Gauge, counter or histogram. */
  public Type type() {
    return type;
  }

  /** Such as {@code csi_health_monitor_writes_total}. */
  public String metricName() {
    return metricName;
  }

  /** The names of its labels. */
  public List<String> labels() {
    return labels;
  }

  /** One sentence about it. */
  public String help() {
    return help;
  }

  /** The upper bounds of a histogram's buckets, in seconds; empty for other types. */
  public List<Double> buckets() {
    return buckets;
  }

  Sample sample(double value, String... labelValues) {
    return new Sample(this, List.of(labelValues), value);
  }
}

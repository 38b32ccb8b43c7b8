package io.github.csihealth.examples.monitor.telemetry;

import com.google.common.collect.Multimaps;
import com.google.common.primitives.Doubles;
import io.github.csihealth.examples.monitor.base.Version;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.Metric;
import io.github.csihealth.runtime.Metric.Sample;
import io.prometheus.metrics.core.metrics.Histogram;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot;
import io.prometheus.metrics.model.snapshots.InfoSnapshot.InfoDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;
import io.prometheus.metrics.model.snapshots.MetricSnapshot;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Exposes the {@linkplain Metric metrics} of a monitor to Prometheus. The monitor's threads add to
 * the histograms, while the HTTP server's threads collect.
 */
public final class Metrics {

  /** Prometheus omits the creation time of a counter if it has this value. */
  private static final long NO_CREATED_TIMESTAMP = 0;

  private final PrometheusRegistry registry = new PrometheusRegistry();

  private final Map<Metric, Histogram> histograms = new ConcurrentHashMap<>();
  private volatile Supplier<List<Sample>> samples = Metrics::placeholderSamples;

  public Metrics() {
    registry.register((MultiCollector) this::collect);
  }

  public PrometheusRegistry registry() {
    return registry;
  }

  /** Replaces the placeholder samples with those of a monitor that has started. */
  public void bindTo(HealthMonitor monitor) {
    samples = monitor::metrics;
    monitor.onObservation(sample ->
        histograms
            .computeIfAbsent(sample.metric(), this::registerHistogram)
            .labelValues(sample.labelValues().toArray(String[]::new))
            .observe(sample.value()));
  }

  /**
   * Returns the samples that the alerts need from a sidecar that is still waiting for its driver:
   * the version, and zero for each metric whose series are known without a driver. The driver's
   * name is empty.
   */
  private static List<Sample> placeholderSamples() {
    var placeholders = new ArrayList<Sample>();
    placeholders.add(new Sample(Metric.BUILD_INFO, List.of(Version.current()), 1));
    for (Metric metric : Metric.values()) {
      // POLLS is left out, because it appears only after the first poll that returns health.
      if (metric != Metric.POLLS && hasNoLabelButDriver(metric)) {
        List<String> emptyLabelValues = Collections.nCopies(metric.labels().size(), "");
        placeholders.add(new Sample(metric, emptyLabelValues, 0));
      }
    }
    return placeholders;
  }

  private static boolean hasNoLabelButDriver(Metric metric) {
    return metric.labels().stream().allMatch("driver_name"::equals);
  }

  private Histogram registerHistogram(Metric metric) {
    return Histogram.builder()
        .name(metric.metricName())
        .help(metric.help())
        .labelNames(metric.labels().toArray(String[]::new))
        .classicOnly()
        .classicUpperBounds(Doubles.toArray(metric.buckets()))
        .register(registry);
  }

  private MetricSnapshots collect() {
    var all = MetricSnapshots.builder();
    Multimaps.index(samples.get(), Sample::metric)
        .asMap()
        .forEach((metric, series) -> all.metricSnapshot(snapshot(metric, series)));
    return all.build();
  }

  private static MetricSnapshot snapshot(Metric metric, Collection<Sample> series) {
    // The Prometheus client appends these suffixes itself.
    String name = metric.metricName().replaceFirst("_(total|info)$", "");
    if (metric == Metric.BUILD_INFO) {
      var info = InfoSnapshot.builder().name(name).help(metric.help());
      series.forEach(each -> info.dataPoint(new InfoDataPointSnapshot(labels(each))));
      return info.build();
    }
    if (metric.type() == Metric.Type.COUNTER) {
      var counter = CounterSnapshot.builder().name(name).help(metric.help());
      series.forEach(each ->
          counter.dataPoint(
              new CounterDataPointSnapshot(
                  each.value(), labels(each), /* exemplar= */ null, NO_CREATED_TIMESTAMP)));
      return counter.build();
    }
    var gauge = GaugeSnapshot.builder().name(name).help(metric.help());
    series.forEach(each ->
        gauge.dataPoint(
            new GaugeDataPointSnapshot(each.value(), labels(each), /* exemplar= */ null)));
    return gauge.build();
  }

  private static Labels labels(Sample sample) {
    return Labels.of(sample.metric().labels(), sample.labelValues());
  }
}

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

/** Exposes the {@linkplain Metric metrics} of a monitor to Prometheus. */
public final class Metrics {

  public final PrometheusRegistry registry = new PrometheusRegistry();

  private final Map<Metric, Histogram> histograms = new ConcurrentHashMap<>();
  private volatile Supplier<List<Sample>> samples = Metrics::withoutDriver;

  public Metrics() {
    registry.register((MultiCollector) this::collect);
  }

  public void bindTo(HealthMonitor monitor) {
    samples = monitor::metrics;
    monitor.onObservation(
        sample ->
            histograms
                .computeIfAbsent(sample.metric(), this::histogram)
                .labelValues(sample.labelValues().toArray(String[]::new))
                .observe(sample.value()));
  }

  /**
   * Returns the samples that the alerts need from a sidecar that is still waiting for its driver.
   */
  private static List<Sample> withoutDriver() {
    var idle = new ArrayList<Sample>();
    idle.add(new Sample(Metric.BUILD_INFO, List.of(Version.current()), 1));
    for (Metric metric : Metric.values()) {
      if (metric != Metric.POLLS && List.of("driver_name").containsAll(metric.labels())) {
        idle.add(new Sample(metric, Collections.nCopies(metric.labels().size(), ""), 0));
      }
    }
    return idle;
  }

  private Histogram histogram(Metric metric) {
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
    String name = metric.metricName().replaceFirst("_(total|info)$", "");
    if (metric == Metric.BUILD_INFO) {
      var info = InfoSnapshot.builder().name(name).help(metric.help());
      series.forEach(each -> info.dataPoint(new InfoDataPointSnapshot(labels(each))));
      return info.build();
    }
    if (metric.type() == Metric.Type.COUNTER) {
      var counter = CounterSnapshot.builder().name(name).help(metric.help());
      series.forEach(
          each ->
              counter.dataPoint(new CounterDataPointSnapshot(each.value(), labels(each), null, 0)));
      return counter.build();
    }
    var gauge = GaugeSnapshot.builder().name(name).help(metric.help());
    series.forEach(
        each -> gauge.dataPoint(new GaugeDataPointSnapshot(each.value(), labels(each), null)));
    return gauge.build();
  }

  private static Labels labels(Sample sample) {
    return Labels.of(sample.metric().labels(), sample.labelValues());
  }
}

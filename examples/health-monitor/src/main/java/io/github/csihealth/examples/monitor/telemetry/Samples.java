package io.github.csihealth.examples.monitor.telemetry;

import io.prometheus.metrics.model.snapshots.CounterSnapshot;
import io.prometheus.metrics.model.snapshots.CounterSnapshot.CounterDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot;
import io.prometheus.metrics.model.snapshots.GaugeSnapshot.GaugeDataPointSnapshot;
import io.prometheus.metrics.model.snapshots.Labels;

/** Builds Prometheus metrics of a single series. */
public final class Samples {

  private Samples() {}

  public static GaugeSnapshot gauge(String name, String help, Labels labels, long value) {
    return GaugeSnapshot.builder().name(name).help(help).dataPoint(point(labels, value)).build();
  }

  public static GaugeDataPointSnapshot point(Labels labels, long value) {
    return GaugeDataPointSnapshot.builder().labels(labels).value((double) value).build();
  }

  public static CounterSnapshot counter(String name, String help, Labels labels, long value) {
    return CounterSnapshot.builder()
        .name(name.replaceFirst("_total$", "")) // The Prometheus client appends this suffix itself.
        .help(help)
        .dataPoint(CounterDataPointSnapshot.builder().labels(labels).value((double) value).build())
        .build();
  }
}

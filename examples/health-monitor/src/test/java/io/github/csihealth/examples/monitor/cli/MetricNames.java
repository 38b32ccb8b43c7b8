package io.github.csihealth.examples.monitor.cli;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.LinkedHashMultimap;
import com.google.common.collect.Multimap;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.examples.monitor.kubernetes.ApiConnection;
import io.github.csihealth.examples.monitor.node.NodeMetrics;
import io.github.csihealth.examples.monitor.telemetry.HttpPages;
import io.github.csihealth.examples.monitor.telemetry.Metrics;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.NodeHealthController;
import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.Metric;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.prometheus.metrics.expositionformats.PrometheusTextFormatWriter;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import picocli.CommandLine;

/** The program's metrics with their labels, and its HTTP pages. */
final class MetricNames {
  private final Multimap<String, String> sections = LinkedHashMultimap.create();

  private MetricNames() {}

  /** Returns the lines that {@link ReleasedNamesTest} compares, by their heading. */
  static Multimap<String, String> collect() throws IOException {
    var names = new MetricNames();
    names.addMetricsAndPages();
    return names.sections;
  }

  private void addMetricsAndPages() throws IOException {
    var metrics = new Metrics();
    try (var server = InMemoryApiServer.start();
        var driver = FakeDriver.start();
        var connection = ApiConnection.open(Config.fromKubeconfig(server.kubeconfig()))) {
      server.boundClaim("shop", "data", driver.name(), "vol-1");
      // The driver does not know vol-2. A central controller takes that for a deletion, which
      // gives csi_health_monitor_volume_missing a series.
      server.boundClaim("shop", "deleted", driver.name(), "vol-2");
      driver.setHealth("vol-1", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Slow", ""));
      try (var monitor =
          HealthMonitor.builder(connection.api(), driver.name())
              .source(
                  CsiSource.of(driver.channel())
                      .withPoller(poller -> poller.withCentralController(true)))
              .interval(Duration.ofMillis(10))
              .start()) {
        metrics.bindTo(monitor);
        eventually(
            "each metric has a series",
            () -> metrics.registry().scrape().size() == Metric.values().length);
        addMetrics(metrics);
        addPages(metrics);
      }
    }
  }

  private void addMetrics(Metrics metrics) throws IOException {
    metrics.registry().register(nodeMetrics());
    var all = metrics.registry().scrape();
    assertThat(all)
        .as("a metric without a series does not show its labels: make one here")
        .noneMatch(metric -> metric.getDataPoints().isEmpty());
    String type = "";
    for (String line : PrometheusTextFormatWriter.create().toDebugString(all).lines().toList()) {
      if (line.startsWith("# TYPE ")) {
        type = line.substring(line.lastIndexOf(' ') + 1);
      } else if (!line.startsWith("#")) {
        String series = line.substring(0, line.lastIndexOf(' '));
        String withoutLabelValues = series.replaceAll("=\"[^\"]*\"", "");
        sections.put("Metrics", withoutLabelValues + " (" + type + ")");
      }
    }
  }

  private void addPages(Metrics metrics) {
    var run = new CommandLine(RunCommand.class).getCommandSpec();
    String path = run.findOption("--metrics-path").defaultValue();
    var ok = new ProbeResult(/* isOk= */ true, "ok");
    sections.putAll(
        "HTTP pages", HttpPages.pages(path, metrics.registry(), () -> ok, () -> ok).keySet());
  }

  /** Returns the metrics of a node agent, each with a series. */
  static NodeMetrics nodeMetrics() throws IOException {
    var controller = NodeHealthController.builder("node").build();
    try (var server = InMemoryApiServer.start()) {
      var pod = server.runPod("shop", "web", "node", "data");
      controller.observePod(new JsonMapper().readTree(server.list("pods").get(0)));
      controller.reportStorage(
          "driver",
          StorageHealthReport.of(
              new StorageHealthCondition(StorageHealthStatusType.STORAGE_DEGRADED, "Slow", "")),
          Instant.EPOCH);
      var metrics =
          new NodeMetrics(
              "node",
              controller,
              /* reachabilityByDriver= */ () -> Map.of("driver", true),
              /* isReady= */ () -> true);
      metrics.recordRound(
          List.of(
              new NodeMetrics.Volume(
                  pod,
                  pod.volumes().get(0),
                  "driver",
                  VolumeHealthReport.UNKNOWN.unknownConditions())));
      return metrics;
    }
  }
}

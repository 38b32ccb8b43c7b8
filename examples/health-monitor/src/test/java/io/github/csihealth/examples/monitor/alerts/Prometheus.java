package io.github.csihealth.examples.monitor.alerts;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.examples.monitor.Yaml;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.StreamSupport;

/**
 * A real Prometheus that scrapes a monitor each second, with the labels that the Prometheus
 * Operator adds, and evaluates the chart's rules. It also scrapes a fixed sample of the metrics of
 * a node. The alerts about volumes count seconds instead of minutes.
 */
public final class Prometheus implements AutoCloseable {

  private final HttpServer node = serveNodeMetrics();
  private final ToolServer server;

  /**
   * Starts it.
   *
   * @param target the port on which the monitor serves its metrics
   * @param folder for its files
   * @param honorsLabels whether the labels of the monitor win over those of its pod, which is not
   *     the default. If false, Prometheus also scrapes the protobuf format, so that two runs cover
   *     both
   */
  public Prometheus(int target, Path folder, boolean honorsLabels) throws IOException {
    Files.writeString(folder.resolve("rules.yaml"), rulesWithFastVolumeAlerts());
    Files.writeString(
        folder.resolve("config.yaml"),
        """
        global: {scrape_interval: 1s, evaluation_interval: 1s}
        rule_files: [rules.yaml]
        scrape_configs:
          - job_name: csi-health/csi-health-monitor
            honor_labels: %s
            scrape_native_histograms: %s
            static_configs:
              - targets: ["127.0.0.1:%d"]
                labels: {namespace: csi-health, pod: driver-0, container: health-monitor}
              - targets: ["127.0.0.1:%d"]
                labels: {job: node, namespace: csi-health-node, pod: agent-0}
        """
            .formatted(honorsLabels, !honorsLabels, target, node.getAddress().getPort()));
    server = new ToolServer("prometheus", folder);
  }

  /** The other rules keep their times, so that none of them expires while a test waits. */
  private static String rulesWithFastVolumeAlerts() throws IOException {
    JsonNode rules = Yaml.parse(Files.readString(AlertHistory.RULES));
    for (JsonNode alert : rules.findParents("alert")) {
      if (alert.path("alert").asText().startsWith("CsiVolume")) {
        String query = alert.path("expr").asText();
        ((ObjectNode) alert).put("expr", ToolServer.withMinuteOf(Duration.ofSeconds(1), query));
      }
    }
    return rules.toString();
  }

  private static HttpServer serveNodeMetrics() throws IOException {
    byte[] metrics = Files.readAllBytes(Path.of("src/test/resources/alerts/node-metrics.txt"));
    HttpServer server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0);
    server.createContext(
        "/metrics",
        exchange -> {
          try (exchange) {
            exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4");
            exchange.sendResponseHeaders(200, metrics.length);
            exchange.getResponseBody().write(metrics);
          }
        });
    server.start();
    return server;
  }

  /** Returns the summaries of the alerts that are firing or pending. */
  public List<String> alerts() {
    return StreamSupport.stream(
            server.get("/api/v1/alerts").at("/data/alerts").spliterator(), false)
        .map(alert -> alert.at("/annotations/summary").asText())
        .toList();
  }

  /** Whether a query has a result. */
  boolean hasResult(String query) {
    return !server.query(query).isEmpty();
  }

  @Override
  public void close() {
    server.close();
    node.stop(0);
  }
}

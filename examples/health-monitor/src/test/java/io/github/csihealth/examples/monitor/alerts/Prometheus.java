package io.github.csihealth.examples.monitor.alerts;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.StreamSupport;

/**
 * A real Prometheus that scrapes a monitor each second, with the labels that the Prometheus
 * Operator adds, and knows the alerts in {@code deploy}. It also scrapes a fixed sample of the
 * metrics of a node.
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
    Files.writeString(
        folder.resolve("config.yaml"),
        """
            global: {scrape_interval: 1s, evaluation_interval: 1s}
            rule_files: ["%s"]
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
            .formatted(
                Path.of("deploy/alerts.yaml").toAbsolutePath(),
                honorsLabels,
                !honorsLabels,
                target,
                node.getAddress().getPort()));
    server = new ToolServer("prometheus", folder);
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

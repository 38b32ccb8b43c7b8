package io.github.csihealth.examples.monitor.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.examples.monitor.Ports;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.StreamSupport;

/**
 * A real Prometheus that scrapes a monitor each second, with the labels that the Prometheus
 * Operator adds, and knows the alerts in {@code deploy}. It also scrapes a fixed sample of the
 * metrics of a node.
 */
final class Prometheus implements AutoCloseable {

  private static final JsonMapper JSON = new JsonMapper();

  private final HttpClient http = HttpClient.newHttpClient();
  private final int port = Ports.free();
  private final HttpServer node = serveNodeMetrics();
  private final Process process;

  /**
   * Starts it.
   *
   * @param target the port on which the monitor serves its metrics
   * @param folder for its files
   * @param honorsLabels whether the labels of the monitor win over those of its pod, which is not
   *     the default. The other way also asks for the binary form of the metrics
   */
  Prometheus(int target, Path folder, boolean honorsLabels) throws IOException {
    Path config =
        Files.writeString(
            folder.resolve("prometheus.yaml"),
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
    process =
        new ProcessBuilder(
                Path.of(System.getenv(KubeApiServer.ASSETS), "prometheus").toString(),
                "--config.file=" + config,
                "--storage.tsdb.path=" + folder.resolve("data"),
                "--web.listen-address=127.0.0.1:" + port)
            .redirectErrorStream(true)
            .redirectOutput(folder.resolve("prometheus.log").toFile())
            .start();
    Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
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

  /** What the alerts say that are active: those that fire, and those that will if it lasts. */
  List<String> alerts() {
    return StreamSupport.stream(get("alerts").at("/data/alerts").spliterator(), false)
        .map(alert -> alert.at("/annotations/summary").asText())
        .toList();
  }

  /** Whether a query has a result. */
  boolean answers(String query) {
    return !get("query?query=" + URLEncoder.encode(query, UTF_8)).at("/data/result").isEmpty();
  }

  private JsonNode get(String path) {
    URI uri = URI.create("http://127.0.0.1:" + port + "/api/v1/" + path);
    try {
      return JSON.readTree(
          http.send(HttpRequest.newBuilder(uri).build(), BodyHandlers.ofString()).body());
    } catch (IOException e) {
      return MissingNode.getInstance(); // It has not started yet.
    } catch (InterruptedException e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    process.destroyForcibly().onExit().join();
    node.stop(0);
  }
}

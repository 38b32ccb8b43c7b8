import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import io.github.csihealth.runtime.HealthMetrics;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.ProbeResult;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.exporter.httpserver.HTTPServer;
import java.io.IOException;

/** Serves a monitor's /metrics, /readyz and /healthz. */
class Endpoints {
  // The special response lengths of HttpExchange.sendResponseHeaders.
  private static final int NO_BODY = -1;
  private static final int CHUNKED_BODY = 0;

  static HTTPServer serve(HealthMonitor monitor, String host, int port) throws IOException {
    var metrics = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
    new HealthMetrics(monitor).bindTo(metrics);
    return HTTPServer.builder()
        .hostname(host)
        .port(port)
        .registry(metrics.getPrometheusRegistry())
        .defaultHandler(exchange -> serveProbes(exchange, monitor))
        .buildAndStart();
  }

  private static void serveProbes(HttpExchange exchange, HealthMonitor monitor) throws IOException {
    try (exchange) {
      switch (exchange.getRequestURI().getPath()) {
        case "/readyz" -> send(exchange, monitor.readiness());
        case "/healthz" -> send(exchange, monitor.liveness());
        default -> exchange.sendResponseHeaders(404, NO_BODY);
      }
    }
  }

  private static void send(HttpExchange exchange, ProbeResult probe) throws IOException {
    exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
    exchange.sendResponseHeaders(probe.isOk() ? 200 : 503, CHUNKED_BODY);
    exchange.getResponseBody().write(probe.message().getBytes(UTF_8));
  }
}

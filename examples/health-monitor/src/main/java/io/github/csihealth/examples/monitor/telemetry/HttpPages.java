package io.github.csihealth.examples.monitor.telemetry;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.net.HostAndPort;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.examples.monitor.base.Errors;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.runtime.ProbeResult;
import io.prometheus.metrics.exporter.httpserver.MetricsHandler;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Serves metrics, /healthz and /readyz over HTTP. */
public final class HttpPages implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(HttpPages.class);
  private static final int THREADS = 4;
  private static final int DEFAULT_BACKLOG = 0;
  private static final String LIVENESS_PATH = "/healthz";
  private static final String READINESS_PATH = "/readyz";

  private final HttpServer server;

  /**
   * Starts the HTTP server.
   *
   * @param address the listen address, such as {@code :8080} or {@code localhost:8080}
   * @param liveness the probe of /healthz
   * @param readiness the probe of /readyz
   */
  public HttpPages(
      String address,
      String metricsPath,
      PrometheusRegistry metrics,
      Supplier<ProbeResult> liveness,
      Supplier<ProbeResult> readiness)
      throws ExitException {
    if (!metricsPath.startsWith("/")
        || Set.of(LIVENESS_PATH, READINESS_PATH).contains(metricsPath)) {
      throw new ExitException(
          Code.HTTP_ADDRESS,
          "cannot serve metrics at \"%s\": set --metrics-path to a path that starts with / and is not that of a probe"
              .formatted(metricsPath));
    }
    try {
      server = HttpServer.create(socketAddress(address), DEFAULT_BACKLOG);
      pages(metricsPath, metrics, liveness, readiness).forEach(server::createContext);
    } catch (IOException | RuntimeException e) {
      throw new ExitException(
          Code.HTTP_ADDRESS,
          "cannot serve %s on %s (%s): set --http-endpoint to a local address with a free port"
              .formatted(metricsPath, address, Errors.describe(e)));
    }
    server.setExecutor(Executors.newFixedThreadPool(THREADS));
    server.start();
    LOG.info("metrics are served on {}", server.getAddress());
  }

  /** Returns the HTTP handlers, by path. */
  public static Map<String, HttpHandler> pages(
      String metricsPath,
      PrometheusRegistry metrics,
      Supplier<ProbeResult> liveness,
      Supplier<ProbeResult> readiness) {
    return Map.of(
        metricsPath,
        new MetricsHandler(metrics),
        LIVENESS_PATH,
        probeHandler(liveness),
        READINESS_PATH,
        probeHandler(readiness));
  }

  private static InetSocketAddress socketAddress(String address) {
    var parsed = HostAndPort.fromString(address);
    return parsed.getHost().isEmpty()
        ? new InetSocketAddress(parsed.getPort())
        : new InetSocketAddress(parsed.getHost(), parsed.getPort());
  }

  /** Responds with the message of a probe, and with status 200 if it succeeds or 503 if not. */
  private static HttpHandler probeHandler(Supplier<ProbeResult> probe) {
    return exchange -> {
      ProbeResult result = probe.get();
      byte[] body = (result.message() + "\n").getBytes(UTF_8);
      exchange.getResponseHeaders().set("Content-Type", "text/plain; charset=utf-8");
      exchange.sendResponseHeaders(result.isOk() ? 200 : 503, body.length);
      exchange.getResponseBody().write(body);
      exchange.close();
    };
  }

  @Override
  public void close() {
    server.stop(/* delay= */ 0);
  }
}

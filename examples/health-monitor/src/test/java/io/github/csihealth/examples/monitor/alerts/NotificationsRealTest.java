package io.github.csihealth.examples.monitor.alerts;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multimaps;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.testkit.support.NeedsTools;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * What a receiver gets from a live Prometheus and Alertmanager without inhibition. Each scenario
 * has its own PVC, and a minute lasts five seconds.
 */
@Tag("nightly")
@NeedsTools({"prometheus", "alertmanager"})
class NotificationsRealTest {
  private static final Duration MINUTE = Duration.ofSeconds(5);

  // The minutes at which things happen.
  private static final int RESTART_OF_PROMETHEUS = 16;
  private static final Set<Integer> AGENT_IS_DOWN = Set.of(10, 11);
  private static final int REPAIR = 22;
  private static final int END = 38;

  /** Besides the sidecar, these are node agents. "lossy" fails every tenth scrape. */
  private static final List<String> TARGETS = List.of("sidecar", "a", "b", "restarted", "lossy");

  /** A series that a target exports from one minute until before another. */
  private record Fault(
      String pvc, String target, String pod, String status, String reason, int from, int until) {
    Fault(String pvc, String target, String pod, int from, int until) {
      this(pvc, target, pod, "Inaccessible", "MountStale", from, until);
    }

    String sample() {
      String labels =
          "namespace=\"shop\",persistentvolumeclaim=\"%s\",status=\"%s\"".formatted(pvc, status);
      if (target.equals("sidecar")) {
        return "csi_controller_volume_health_status{%s} 1\n".formatted(labels);
      }
      return "csi_health_node_volume_status{%s,node=\"%s\",pod=\"%s\",reason=\"%s\"} 1\n"
          .formatted(labels, target, pod, reason);
    }
  }

  private static final List<Fault> NOTIFYING =
      List.of(
          // PVC, scrape target, pod, [status, reason,] from, until
          new Fault("both", "sidecar", "", 3, REPAIR),
          new Fault("both", "a", "db-0", 2, REPAIR - 2),
          new Fault("recreated", "a", "web-1", 2, 10),
          new Fault("recreated", "a", "web-2", "Inaccessible", "MountFailed", 11, REPAIR),
          new Fault("moved", "a", "db-1", 2, 10),
          new Fault("moved", "b", "db-1", "Inaccessible", "MountFailed", 14, REPAIR),
          new Fault("agent-restarts", "restarted", "db-2", 2, REPAIR),
          new Fault("scrapes-are-lost", "lossy", "db-3", 2, REPAIR),
          new Fault("data-loss", "sidecar", "", "DataLoss", "", REPAIR - 1, REPAIR));

  /** These are too brief or too harmless for a notification. */
  private static final List<Fault> QUIET =
      List.of(
          new Fault("rolling-update", "b", "api-2", "Unknown", "VolumeInUse", 2, REPAIR),
          new Fault("drained", "b", "db-4", "Inaccessible", "MountFailed", 5, 8),
          new Fault("one-list", "sidecar", "", 3, 8),
          new Fault("blips", "a", "db-5", 4, 5),
          new Fault("blips", "a", "db-5", 8, 9));

  private final ListMultimap<String, String> notifications =
      Multimaps.synchronizedListMultimap(ArrayListMultimap.create());
  private final AtomicInteger lossyScrapes = new AtomicInteger();
  private volatile IntSupplier minute = () -> 0;

  @Test
  void eachFaultNotifiesOnceAndResolvesAfterItsRepair(@TempDir Path folder) throws Exception {
    // One server plays all scrape targets, and the receiver of the notifications.
    var peer = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    peer.createContext("/metrics/", this::scrape);
    peer.createContext("/notify", this::receive);
    peer.start();
    String peerAddress = "127.0.0.1:" + peer.getAddress().getPort();
    try (var alertmanager = startAlertmanager(folder.resolve("alertmanager"), peerAddress)) {
      for (int until : List.of(RESTART_OF_PROMETHEUS, END)) {
        try (var prometheus = startPrometheus(folder, peerAddress, alertmanager.address())) {
          runClockUntil(until);
          assertThat(prometheus.get("/api/v1/rules").findValuesAsText("health")).containsOnly("ok");
        }
      }
    } finally {
      peer.stop(0);
    }

    assertThat(notifications.asMap())
        .containsOnlyKeys(NOTIFYING.stream().map(Fault::pvc).distinct().toList())
        .allSatisfy(
            (pvc, received) -> assertThat(received).as(pvc).containsExactly("firing", "resolved"));
  }

  /**
   * Lets the minutes pass in real time, as they do for Prometheus, even if this thread is late. The
   * clock then stands still, so that no fault begins or ends while Prometheus restarts.
   */
  private void runClockUntil(int last) throws InterruptedException {
    int first = minute.getAsInt();
    long start = System.nanoTime();
    minute = () -> Math.min(last, first + (int) ((System.nanoTime() - start) / MINUTE.toNanos()));
    while (minute.getAsInt() < last) {
      Thread.sleep(100);
    }
  }

  /** Alertmanager sends one notification per group. */
  @Test
  void theRouteOfTheGuideGroupsAllNamespaces(@TempDir Path folder) throws Exception {
    String guide = Files.readString(Path.of("../../docs/alerts.md"));
    int start = guide.indexOf("route:\n");
    String route = guide.substring(start, guide.indexOf("```", start));
    writeWithShortMinutes(
        folder.resolve("config.yaml"), route + "receivers: [{name: Default}, {name: Critical}]");
    var alerts = new JsonMapper().createArrayNode();
    for (int i = 0; i < 50; i++) {
      alerts
          .addObject()
          .putObject("labels")
          .put("alertname", "CsiVolumeInaccessible")
          .put("severity", "critical")
          .put("namespace", "shop-" + i);
    }

    try (var server = new ToolServer("alertmanager", folder, "--cluster.listen-address=")) {
      assertThat(server.send("POST", "/api/v2/alerts", alerts.toString()).statusCode())
          .isEqualTo(200);
      String groups = "/api/v2/alerts/groups";
      eventually(
          "all are grouped", () -> server.get(groups).findValues("fingerprint").size() == 50);
      assertThat(server.get(groups)).hasSize(1);
      assertThat(server.get(groups).at("/0/receiver/name").asText()).isEqualTo("Critical");
    }
  }

  private static ToolServer startAlertmanager(Path folder, String peerAddress) throws IOException {
    Files.createDirectory(folder);
    writeWithShortMinutes(
        folder.resolve("config.yaml"),
        """
        route: {receiver: test, group_by: ['...'], group_wait: 30s, group_interval: 1m, repeat_interval: 4h}
        receivers: [{name: test, webhook_configs: [{url: 'http://%s/notify', send_resolved: true}]}]
        """
            .formatted(peerAddress));
    return new ToolServer("alertmanager", folder, "--cluster.listen-address=");
  }

  private static ToolServer startPrometheus(Path folder, String peerAddress, String alertmanager)
      throws IOException {
    String jobs =
        TARGETS.stream()
            .map(name ->
                "{job_name: %s, metrics_path: /metrics/%1$s, honor_labels: true, static_configs: [{targets: ['%s']}]}"
                    .formatted(name, peerAddress))
            .collect(Collectors.joining(", "));
    writeWithShortMinutes(
        folder.resolve("rules.yaml"), Files.readString(Path.of("chart/volume-alerts.yaml")));
    writeWithShortMinutes(
        folder.resolve("config.yaml"),
        """
        global: {scrape_interval: 30s, evaluation_interval: 30s}
        rule_files: [rules.yaml]
        alerting: {alertmanagers: [{static_configs: [{targets: ['%s']}]}]}
        scrape_configs: [%s]
        """
            .formatted(alertmanager, jobs));
    return new ToolServer(
        "prometheus",
        folder,
        ToolServer.withMinuteOf(MINUTE, "--query.lookback-delta=5m"),
        ToolServer.withMinuteOf(MINUTE, "--rules.alert.resend-delay=1m"));
  }

  private static void writeWithShortMinutes(Path file, String text) throws IOException {
    Files.writeString(file, ToolServer.withMinuteOf(MINUTE, text));
  }

  private void scrape(HttpExchange exchange) throws IOException {
    String target = exchange.getRequestURI().getPath().substring("/metrics/".length());
    int now = minute.getAsInt();
    boolean isLost = target.equals("lossy") && lossyScrapes.incrementAndGet() % 10 == 0;
    boolean isRestarting = target.equals("restarted") && AGENT_IS_DOWN.contains(now);
    String samples =
        Stream.concat(NOTIFYING.stream(), QUIET.stream())
            .filter(fault ->
                fault.target().equals(target) && fault.from() <= now && now < fault.until())
            .map(Fault::sample)
            .collect(Collectors.joining());
    exchange.getResponseHeaders().set("Content-Type", "text/plain; version=0.0.4");
    exchange.sendResponseHeaders(isLost || isRestarting ? 503 : 200, 0);
    exchange.getResponseBody().write(samples.getBytes(UTF_8));
    exchange.close();
  }

  private void receive(HttpExchange exchange) throws IOException {
    for (JsonNode alert : new JsonMapper().readTree(exchange.getRequestBody()).path("alerts")) {
      String pvc = alert.at("/labels/persistentvolumeclaim").asText();
      String status = alert.path("status").asText();
      boolean isPremature = status.equals("resolved") && minute.getAsInt() < REPAIR;
      // Ignore alerts without a PVC. They fire because the fake targets export only faults.
      if (!pvc.isEmpty()) {
        notifications.put(pvc, isPremature ? "resolved before the repair" : status);
      }
    }
    exchange.sendResponseHeaders(200, -1);
    exchange.close();
  }
}

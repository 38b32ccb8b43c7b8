package io.github.csihealth.examples.monitor.controller;

import static io.github.csihealth.examples.monitor.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.examples.monitor.kubernetes.Cluster;
import io.github.csihealth.examples.monitor.telemetry.Metrics;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An API server that ends the watches and then answers lists with nonsense, for some time. */
@Timeout(120)
class BrokenListTest {

  private static final String GOOD =
      """
      {"kind": "List", "apiVersion": "v1", "metadata": {"resourceVersion": "7"}, "items": []}\
      """;
  private static final String BOOKMARK =
      """
      {"type": "BOOKMARK", "object":
        {"kind": "%s", "apiVersion": "v1", "metadata": {"resourceVersion": "8"}}}\
      """;
  private static final String EXPIRED =
      """
      {"type": "ERROR", "object": {"kind": "Status", "apiVersion": "v1", "code": 410}}\
      """;

  private record Answer(int code, String body) {}

  private final AtomicInteger lists = new AtomicInteger();
  private final Queue<HttpExchange> watches = new ConcurrentLinkedQueue<>();
  private volatile Answer listed = new Answer(200, GOOD);

  private void answer(HttpExchange exchange) throws IOException {
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    if (String.valueOf(exchange.getRequestURI().getQuery()).contains("watch=true")) {
      exchange.sendResponseHeaders(200, 0);
      boolean isOfClaims = exchange.getRequestURI().getPath().endsWith("claims");
      send(exchange, BOOKMARK.formatted(isOfClaims ? "PersistentVolumeClaim" : "PersistentVolume"));
      watches.add(exchange);
      return;
    }
    Answer answer = listed;
    lists.incrementAndGet();
    byte[] body = answer.body.getBytes(UTF_8);
    exchange.sendResponseHeaders(answer.code, body.length == 0 ? -1 : body.length);
    exchange.getResponseBody().write(body);
    exchange.close();
  }

  private static void send(HttpExchange watch, String event) throws IOException {
    watch.getResponseBody().write((event.replace("\n", "") + "\n").getBytes(UTF_8));
    watch.getResponseBody().flush();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "200 | {\"kind\": \"List\", \"items\": [",
        "200 | ''",
        "200 | null",
        "401 | {\"kind\": \"Status\", \"code\": 401}",
        "504 | {\"kind\": \"Status\", \"code\": 504, \"message\": \"Too large resource version\"}"
      })
  void theListIsTriedAgainAndReadinessTells(int code, String body) throws Exception {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::answer);
    server.setExecutor(Executors.newCachedThreadPool());
    server.start();
    Config config =
        new ConfigBuilder(Config.empty())
            .withMasterUrl("http://127.0.0.1:" + server.getAddress().getPort())
            .withOnlyHttpWatches(true)
            .withWatchReconnectInterval(20)
            .build();
    Duration never = Duration.ofHours(1);
    var settings =
        new Monitor.Settings(
            never, never, "", false, false, Optional.empty(), 1, new WriteRate(1, 1), false);
    try (var client = Cluster.client(config);
        var fake = FakeDriver.start();
        var socket = UnixChannel.dial(fake.endpoint());
        var notifier = new Notifier(client, fake.name(), new Metrics(Map::of));
        var monitor =
            new Monitor(
                client,
                new Driver(socket, Duration.ofSeconds(30)),
                HealthPoller.on(socket.channel()),
                settings,
                () -> true,
                notifier)) {
      var worker = new Thread(() -> run(monitor));
      worker.start();
      eventually("the cluster is watched", () -> monitor.claims().isWatched(Duration.ZERO));

      eventually("both watches have begun", () -> watches.size() >= 2);
      listed = new Answer(code, body);
      int before = lists.get();
      for (HttpExchange watch = watches.poll(); watch != null; watch = watches.poll()) {
        send(watch, EXPIRED);
      }
      eventually("both lists are tried again and again", () -> lists.get() >= before + 6);
      eventually("readiness tells", () -> !monitor.claims().isWatched(Duration.ZERO));
      listed = new Answer(200, GOOD);
      eventually("the cluster is watched again", () -> monitor.claims().isWatched(Duration.ZERO));
      worker.interrupt();
      worker.join();
    } finally {
      server.stop(0);
    }
  }

  private static void run(Monitor monitor) {
    try {
      monitor.start();
      monitor.run();
    } catch (Exception e) {
      // Interrupted at the end.
    }
  }
}

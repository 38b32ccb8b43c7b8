package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.runtime.internal.supervision.Supervisor;
import io.github.csihealth.runtime.testing.RecordingLogger;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** An informer whose watch expires, and whose relists then get broken responses for some time. */
@Timeout(600)
class BrokenListTest {

  private static final String GOOD =
      """
      {"kind": "List", "apiVersion": "v1", "metadata": {"resourceVersion": "7"}, "items":
        [{"metadata": {"name": "a", "uid": "1", "resourceVersion": "7"}}]}\
      """;
  private static final String BOOKMARK =
      """
      {"type": "BOOKMARK", "object":
        {"kind": "PersistentVolume", "apiVersion": "v1", "metadata": {"resourceVersion": "8"}}}\
      """;
  private static final String EXPIRED =
      """
      {"type": "ERROR", "object": {"kind": "Status", "apiVersion": "v1", "code": 410}}\
      """;

  /** The length that tells {@code HttpExchange} that there is no body. */
  private static final int NO_BODY = -1;

  private record Response(int code, String body) {}

  private final AtomicInteger lists = new AtomicInteger();
  private final Queue<HttpExchange> watches = new ConcurrentLinkedQueue<>();
  private volatile Response listResponse = new Response(200, GOOD);

  private void handle(HttpExchange exchange) throws IOException {
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    if (String.valueOf(exchange.getRequestURI().getQuery()).contains("watch=true")) {
      exchange.sendResponseHeaders(200, 0);
      send(exchange, BOOKMARK);
      watches.add(exchange);
      return;
    }
    Response response = listResponse;
    lists.incrementAndGet();
    byte[] body = response.body.getBytes(UTF_8);
    exchange.sendResponseHeaders(response.code, body.length == 0 ? NO_BODY : body.length);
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
        // code | body
        "200 | {\"kind\": \"List\", \"items\": [",
        "200 | ''",
        "200 | null",
        "200 | {\"metadata\": {\"resourceVersion\": \"9\"}}",
        "401 | {\"kind\": \"Status\", \"code\": 401}",
        "504 | {\"kind\": \"Status\", \"code\": 504, \"message\": \"Too large resource version\"}"
      })
  void aBrokenListIsRetriedAndDoesNotCountAsWatched(int code, String body) throws Exception {
    var server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::handle);
    ExecutorService threads = Executors.newCachedThreadPool();
    server.setExecutor(threads);
    server.start();
    KubernetesApi api = Clients.plain("http://127.0.0.1:" + server.getAddress().getPort());
    Queue<Object> changesAndDeletions = new ConcurrentLinkedQueue<>();
    try (var informer =
        Informer.builder(api, ApiPaths.VOLUMES)
            .timing(/* firstRetry= */ Duration.ofMillis(20), /* idleLimit= */ Duration.ofMinutes(5))
            .supervisor(new Supervisor(new RecordingLogger(), Supervisor.DEFAULT_STALL_TIMEOUT))
            .onChange(changesAndDeletions::add)
            .onDelete(changesAndDeletions::add)
            .build()) {
      informer.start();
      eventually("it watches", () -> informer.isWatched(Duration.ZERO) && !watches.isEmpty());
      listResponse = new Response(code, body);
      int before = lists.get();
      send(watches.remove(), EXPIRED);
      eventually("the list is retried twice", () -> lists.get() >= before + 3);
      assertThat(informer.isWatched(Duration.ZERO)).isFalse();
      listResponse = new Response(200, GOOD);
      eventually("it watches again", () -> informer.isWatched(Duration.ZERO));
      assertThat(changesAndDeletions).as("neither deleted nor repeated").hasSize(1);
    } finally {
      server.stop(0);
      threads.shutdownNow();
    }
  }
}

package io.github.csihealth.examples.monitor.cluster;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.testkit.apiserver.KubeApiServer;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.Predicate;

/**
 * A proxy between a monitor and the API server. It records the monitor's requests, and lets a test
 * handle some of them.
 */
final class ApiProxy implements AutoCloseable {

  private static final String HEARTBEAT_PREFIX = "volume-health-";

  /**
   * A request of the monitor.
   *
   * @param time when it came, by {@link System#nanoTime}
   * @param path with the query
   */
  record Request(long time, String method, String path, String body) {

    boolean isPatchOf(String claim) {
      return method.equals("PATCH")
          && path.endsWith("/persistentvolumeclaims/" + claim + "/status");
    }

    boolean isOfLeaderLease() {
      return path.contains("/leases") && !isOfHeartbeat();
    }

    /** A request that creates a Lease has the name only in its body. */
    private boolean isOfHeartbeat() {
      return (path + body).contains(HEARTBEAT_PREFIX);
    }
  }

  private record Diversion(Predicate<Request> requests, HttpHandler handler) {}

  private final String target;
  private final HttpClient client;
  private final HttpServer server;
  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final Queue<Request> requests = new ConcurrentLinkedQueue<>();
  private final List<Diversion> diversions = new CopyOnWriteArrayList<>();
  private final Set<InputStream> openResponses = ConcurrentHashMap.newKeySet();

  ApiProxy(KubeApiServer api) throws IOException {
    target = api.url();
    client = api.client();
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", this::handle);
    server.setExecutor(threads);
    server.start();
  }

  String url() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  List<Request> requests(Predicate<Request> which) {
    return requests.stream().filter(which).toList();
  }

  /** From now on, these requests go to the handler. It may {@link #pass} them on. */
  void divert(Predicate<Request> requests, HttpHandler handler) {
    diversions.add(new Diversion(requests, handler));
  }

  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      byte[] body = exchange.getRequestBody().readAllBytes();
      exchange.setStreams(new ByteArrayInputStream(body), null);
      var request =
          new Request(
              System.nanoTime(),
              exchange.getRequestMethod(),
              exchange.getRequestURI().toString(),
              new String(body, UTF_8));
      requests.add(request);
      HttpHandler handler =
          diversions.stream()
              .filter(diversion -> diversion.requests.test(request))
              .map(Diversion::handler)
              .findFirst()
              .orElse(this::pass);
      handler.handle(exchange);
    }
  }

  /** Sends a request to the API server, and its answer back. */
  void pass(HttpExchange exchange) throws IOException {
    HttpResponse<InputStream> answer = send(exchange);
    try (InputStream in = answer.body()) {
      openResponses.add(in);
      answer
          .headers()
          .firstValue("Content-Type")
          .ifPresent(type -> exchange.getResponseHeaders().set("Content-Type", type));
      exchange.sendResponseHeaders(answer.statusCode(), /* responseLength= */ 0);
      OutputStream out = exchange.getResponseBody();
      // Unlike transferTo, this flushes, so that each event of a watch arrives at once.
      byte[] buffer = new byte[1 << 16];
      for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
        out.write(buffer, 0, count);
        out.flush();
      }
    } finally {
      openResponses.remove(answer.body());
    }
  }

  private HttpResponse<InputStream> send(HttpExchange exchange) throws IOException {
    var request =
        HttpRequest.newBuilder(URI.create(target + exchange.getRequestURI()))
            .version(HttpClient.Version.HTTP_1_1)
            .method(
                exchange.getRequestMethod(),
                BodyPublishers.ofByteArray(exchange.getRequestBody().readAllBytes()));
    for (String name : List.of("Authorization", "Content-Type", "Accept")) {
      String value = exchange.getRequestHeaders().getFirst(name);
      if (value != null) {
        request.header(name, value);
      }
    }
    try {
      return client.send(request.build(), BodyHandlers.ofInputStream());
    } catch (InterruptedException e) {
      throw new IOException(e);
    }
  }

  @Override
  public void close() throws IOException {
    server.stop(0);
    threads.shutdownNow();
    for (InputStream response : openResponses) {
      response.close();
    }
  }
}

package io.github.csihealth.testkit.internal.apiserver.http;

import static java.util.concurrent.TimeUnit.NANOSECONDS;

import com.google.common.base.Strings;
import com.google.common.net.InetAddresses;
import com.google.common.util.concurrent.MoreExecutors;
import com.google.common.util.concurrent.ThreadFactoryBuilder;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.testkit.internal.apiserver.http.Reply.Answer;
import io.github.csihealth.testkit.internal.apiserver.store.ObjectStore;
import java.io.IOException;
import java.io.OutputStream;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/** Takes requests over HTTP on loopback, and lets some fail as planned. */
public final class HttpEndpoint {
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(4);
  private static final String NO_DELAY = "sun.net.httpserver.nodelay";

  static {
    // The JDK's server reads this once. Without it, most responses wait for a delayed ACK.
    if (System.getProperty(NO_DELAY) == null) {
      System.setProperty(NO_DELAY, "true");
    }
  }

  private final HttpServer server;
  private final ExecutorService threads;
  private final ObjectStore store;
  private final RequestRouter router;
  private final FaultPlan faults;
  private final RequestLog log;
  private final CountDownLatch closing = new CountDownLatch(1);

  /** Receives each request before anyone can see its effect. */
  public interface RequestLog {
    /**
     * Records a request.
     *
     * @param code the status code of the response; 0 if there is none
     * @param rejection why the server rejected the request; empty if it did not, or if a fault was
     *     injected
     */
    void record(Request request, int code, String rejection);
  }

  /** Starts to listen on a free port. */
  public HttpEndpoint(ObjectStore store, RequestRouter router, FaultPlan faults, RequestLog log)
      throws IOException {
    this.store = store;
    this.router = router;
    this.faults = faults;
    this.log = log;
    server = HttpServer.create(new InetSocketAddress(InetAddresses.forString("127.0.0.1"), 0), 0);
    // Not a bounded pool, since each watch holds a thread.
    threads =
        Executors.newCachedThreadPool(
            new ThreadFactoryBuilder()
                .setNameFormat("in-memory-apiserver-" + port() + "-%d")
                .setDaemon(true)
                .build());
    server.setExecutor(threads);
    server.createContext("/", this::handle);
    server.start();
  }

  public int port() {
    return server.getAddress().getPort();
  }

  /** Lets answers under way end, then closes all connections. Watches must have been closed. */
  public void close() {
    closing.countDown();
    MoreExecutors.shutdownAndAwaitTermination(threads, CLOSE_TIMEOUT.toNanos(), NANOSECONDS);
    server.stop(0);
  }

  /** Closing the exchange without an answer closes the connection. */
  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (header(exchange, "Upgrade").equalsIgnoreCase("websocket")) {
        // An empty answer makes clients watch without a WebSocket.
        exchange.sendResponseHeaders(200, -1);
        return;
      }
      Request request = read(exchange);
      Optional<FaultSpec> fault = faults.take(request);
      Optional<Reply> reply = store.exclusively(() -> replyAndLog(request, fault));
      Duration delay = fault.map(FaultSpec::delay).orElse(Duration.ZERO);
      if (!delay.isZero() && closing.await(NANOSECONDS.convert(delay), NANOSECONDS)) {
        return;
      }
      if (reply.isPresent()) {
        write(exchange, reply.get());
      } else if (fault.filter(f -> f.kind() == FaultSpec.Kind.HANG).isPresent()) {
        closing.await();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private Optional<Reply> replyAndLog(Request request, Optional<FaultSpec> fault) {
    Optional<Reply> reply = reply(request, fault);
    String rejection =
        fault.isEmpty() && reply.orElseThrow() instanceof Answer answer && answer.code() >= 400
            ? answer.body().path("message").asText()
            : "";
    log.record(request, reply.map(Reply::code).orElse(0), rejection);
    return reply;
  }

  private Optional<Reply> reply(Request request, Optional<FaultSpec> fault) {
    if (fault.isEmpty()) {
      return Optional.of(router.reply(request));
    }
    return switch (fault.get().kind()) {
      case STATUS -> Optional.of(Answer.refusal(fault.get().toException()));
      case CUT, HANG -> Optional.empty();
      case DELAY -> Optional.of(router.reply(request));
      case ANSWER_LOST -> {
        router.reply(request);
        yield Optional.empty();
      }
    };
  }

  private static Request read(HttpExchange exchange) throws IOException {
    return Request.parse(
        exchange.getRequestMethod(),
        exchange.getRequestURI().getPath(),
        Strings.nullToEmpty(exchange.getRequestURI().getRawQuery()),
        header(exchange, "Content-Type").replaceFirst("\\s*;.*", ""),
        new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
  }

  private static String header(HttpExchange exchange, String name) {
    return Strings.nullToEmpty(exchange.getRequestHeaders().getFirst(name));
  }

  private static void write(HttpExchange exchange, Reply reply)
      throws IOException, InterruptedException {
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    if (reply instanceof Watch watch) {
      exchange.sendResponseHeaders(watch.code(), 0);
      try (OutputStream out = exchange.getResponseBody()) {
        out.flush();
        watch.run(out);
      }
    } else if (reply instanceof Answer answer) {
      String retryAfter = answer.body().path("details").path("retryAfterSeconds").asText();
      if (!retryAfter.isEmpty()) {
        exchange.getResponseHeaders().set("Retry-After", retryAfter);
      }
      byte[] body = answer.text().getBytes(StandardCharsets.UTF_8);
      exchange.sendResponseHeaders(answer.code(), body.length);
      exchange.getResponseBody().write(body);
    }
  }
}

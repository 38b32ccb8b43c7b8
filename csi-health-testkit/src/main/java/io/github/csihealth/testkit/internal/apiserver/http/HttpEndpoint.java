package io.github.csihealth.testkit.internal.apiserver.http;

import static java.net.HttpURLConnection.HTTP_BAD_REQUEST;
import static java.net.HttpURLConnection.HTTP_OK;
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

/**
 * Serves HTTP on loopback, and injects the planned faults. Each request has its own thread, and is
 * executed and logged while that thread holds the store's lock.
 */
public final class HttpEndpoint {
  private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(4);
  private static final String NO_DELAY = "sun.net.httpserver.nodelay";

  // The special response lengths of HttpExchange.sendResponseHeaders.
  private static final long NO_BODY = -1;
  private static final long CHUNKED_BODY = 0;

  static {
    // Enable TCP_NODELAY, or most responses wait for a delayed ACK. The JDK reads this only once.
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
     * @param code the status code of the response, or {@link Reply#NO_RESPONSE}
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
    var anyFreePort = new InetSocketAddress(InetAddresses.forString("127.0.0.1"), 0);
    server = HttpServer.create(anyFreePort, /* backlog= */ 0);
    // The pool is unbounded, because each open watch holds a thread.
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

  /**
   * Waits for the responses in progress, and then closes all connections. The caller must close the
   * watches first.
   */
  public void close() {
    closing.countDown();
    MoreExecutors.shutdownAndAwaitTermination(threads, CLOSE_TIMEOUT.toNanos(), NANOSECONDS);
    server.stop(0);
  }

  /** Serves one request. Returning without a response closes the connection. */
  private void handle(HttpExchange exchange) throws IOException {
    try (exchange) {
      if (header(exchange, "Upgrade").equalsIgnoreCase("websocket")) {
        // Decline the upgrade with an empty response, so that the client watches over plain HTTP.
        exchange.sendResponseHeaders(HTTP_OK, NO_BODY);
        return;
      }
      Request request = read(exchange);
      Optional<FaultSpec> fault = faults.take(request);
      Optional<Reply> reply = store.exclusively(() -> replyAndLog(request, fault));
      Duration delay = fault.map(FaultSpec::delay).orElse(Duration.ZERO);
      if (!delay.isZero() && closing.await(NANOSECONDS.convert(delay), NANOSECONDS)) {
        return; // The server has closed during the delay.
      }
      boolean hangs = fault.isPresent() && fault.get().kind() == FaultSpec.Kind.HANG;
      if (reply.isPresent()) {
        write(exchange, reply.get());
      } else if (hangs) {
        closing.await();
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Executes and logs a request. Returns empty if a fault suppresses the response. */
  private Optional<Reply> replyAndLog(Request request, Optional<FaultSpec> fault) {
    if (fault.isEmpty()) {
      Reply reply = router.reply(request);
      log.record(request, reply.code(), rejectionOf(reply));
      return Optional.of(reply);
    }
    Optional<Reply> reply = replyWithFault(request, fault.get());
    log.record(request, reply.map(Reply::code).orElse(Reply.NO_RESPONSE), /* rejection= */ "");
    return reply;
  }

  /** Returns the message of an error response, or an empty string for a success. */
  private static String rejectionOf(Reply reply) {
    if (reply instanceof Answer answer && answer.code() >= HTTP_BAD_REQUEST) {
      return answer.body().path("message").asText();
    }
    return "";
  }

  private Optional<Reply> replyWithFault(Request request, FaultSpec fault) {
    return switch (fault.kind()) {
      case STATUS -> Optional.of(Answer.error(fault.toException()));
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
        withoutParameters(header(exchange, "Content-Type")),
        new String(exchange.getRequestBody().readAllBytes(), StandardCharsets.UTF_8));
  }

  /** Removes the parameters of a content type, such as {@code ; charset=utf-8}. */
  private static String withoutParameters(String contentType) {
    return contentType.replaceFirst("\\s*;.*", "");
  }

  private static String header(HttpExchange exchange, String name) {
    return Strings.nullToEmpty(exchange.getRequestHeaders().getFirst(name));
  }

  private static void write(HttpExchange exchange, Reply reply)
      throws IOException, InterruptedException {
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    switch (reply) {
      case Watch watch -> {
        exchange.sendResponseHeaders(watch.code(), CHUNKED_BODY);
        try (OutputStream out = exchange.getResponseBody()) {
          out.flush();
          watch.run(out);
        }
      }
      case Answer answer -> {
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
}

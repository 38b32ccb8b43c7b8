package io.github.csihealth.runtime;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.Config;
import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * What each client's adapter must do. The consumer tests copy this class, so it uses only public
 * API.
 */
@Timeout(600)
class KubernetesApiTest {

  /** The timeout of each adapter's requests, which a test cannot change. */
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(10);

  private static final int CONCURRENT_REQUESTS = 25;
  private static final int MAX_ROUNDS = 6;
  private static final String TOKEN = "secret-token";

  private final ExecutorService threads = Executors.newCachedThreadPool();

  private HttpServer server;
  private Clients.Client client;

  /** Starts a server with this handler, and returns a client for it. */
  private KubernetesApi serve(Clients.Kind kind, HttpHandler handler) throws Exception {
    return serve(kind, TOKEN, handler);
  }

  private KubernetesApi serve(Clients.Kind kind, String token, HttpHandler handler)
      throws Exception {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", handler);
    server.setExecutor(threads);
    server.start();
    client = Clients.open(kind, kubeconfig(token));
    warmUp();
    return client.api();
  }

  /** Loads the client's classes, which on a busy machine can take longer than a request may. */
  private void warmUp() throws InterruptedException {
    server.createContext("/prefix/warm-up", exchange -> exchange.sendResponseHeaders(204, -1));
    try {
      client.api().send("GET", "/warm-up", "", "");
    } catch (IOException | RuntimeException e) {
      // The classes are loaded anyway, and the test makes its own requests.
    }
  }

  private String kubeconfig(String token) {
    String url = "http://127.0.0.1:" + server.getAddress().getPort() + "/prefix";
    String kubeconfig =
        """
        apiVersion: v1
        kind: Config
        clusters: [{name: test, cluster: {server: "%s"}}]
        users: [{name: test, user: {token: "%s"}}]
        contexts: [{name: test, context: {cluster: test, user: test}}]
        current-context: test
        """;
    return kubeconfig.formatted(url, token);
  }

  @AfterEach
  void close() {
    server.stop(0);
    client.close();
    threads.shutdownNow();
  }

  /** The API server derives the field manager of a write from its user agent. */
  @ParameterizedTest
  @EnumSource
  void aWriteHasTheUserAgentOfTheClient(Clients.Kind kind) throws Exception {
    var userAgent = new CompletableFuture<String>();
    KubernetesApi api =
        serve(
            kind,
            exchange -> {
              userAgent.complete(exchange.getRequestHeaders().getFirst("User-Agent"));
              exchange.sendResponseHeaders(204, -1);
            });

    api.send("PATCH", "/status", "application/merge-patch+json", "{}");

    assertThat(userAgent.join())
        .startsWith(kind == Clients.Kind.OFFICIAL ? "Kubernetes Java Client/" : "fabric8");
  }

  /**
   * A busy machine can make a round time out, so such a round is repeated. A client that limits its
   * concurrent requests times out in every round.
   */
  @ParameterizedTest
  @EnumSource
  void concurrentRequestsGetTheirResponsesWithoutRetries(Clients.Kind kind) throws Exception {
    // Each round adds its own handler.
    KubernetesApi api = serve(kind, HttpExchange::close);
    for (int round = 1; ; round++) {
      long start = System.nanoTime();
      try {
        assertConcurrentRequestsAreEchoedOnce(api, "/round-" + round);
        return;
      } catch (ExecutionException e) {
        boolean hasTimedOut = System.nanoTime() - start >= REQUEST_TIMEOUT.toNanos();
        if (!hasTimedOut || round == MAX_ROUNDS) {
          throw e;
        }
      }
    }
  }

  /** The server waits for all requests, and echoes each in a 429, which a client might retry. */
  private void assertConcurrentRequestsAreEchoedOnce(KubernetesApi api, String path)
      throws Exception {
    var arrived = new CountDownLatch(CONCURRENT_REQUESTS);
    var requests = new AtomicInteger();
    server.createContext(
        "/prefix" + path,
        exchange -> {
          requests.incrementAndGet();
          arrived.countDown();
          try {
            arrived.await();
          } catch (InterruptedException e) {
            throw new InterruptedIOException();
          }
          String echo =
              String.join(
                  " ",
                  exchange.getRequestMethod(),
                  exchange.getRequestURI().toString(),
                  exchange.getRequestHeaders().get("Authorization").toString(),
                  exchange.getRequestHeaders().getFirst("Content-Type").split(";")[0],
                  new String(exchange.getRequestBody().readAllBytes(), UTF_8));
          exchange.getResponseHeaders().set("Retry-After", "7");
          exchange.sendResponseHeaders(429, 0);
          exchange.getResponseBody().write(echo.getBytes(UTF_8));
          exchange.close();
        });
    var responses =
        IntStream.range(0, CONCURRENT_REQUESTS)
            .mapToObj(
                i -> threads.submit(() -> api.send("PATCH", path + "?i=%2F" + i, "a/b", "Größe 大")))
            .toList();
    for (int i = 0; i < responses.size(); i++) {
      ApiAnswer response = responses.get(i).get();
      assertThat(response.status()).isEqualTo(429);
      assertThat(response.retryAfter()).hasSeconds(7);
      assertThat(response.body())
          .isEqualTo("PATCH /prefix" + path + "?i=%2F" + i + " [Bearer secret-token] a/b Größe 大");
    }
    assertThat(requests).hasValue(CONCURRENT_REQUESTS);
  }

  @ParameterizedTest
  @EnumSource
  void aStreamDeliversEachPartAtOnceAndALargeBodyWhole(Clients.Kind kind) throws Exception {
    byte[] large = new byte[5 * 1024 * 1024];
    new Random(1).nextBytes(large);
    var firstIsRead = new CountDownLatch(1);
    KubernetesApi api =
        serve(
            kind,
            exchange -> {
              exchange.sendResponseHeaders(200, 0);
              exchange.getResponseBody().write('x');
              exchange.getResponseBody().flush();
              Uninterruptibles.awaitUninterruptibly(firstIsRead);
              exchange.getResponseBody().write(large);
              exchange.close();
            });
    try (InputStream body = api.stream("/").body()) {
      assertThat(body.read()).isEqualTo('x');
      firstIsRead.countDown();
      assertThat(Arrays.equals(body.readAllBytes(), large)).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource
  void aRejectedStreamHasItsMessageAndRetryAfter(Clients.Kind kind) throws Exception {
    KubernetesApi api =
        serve(
            kind,
            exchange -> {
              exchange.getResponseHeaders().set("Retry-After", "7");
              exchange.sendResponseHeaders(429, 0);
              exchange.getResponseBody().write("{\"message\": \"too\\nmany\"}".getBytes(UTF_8));
              exchange.close();
            });
    var response = api.stream("/");
    try (InputStream body = response.body()) {
      var rejection =
          new ApiAnswer(
              response.status(), response.headers(), new String(body.readAllBytes(), UTF_8));
      assertThat(ApiException.of(rejection)).hasMessage("429 too many");
      assertThat(rejection.retryAfter()).hasSeconds(7);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aSilentStreamIsAborted(Clients.Kind kind) throws Exception {
    KubernetesApi api =
        serve(
            kind,
            exchange -> {
              exchange.sendResponseHeaders(200, 0);
              exchange.getResponseBody().flush();
            });
    var response = api.stream("/");
    try (InputStream body = response.body()) {
      CompletableFuture.delayedExecutor(100, TimeUnit.MILLISECONDS).execute(response.abort());
      assertThatThrownBy(body::read).isInstanceOf(IOException.class);
    }
  }

  @ParameterizedTest
  @EnumSource
  void aConnectionThatBreaksIsRetryableAndAWriteIsSentOnce(Clients.Kind kind) throws Exception {
    var writes = new AtomicInteger();
    KubernetesApi api =
        serve(
            kind,
            exchange -> {
              if (exchange.getRequestMethod().equals("GET")) {
                exchange.sendResponseHeaders(200, -1);
              } else {
                writes.incrementAndGet();
              }
              exchange.close();
            });
    api.send("GET", "/", "", ""); // Clients resend on a connection that they have used before.
    assertThat(ApiException.of(catchThrowable(() -> api.send("PUT", "/", "a/b", "{}"))))
        .matches(ApiException::isRetryable);
    assertThat(writes).hasValue(1);
  }

  @ParameterizedTest
  @EnumSource
  void anInterruptEndsEachWait(Clients.Kind kind) throws Exception {
    Thread caller = Thread.currentThread();
    KubernetesApi api =
        serve(
            kind,
            exchange -> {
              if (exchange.getRequestURI().getPath().endsWith("body")) {
                exchange.sendResponseHeaders(200, 0);
                exchange.getResponseBody().flush();
              } else {
                caller.interrupt();
              }
            });
    assertThatThrownBy(() -> api.send("GET", "/", "", "")).isInstanceOf(InterruptedException.class);
    assertThatThrownBy(() -> api.stream("/")).isInstanceOf(InterruptedException.class);
    try (InputStream body = api.stream("/body").body()) {
      caller.interrupt();
      assertThatThrownBy(body::read).isInstanceOf(IOException.class);
      assertThat(Thread.interrupted()).isTrue();
    }
  }

  @ParameterizedTest
  @EnumSource(names = "FABRIC8.*", mode = EnumSource.Mode.MATCH_ALL)
  void fabric8RenewsARejectedToken(Clients.Kind kind, @TempDir Path folder) throws Exception {
    var valid = new AtomicReference<>(TOKEN);
    serve(
        kind,
        exchange -> {
          String header = exchange.getRequestHeaders().getFirst("Authorization");
          exchange.sendResponseHeaders(header.equals("Bearer " + valid.get()) ? 200 : 401, -1);
          exchange.close();
        });
    client.close(); // Only a client that was configured from a file can read it again.
    Path file = Files.writeString(folder.resolve("kubeconfig"), kubeconfig(TOKEN));
    client = Clients.open(kind, Config.fromKubeconfig(file.toFile()));
    assertThat(client.api().send("GET", "/", "", "").status()).isEqualTo(200);

    valid.set("successor");
    assertThat(client.api().send("GET", "/", "", "").status()).isEqualTo(401);
    Files.writeString(file, kubeconfig("successor"));
    assertThat(client.api().send("PUT", "/", "a/b", "{}").status()).isEqualTo(200);
  }

  @ParameterizedTest
  @EnumSource
  void anErrorQuotesNoCredentials(Clients.Kind kind) throws Exception {
    String tokenWithControlCharacters = "hunter2\\nx\\u0001";
    KubernetesApi api = serve(kind, tokenWithControlCharacters, HttpExchange::close);
    assertThat(ApiException.of(catchThrowable(() -> api.send("GET", "/", "", ""))))
        .hasMessage("the credentials cannot be sent")
        .satisfies(e -> assertThat(Throwables.getStackTraceAsString(e)).doesNotContain("hunter2"));
  }
}

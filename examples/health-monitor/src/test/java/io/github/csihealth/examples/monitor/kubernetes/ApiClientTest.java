package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpHandler;
import com.sun.net.httpserver.HttpServer;
import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.ConfigBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

@Timeout(120)
class ApiClientTest {

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final ConfigBuilder config = new ConfigBuilder(Config.empty()).withRequestTimeout(60_000);
  private HttpServer server;
  private KubernetesClient client;

  private ApiClient serve(HttpHandler handler) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", handler);
    server.setExecutor(threads);
    server.start();
    client =
        Cluster.client(
            config
                .withMasterUrl("http://127.0.0.1:" + server.getAddress().getPort() + "/prefix")
                .build());
    return new ApiClient(client);
  }

  @AfterEach
  void close() {
    server.stop(0);
    client.close();
    threads.shutdownNow();
  }

  @ParameterizedTest
  @CsvSource({"GET, '', null", "DELETE, '', null", "PATCH, Größe 大, a/b"})
  void concurrentRequestsGetTheirResponsesWhateverTheStatus(String method, String body, String type)
      throws Exception {
    var arrived = new CountDownLatch(25);
    ApiClient api =
        serve(
            exchange -> {
              arrived.countDown();
              Uninterruptibles.awaitUninterruptibly(arrived);
              String echo =
                  String.join(
                      " ",
                      exchange.getRequestMethod(),
                      exchange.getRequestURI().toString(),
                      exchange.getRequestHeaders().getFirst("Content-Type"),
                      new String(exchange.getRequestBody().readAllBytes(), UTF_8));
              exchange.getResponseHeaders().set("Retry-After", "7");
              exchange.sendResponseHeaders(429, 0);
              exchange.getResponseBody().write(echo.getBytes(UTF_8));
              exchange.close();
            });
    var responses =
        IntStream.range(0, 25)
            .mapToObj(i -> threads.submit(() -> api.send(method, "/x?i=" + i, "a/b", body)))
            .toList();
    for (int i = 0; i < responses.size(); i++) {
      ApiAnswer response = responses.get(i).get();
      assertThat(response.status()).isEqualTo(429);
      assertThat(response.headers()).containsValue(List.of("7"));
      assertThat(response.body()).isEqualTo("%s /prefix/x?i=%d %s %s", method, i, type, body);
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStalledResponseTimesOut(boolean hasHeaders) throws Exception {
    config.withRequestTimeout(200);
    ApiClient api =
        serve(
            exchange -> {
              if (hasHeaders) {
                exchange.sendResponseHeaders(200, 10);
                exchange.getResponseBody().flush();
              }
            });
    assertThatThrownBy(() -> api.send("GET", "/", "", ""))
        .isInstanceOf(SocketTimeoutException.class)
        .hasMessage("no response within 200 ms");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void anInterruptEndsTheWaitForAResponse(boolean isStream) throws Exception {
    config.withRequestTimeout(Integer.MAX_VALUE);
    Thread caller = Thread.currentThread();
    ApiClient api = serve(exchange -> caller.interrupt());
    assertThatThrownBy(
            () -> {
              if (isStream) {
                api.stream("/", Duration.ofDays(1)).close();
              } else {
                api.send("GET", "/", "", "");
              }
            })
        .isInstanceOf(InterruptedException.class);
  }

  @Test
  void aRequestThatTimesOutWaitingForCredentialsIsNotSent() throws Exception {
    var requests = new AtomicInteger();
    config
        .withRequestTimeout(100)
        .withOauthTokenProvider(
            () -> {
              Uninterruptibles.sleepUninterruptibly(Duration.ofSeconds(1));
              return "late";
            });
    ApiClient api = serve(exchange -> requests.incrementAndGet());
    assertThatThrownBy(() -> api.send("PUT", "/", "a/b", "{}"))
        .isInstanceOf(SocketTimeoutException.class);
    assertThat(requests).hasValue(0);
  }

  @Test
  void rawAndTypedRequestsHaveEachHeaderOnce() throws Exception {
    config.withOauthToken("t").withImpersonateUsername("Zoë").withImpersonateGroups("a", "b");
    var received = new CopyOnWriteArrayList<Headers>();
    ApiClient api =
        serve(
            exchange -> {
              received.add(exchange.getRequestHeaders());
              exchange.sendResponseHeaders(404, -1);
              exchange.close();
            });
    api.send("GET", "/", "", "");
    client.secrets().inNamespace("a").withName("b").get();
    assertThat(received)
        .hasSize(2)
        .allSatisfy(
            headers -> {
              assertThat(headers.get("Authorization")).containsExactly("Bearer t");
              assertThat(headers.get("Impersonate-Group")).containsExactly("a", "b");
              assertThat(headers.get("Impersonate-User"))
                  .containsExactly(new String("Zoë".getBytes(UTF_8), ISO_8859_1));
            });
  }

  @Test
  void anErrorQuotesNoCredentials() throws Exception {
    config.withOauthToken("hunter2\nx");
    ApiClient api = serve(HttpExchange::close);
    assertThatThrownBy(() -> api.send("GET", "/", "", ""))
        .hasRootCauseMessage("the Authorization header has a control character")
        .satisfies(e -> assertThat(Throwables.getStackTraceAsString(e)).doesNotContain("hunter2"));
  }
}

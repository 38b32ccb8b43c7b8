package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Throwables;
import com.google.common.util.concurrent.Uninterruptibles;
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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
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
            config.withMasterUrl("http://127.0.0.1:" + server.getAddress().getPort()).build());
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
        IntStream.range(0, 25).mapToObj(i -> api.send(method, "/x?i=" + i, "a/b", body)).toList();
    for (int i = 0; i < responses.size(); i++) {
      ApiAnswer response = responses.get(i).get();
      assertThat(response.status()).isEqualTo(429);
      assertThat(response.headers()).containsValue(List.of("7"));
      assertThat(response.body()).isEqualTo("%s /x?i=%d %s %s", method, i, type, body);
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
    assertThatThrownBy(api.send("GET", "/", "", "")::get)
        .hasCauseInstanceOf(IOException.class)
        .hasMessageContaining("Timeout");
  }

  @Test
  void slowCredentialsDoNotBlockTheCaller() throws Exception {
    var token = new CompletableFuture<String>();
    config.withRequestTimeout(200).withOauthTokenProvider(token::join);
    assertThatThrownBy(serve(HttpExchange::close).send("GET", "/", "", "")::get)
        .hasMessageContaining("Timeout");
    token.complete("late");
  }

  @Test
  void anErrorQuotesNoCredentials() throws Exception {
    config.withOauthToken("hunter2\nx");
    assertThatThrownBy(serve(HttpExchange::close).send("GET", "/", "", "")::get)
        .hasMessageContaining("IllegalArgumentException")
        .satisfies(e -> assertThat(Throwables.getStackTraceAsString(e)).doesNotContain("hunter2"));
  }
}

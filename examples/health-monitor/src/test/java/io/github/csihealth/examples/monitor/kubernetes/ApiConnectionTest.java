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
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.KubernetesApi;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketTimeoutException;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import okio.AsyncTimeout;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The timeouts, headers and errors of requests to the API server. */
@Timeout(600)
class ApiConnectionTest {

  private final ExecutorService threads = Executors.newCachedThreadPool();
  private final ConfigBuilder config = new ConfigBuilder(Config.empty()).withRequestTimeout(60_000);
  private HttpServer server;
  private ApiConnection connection;

  private KubernetesApi serve(HttpHandler handler) throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/", handler);
    server.setExecutor(threads);
    server.start();
    connection =
        ApiConnection.open(
            config
                .withMasterUrl("http://127.0.0.1:" + server.getAddress().getPort() + "/prefix")
                .build());
    return connection.api();
  }

  @AfterEach
  void close() {
    server.stop(0);
    connection.close();
    threads.shutdownNow();
  }

  @Test
  void theUserAgentNamesTheMonitorAsTheFieldManager() throws Exception {
    var userAgents = new CopyOnWriteArrayList<String>();
    KubernetesApi api =
        serve(exchange -> {
          userAgents.addAll(exchange.getRequestHeaders().get("User-Agent"));
          exchange.sendResponseHeaders(204, -1);
        });

    api.send("PATCH", "/status", "application/merge-patch+json", "{}");

    assertThat(userAgents).singleElement().asString().startsWith("health-monitor/");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void aStalledResponseTimesOut(boolean hasHeaders) throws Exception {
    config.withRequestTimeout(200);
    KubernetesApi api =
        serve(exchange -> {
          if (hasHeaders) {
            exchange.sendResponseHeaders(200, 10); // The ten bytes never come.
            exchange.getResponseBody().flush();
          }
        });
    assertThatThrownBy(() -> api.send("GET", "/", "", ""))
        .isInstanceOf(SocketTimeoutException.class)
        .hasMessage("no response within 200 ms");
  }

  @Test
  void aRequestThatTimesOutWaitingForCredentialsIsNotSent() throws Exception {
    var requests = new AtomicInteger();
    config
        .withRequestTimeout(100)
        .withOauthTokenProvider(() -> {
          outlastRequestTimeout(100);
          return "late";
        });
    KubernetesApi api = serve(exchange -> requests.incrementAndGet());
    assertThatThrownBy(() -> api.send("PUT", "/", "a/b", "{}"))
        .isInstanceOf(SocketTimeoutException.class);
    assertThat(requests).hasValue(0);
  }

  /**
   * Blocks until the request's timeout has fired. One thread fires all of OkHttp's timeouts in
   * order, so it is enough to wait for a slightly later one.
   */
  private static void outlastRequestTimeout(long timeoutMillis) {
    var fired = new CountDownLatch(1);
    var later =
        new AsyncTimeout() {
          @Override
          protected void timedOut() {
            fired.countDown();
          }
        };
    later.timeout(timeoutMillis + 1, TimeUnit.MILLISECONDS);
    later.enter();
    Uninterruptibles.awaitUninterruptibly(fired);
  }

  @Test
  void aRequestHasEachHeaderOnce() throws Exception {
    config.withOauthToken("t").withImpersonateUsername("Zoë").withImpersonateGroups("a", "b");
    var received = new CopyOnWriteArrayList<Headers>();
    KubernetesApi api =
        serve(exchange -> {
          received.add(exchange.getRequestHeaders());
          exchange.sendResponseHeaders(404, -1);
          exchange.close();
        });
    api.send("GET", "/", "", "");
    assertThat(received)
        .singleElement()
        .satisfies(headers -> {
          assertThat(headers.get("Authorization")).containsExactly("Bearer t");
          assertThat(headers.get("Impersonate-Group")).containsExactly("a", "b");
          // It is sent as UTF-8, and the JDK's server decodes it as ISO-8859-1.
          assertThat(headers.get("Impersonate-User"))
              .containsExactly(new String("Zoë".getBytes(UTF_8), ISO_8859_1));
        });
  }

  @Test
  void anErrorQuotesNoCredentials() throws Exception {
    config.withOauthToken("hunter2\nx");
    KubernetesApi api = serve(HttpExchange::close);
    assertThatThrownBy(() -> api.send("GET", "/", "", ""))
        .hasMessage("the Authorization header has a control character")
        .satisfies(e -> assertThat(Throwables.getStackTraceAsString(e)).doesNotContain("hunter2"));
  }

  @ParameterizedTest
  @CsvSource({"400, check --selector", "403, rbac.yaml", "500, check --kubeconfig"})
  void onlyARejectedListBlamesTheSelector(int status, String hint) throws Exception {
    serve(HttpExchange::close);
    var error = ApiException.of(new ApiAnswer(status, Map.of(), "{}"));
    assertThat(connection.selectorFailure(error, "--selector")).hasMessageEndingWith(hint);
    assertThat(connection.failure(error)).hasMessageNotContaining("selector");
  }
}

package io.github.csihealth.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.EnumSource.Mode;

/** HTTP clients follow some redirects of a write with a GET, which must not pass for the write. */
@Timeout(600)
class RedirectTest {
  private HttpServer server;

  @BeforeEach
  void start() throws IOException {
    server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.createContext("/redirect/", RedirectTest::redirect);
    server.createContext("/twice", RedirectTest::redirectToARedirect);
    server.createContext("/target", RedirectTest::echoMethod);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  /** The path ends with the status code. */
  private static void redirect(HttpExchange exchange) throws IOException {
    exchange.getRequestBody().readAllBytes();
    exchange.getResponseHeaders().add("Location", "/target");
    String status = exchange.getRequestURI().getPath().replace("/redirect/", "");
    exchange.sendResponseHeaders(Integer.parseInt(status), -1);
    exchange.close();
  }

  private static void redirectToARedirect(HttpExchange exchange) throws IOException {
    exchange.getRequestBody().readAllBytes();
    exchange.getResponseHeaders().add("Location", "/redirect/302");
    exchange.sendResponseHeaders(302, -1);
    exchange.close();
  }

  private static void echoMethod(HttpExchange exchange) throws IOException {
    exchange.getRequestBody().readAllBytes();
    byte[] method = exchange.getRequestMethod().getBytes(StandardCharsets.UTF_8);
    exchange.sendResponseHeaders(200, method.length);
    exchange.getResponseBody().write(method);
    exchange.close();
  }

  private Clients.Client open(Clients.Kind kind) throws IOException {
    String kubeconfig =
        """
        apiVersion: v1
        kind: Config
        clusters: [{name: test, cluster: {server: "http://127.0.0.1:%s"}}]
        users: [{name: test, user: {token: token}}]
        contexts: [{name: test, context: {cluster: test, user: test}}]
        current-context: test
        """;
    return Clients.open(kind, kubeconfig.formatted(server.getAddress().getPort()));
  }

  @ParameterizedTest
  @EnumSource
  void aWriteReachesItsTargetOrReturnsTheRedirect(Clients.Kind kind) throws Exception {
    try (Clients.Client client = open(kind)) {
      for (String method : List.of("PATCH", "POST", "PUT", "DELETE")) {
        for (int status : List.of(301, 302, 303, 307, 308)) {
          ApiAnswer response =
              client.api().send(method, "/redirect/" + status, "application/json", "{}");

          assertReachedTargetOrReturned(response, method, status);
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void aWriteThatIsRedirectedTwiceDoesNotBecomeARead(Clients.Kind kind) throws Exception {
    try (Clients.Client client = open(kind)) {
      ApiAnswer response = client.api().send("PATCH", "/twice", "application/json", "{}");

      assertReachedTargetOrReturned(response, "PATCH", 302);
    }
  }

  @ParameterizedTest
  @EnumSource(mode = Mode.EXCLUDE, names = "FABRIC8_DEFAULT") // Vert.x follows no redirects.
  void aReadFollowsARedirect(Clients.Kind kind) throws Exception {
    try (Clients.Client client = open(kind)) {
      assertThat(client.api().send("GET", "/redirect/302", "", "").body()).isEqualTo("GET");
    }
  }

  private static void assertReachedTargetOrReturned(
      ApiAnswer response, String method, int redirect) {
    String echoOfTarget = "200 " + method;
    String redirectWithoutBody = redirect + " ";
    assertThat(response.status() + " " + response.body())
        .as(method + " with " + redirect)
        .isIn(echoOfTarget, redirectWithoutBody);
  }
}

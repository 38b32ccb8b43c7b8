package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsServer;
import io.github.csihealth.reconcile.ApiAnswer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/** A kubeconfig in a folder, its credential plugin, and a server that records the last request. */
public final class KubeconfigFixture implements AutoCloseable {

  static final InetSocketAddress ANY_PORT =
      new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);

  private static final String VERSION = "{\"major\": \"1\", \"minor\": \"37\"}";

  private final Path folder;
  private HttpServer server;
  private volatile Headers lastHeaders;
  private volatile Predicate<HttpExchange> isRejected = exchange -> false;

  KubeconfigFixture(Path folder) {
    this.folder = folder;
  }

  Path write(String cluster, String user) throws IOException {
    return Files.writeString(folder.resolve("config"), text(cluster, user));
  }

  /** Returns a kubeconfig whose context "x" has the cluster "c" and the user "u", given in YAML. */
  public static String text(String cluster, String user) {
    return """
    apiVersion: v1
    kind: Config
    clusters: [{name: c, cluster: %s}]
    contexts: [{name: x, context: {cluster: c, user: u}}]
    users: [{name: u, user: %s}]
    current-context: x
    """
        .formatted(cluster, user);
  }

  /** Starts a server without TLS, and writes the kubeconfig for it. */
  Path serveAndWrite(String user) throws IOException {
    return write("{server: '" + serve() + "'}", user);
  }

  /** Starts a server without TLS, and returns its URL. */
  String serve() throws IOException {
    return serve(HttpServer.create(ANY_PORT, 0));
  }

  /** Starts this server, and returns its URL. */
  String serve(HttpServer created) {
    server = created;
    server.createContext("/", this::respond);
    server.start();
    return (server instanceof HttpsServer ? "https" : "http")
        + "://127.0.0.1:"
        + server.getAddress().getPort();
  }

  private void respond(HttpExchange exchange) throws IOException {
    lastHeaders = exchange.getRequestHeaders();
    exchange.getResponseHeaders().set("Content-Type", "application/json");
    exchange.sendResponseHeaders(isRejected.test(exchange) ? 401 : 200, VERSION.length());
    exchange.getResponseBody().write(VERSION.getBytes(UTF_8));
    exchange.close();
  }

  /** From now on, the server responds to these requests with 401. */
  void reject(Predicate<HttpExchange> requests) {
    isRejected = requests;
  }

  void acceptOnlyToken(String token) {
    reject(each -> !("Bearer " + token).equals(each.getRequestHeaders().getFirst("Authorization")));
  }

  /** Returns the values of a header in the last request. */
  List<String> lastHeader(String name) {
    return lastHeaders.containsKey(name) ? lastHeaders.get(name) : List.of();
  }

  static void assertRequestSucceeds(Path kubeconfig) throws Exception {
    try (var connection = ApiConnection.open(kubeconfig)) {
      assertRequestSucceeds(connection);
    }
  }

  static void assertRequestSucceeds(ApiConnection connection) throws Exception {
    ApiAnswer response = connection.api().send("GET", "/version", "", "");
    assertThat(response.status()).isEqualTo(200);
    assertThat(response.body()).isEqualTo(VERSION);
  }

  /** Returns a user whose plugin, a shell script, prints what {@link #setPluginStatus} has set. */
  String pluginUser() throws IOException {
    Path script =
        Files.writeString(folder.resolve("login"), "cd ${0%/*}; echo >> runs; cat answer");
    return "{exec: {command: sh, args: ['%s']}}".formatted(script);
  }

  void setPluginStatus(Map<String, String> status) throws IOException {
    Files.writeString(
        folder.resolve("answer"), new JsonMapper().writeValueAsString(Map.of("status", status)));
  }

  int pluginRuns() throws IOException {
    return Files.readAllLines(folder.resolve("runs")).size();
  }

  @Override
  public void close() {
    if (server != null) {
      server.stop(0);
    }
  }
}

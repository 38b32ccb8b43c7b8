package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.Yaml;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.time.Instant;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The refresh of OIDC tokens, with an issuer that accepts each refresh token once. */
@Timeout(600)
class OidcLoginTest {
  /**
   * URL and ID are placeholders. Tests rely on details of the text: only the server's URL has
   * double quotes, only the ID token has single quotes, and only "refresh-0" is followed by a
   * space.
   */
  private static final String YAML =
      """
      # My clusters
      apiVersion: v1
      kind: Config
      current-context: x
      clusters: [{name: c, cluster: {server: "URL"}}]
      contexts: [{name: x, context: {cluster: c, user: me}}]
      users:
        - name: other
          user: {auth-provider: {name: oidc, config: {refresh-token: refresh-00}}}
        - name: me
          user:
            auth-provider:
              name: oidc
              config:
                client-id: kubernetes
                idp-issuer-url: URL
                id-token: 'ID'
                refresh-token: refresh-0 # Keep this secret.
      """;

  @TempDir private Path folder;
  private final AtomicInteger refreshes = new AtomicInteger();
  private final HttpServer server =
      HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  private final String url = "http://127.0.0.1:" + server.getAddress().getPort();
  private volatile boolean rotatesRefreshToken = true;

  OidcLoginTest() throws IOException {
    server.createContext(
        "/.well-known/openid-configuration",
        exchange -> respond(exchange, 200, "{\"token_endpoint\": \"" + url + "/token\"}"));
    server.createContext("/token", this::issueToken);
    server.createContext("/api", OidcLoginTest::echoAuthorization);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  /** Returns a JWT with an empty header ("e30") and a made-up signature. */
  private static String idToken(Instant expiry) {
    byte[] claims = ("{\"exp\": " + expiry.getEpochSecond() + "}").getBytes(UTF_8);
    return "e30." + Base64.getUrlEncoder().withoutPadding().encodeToString(claims) + ".x";
  }

  private static final String EXPIRED = idToken(Instant.now().minusSeconds(100));
  private static final String VALID = idToken(Instant.now().plusSeconds(3600));

  private void issueToken(HttpExchange exchange) throws IOException {
    String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8) + "&";
    if (!form.contains("=refresh-" + refreshes.get() + "&")) {
      respond(exchange, 400, "{\"error\": \"invalid_grant\"}");
      return;
    }
    ObjectNode tokens = new JsonMapper().createObjectNode().put("id_token", VALID);
    if (rotatesRefreshToken) {
      tokens.put("refresh_token", "refresh-" + refreshes.incrementAndGet());
    }
    respond(exchange, 200, tokens.toString());
  }

  /** Stands in for the API server. */
  private static void echoAuthorization(HttpExchange exchange) throws IOException {
    respond(exchange, 200, String.valueOf(exchange.getRequestHeaders().getFirst("Authorization")));
  }

  private static void respond(HttpExchange exchange, int status, String body) throws IOException {
    exchange.sendResponseHeaders(status, 0);
    exchange.getResponseBody().write(body.getBytes(UTF_8));
    exchange.close();
  }

  /** A value that is replaced gets double quotes. */
  private String kubeconfigWithNewIdToken() {
    return kubeconfig(VALID).replace('\'', '"');
  }

  private String kubeconfig(String idToken) {
    return YAML.replace("URL", url).replace("ID", idToken);
  }

  private String authorizationSentFor(Path file) throws Exception {
    try (var connection = ApiConnection.open(file, new ConnectionFlags())) {
      return connection.api().send("GET", "/api", "", "").body();
    }
  }

  @Test
  void newTokensAreStoredAndNothingElseChanges() throws Exception {
    Path file = Files.writeString(folder.resolve("config"), kubeconfig(EXPIRED));
    Path link = Files.createSymbolicLink(folder.resolve("link"), file);
    assertThat(authorizationSentFor(link)).isEqualTo("Bearer " + VALID);
    assertThat(authorizationSentFor(link)).isEqualTo("Bearer " + VALID);
    assertThat(refreshes).hasValue(1);
    assertThat(file).hasContent(kubeconfigWithNewIdToken().replace("refresh-0 ", "\"refresh-1\" "));
  }

  /** This runs the whole command, so that it also covers the native binary. */
  @Test
  void statusRefreshesAnExpiredToken() throws Exception {
    try (var api = InMemoryApiServer.start()) {
      String text = kubeconfig(EXPIRED).replace('"' + url + '"', '"' + api.url() + '"');
      Path file = Files.writeString(folder.resolve("config"), text);

      Program status = Program.run("status", "--kubeconfig=" + file);

      assertThat(status.code()).as(status.err()).isZero();
      assertThat(file).content().contains(VALID, "refresh-1");
    }
  }

  @Test
  void aKubeconfigMayBeJsonAndLackAnIdToken() throws Exception {
    String json = Yaml.parse(kubeconfig("").replace("id-token: ''", "")).toString();
    Path file = Files.writeString(folder.resolve("config"), json);
    assertThat(authorizationSentFor(file)).isEqualTo("Bearer " + VALID);
    assertThat(file).hasContent(json.replace("\"refresh-0\"", "\"refresh-1\""));
  }

  @ParameterizedTest
  @CsvSource({"UTF-8, ''", "UTF-16LE, \uFEFF"})
  void aRefreshOfOnlyTheIdTokenKeepsTheEncoding(Charset charset, String byteOrderMark)
      throws Exception {
    rotatesRefreshToken = false;
    Path file =
        Files.writeString(folder.resolve("config"), byteOrderMark + kubeconfig(EXPIRED), charset);
    assertThat(authorizationSentFor(file)).isEqualTo("Bearer " + VALID);
    assertThat(Files.readString(file, charset))
        .isEqualTo(byteOrderMark + kubeconfigWithNewIdToken());
  }

  @Test
  void aTokenThatCannotBeReplacedIsNotSpent() throws Exception {
    String folded =
        kubeconfig(EXPIRED).replace("refresh-0 # Keep this secret.", ">-\n            refresh-0");
    Path file = Files.writeString(folder.resolve("config"), folded);
    assertThatThrownBy(() -> authorizationSentFor(file))
        .hasMessageContainingAll("user 'me'", "run any kubectl command")
        .hasMessageNotContaining("refresh-0");
    assertThat(refreshes).hasValue(0);
  }

  @Test
  void aRejectedRefreshChangesNothing() throws Exception {
    refreshes.set(1); // The refresh token in the file has been spent.

    Path file = Files.writeString(folder.resolve("config"), kubeconfig(EXPIRED));
    assertThatThrownBy(() -> authorizationSentFor(file))
        .isInstanceOfSatisfying(
            ExitException.class,
            e -> assertThat(e.code).isEqualTo(ExitException.Code.NO_PERMISSION));
    assertThat(file).hasContent(kubeconfig(EXPIRED));
  }

  @Test
  void theCaFileIsNeededOnlyWithoutCaData() throws Exception {
    String indent = "\n          ";
    String withFile =
        kubeconfig(EXPIRED)
            .replace("client-id:", "idp-certificate-authority: absent.pem" + indent + "client-id:");
    Path file = Files.writeString(folder.resolve("config"), withFile);
    assertThatThrownBy(() -> authorizationSentFor(file))
        .hasMessageContaining("NoSuchFileException");

    String data = "idp-certificate-authority-data: " + anyCertificate();
    Files.writeString(file, withFile.replace("client-id:", data + indent + "client-id:"));
    assertThat(authorizationSentFor(file)).isEqualTo("Bearer " + VALID);
  }

  /** Returns one of the JDK's CA certificates as a PEM file in Base64. */
  private static String anyCertificate() throws GeneralSecurityException {
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init((KeyStore) null);
    var trust = (X509TrustManager) factory.getTrustManagers()[0];
    String pem = TestKeys.pem("CERTIFICATE", trust.getAcceptedIssuers()[0].getEncoded());
    return Base64.getEncoder().encodeToString(pem.getBytes(UTF_8));
  }
}

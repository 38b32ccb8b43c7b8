package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_16LE;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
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

/** An issuer that accepts each refresh token once. */
@Timeout(600)
class OidcLoginTest {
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
  private volatile boolean rotates = true;

  OidcLoginTest() throws IOException {
    server.createContext("/", this::respond);
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  private static String idToken(Instant expiry) {
    byte[] claims = ("{\"exp\": " + expiry.getEpochSecond() + "}").getBytes(UTF_8);
    return "e30." + Base64.getUrlEncoder().withoutPadding().encodeToString(claims) + ".x";
  }

  private static final String EXPIRED = idToken(Instant.now().minusSeconds(100));
  private static final String VALID = idToken(Instant.now().plusSeconds(3600));

  private void respond(HttpExchange exchange) throws IOException {
    String form = new String(exchange.getRequestBody().readAllBytes(), UTF_8) + "&";
    String path = exchange.getRequestURI().getPath();
    int status = 200;
    String body = String.valueOf(exchange.getRequestHeaders().getFirst("Authorization"));
    if (path.endsWith("openid-configuration")) {
      body = "{\"token_endpoint\": \"" + url + "/token\"}";
    } else if (path.equals("/token") && form.contains("=refresh-" + refreshes.get() + "&")) {
      String next =
          rotates ? ", \"refresh_token\": \"refresh-" + refreshes.incrementAndGet() + '"' : "";
      body = "{\"id_token\": \"" + VALID + '"' + next + "}";
    } else if (path.equals("/token")) {
      status = 400;
      body = "{\"error\": \"invalid_grant\"}";
    }
    exchange.sendResponseHeaders(status, 0);
    exchange.getResponseBody().write(body.getBytes(UTF_8));
    exchange.close();
  }

  private String kubeconfig(String idToken) {
    return YAML.replace("URL", url).replace("ID", idToken);
  }

  private String authorization(Path file) throws Exception {
    try (var connection = ApiConnection.open(file, new ConnectionFlags())) {
      return connection.api().send("GET", "/api", "", "").body();
    }
  }

  @Test
  void newTokensAreStoredAndNothingElseChanges() throws Exception {
    Path file = Files.writeString(folder.resolve("config"), kubeconfig(EXPIRED));
    Path link = Files.createSymbolicLink(folder.resolve("link"), file);
    assertThat(authorization(link)).isEqualTo("Bearer " + VALID);
    assertThat(authorization(link)).isEqualTo("Bearer " + VALID);
    assertThat(refreshes).hasValue(1);
    assertThat(file)
        .hasContent(kubeconfig(VALID).replace('\'', '"').replace("refresh-0 ", "\"refresh-1\" "));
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
    String json = KubeconfigTextTest.parse(kubeconfig("").replace("id-token: ''", "")).toString();
    Path file = Files.writeString(folder.resolve("config"), json);
    assertThat(authorization(file)).isEqualTo("Bearer " + VALID);
    assertThat(file).hasContent(json.replace("\"refresh-0\"", "\"refresh-1\""));
  }

  @Test
  void aRefreshKeepsTheEncoding() throws Exception {
    rotates = false;
    Path file =
        Files.writeString(folder.resolve("config"), "\uFEFF" + kubeconfig(EXPIRED), UTF_16LE);
    assertThat(authorization(file)).isEqualTo("Bearer " + VALID);
    assertThat(Files.readString(file, UTF_16LE))
        .isEqualTo("\uFEFF" + kubeconfig(VALID).replace('\'', '"'));
  }

  @Test
  void anIssuerMayKeepTheRefreshToken() throws Exception {
    rotates = false;
    Path file = Files.writeString(folder.resolve("config"), kubeconfig(EXPIRED));
    assertThat(authorization(file)).isEqualTo("Bearer " + VALID);
    assertThat(file).hasContent(kubeconfig(VALID).replace('\'', '"'));
  }

  @Test
  void aTokenThatCannotBeReplacedIsNotSpent() throws Exception {
    String folded =
        kubeconfig(EXPIRED).replace("refresh-0 # Keep this secret.", ">-\n            refresh-0");
    Path file = Files.writeString(folder.resolve("config"), folded);
    assertThatThrownBy(() -> authorization(file))
        .hasMessageContainingAll("user 'me'", "run any kubectl command")
        .hasMessageNotContaining("refresh-0");
    assertThat(refreshes).hasValue(0);
  }

  @Test
  void aRejectedRefreshChangesNothing() throws Exception {
    refreshes.set(5);
    Path file = Files.writeString(folder.resolve("config"), kubeconfig(EXPIRED));
    assertThatThrownBy(() -> authorization(file))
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
    assertThatThrownBy(() -> authorization(file)).hasMessageContaining("NoSuchFileException");

    String data = "idp-certificate-authority-data: " + anyCertificate();
    Files.writeString(file, withFile.replace("client-id:", data + indent + "client-id:"));
    assertThat(authorization(file)).isEqualTo("Bearer " + VALID);
  }

  /** Returns one of the JDK's CA certificates as a PEM file in Base64. */
  private static String anyCertificate() throws GeneralSecurityException {
    var factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    factory.init((KeyStore) null);
    var trust = (X509TrustManager) factory.getTrustManagers()[0];
    String pem =
        "-----BEGIN CERTIFICATE-----\n"
            + Base64.getMimeEncoder().encodeToString(trust.getAcceptedIssuers()[0].getEncoded())
            + "\n-----END CERTIFICATE-----\n";
    return Base64.getEncoder().encodeToString(pem.getBytes(UTF_8));
  }
}

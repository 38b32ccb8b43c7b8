package io.github.csihealth.examples.monitor.kubernetes;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsServer;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A request, and thus its token, goes only to a server that the kubeconfig's CA has certified. */
class ServerCertificateTest {

  @TempDir private static Path folder;
  private static KeyStore serverKey;
  private static KeyStore otherKey;

  private final AtomicInteger requests = new AtomicInteger();
  private HttpsServer server;

  @BeforeAll
  static void createKeys() throws Exception {
    serverKey = TestKeys.selfSigned("EC", folder.resolve("server.p12"));
    otherKey = TestKeys.selfSigned("EC", folder.resolve("other.p12"));
  }

  @BeforeEach
  void start() throws Exception {
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(serverKey, TestKeys.PASSWORD.toCharArray());
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), null, null);
    server = HttpsServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
    server.setHttpsConfigurator(new HttpsConfigurator(context));
    server.createContext(
        "/",
        exchange -> {
          requests.incrementAndGet();
          exchange.sendResponseHeaders(200, -1);
          exchange.close();
        });
    server.start();
  }

  @AfterEach
  void stop() {
    server.stop(0);
  }

  @Test
  void aServerIsRejectedUntilItsCaIsInTheKubeconfig() throws Exception {
    try (var connection = open(writeKubeconfig("127.0.0.1", otherKey))) {
      assertRejected(connection, "SSLHandshakeException");
      writeKubeconfig("127.0.0.1", serverKey);
      assertThat(connection.api().send("GET", "/", "", "").status()).isEqualTo(200);
    }
  }

  @Test
  void theCaOfAnotherServerIsNotAdopted() throws Exception {
    try (var connection = open(writeKubeconfig("127.0.0.1", otherKey))) {
      writeKubeconfig("localhost", serverKey);
      assertRejected(connection, "SSLHandshakeException");
    }
  }

  @Test
  void aCertificateForAnotherHostIsRejected() throws Exception {
    try (var connection = open(writeKubeconfig("localhost", serverKey))) {
      assertRejected(connection, "localhost not verified");
    }
  }

  private void assertRejected(ApiConnection connection, String cause) {
    assertThatThrownBy(() -> connection.api().send("GET", "/", "", ""))
        .hasStackTraceContaining(cause);
    assertThat(requests).hasValue(0);
  }

  private static ApiConnection open(Path kubeconfig) throws Exception {
    var flags = new ConnectionFlags();
    flags.requestTimeout = new ConnectionFlags.RequestTimeout(NEVER);
    return ApiConnection.open(kubeconfig, flags);
  }

  private Path writeKubeconfig(String host, KeyStore ca) throws Exception {
    String pem = TestKeys.certificatePem(ca);
    String cluster =
        "{server: 'https://%s:%s', certificate-authority-data: %s}"
            .formatted(
                host,
                server.getAddress().getPort(),
                Base64.getEncoder().encodeToString(pem.getBytes(UTF_8)));
    return Files.writeString(
        folder.resolve("config"), KubeconfigFixture.text(cluster, "{token: secret}"));
  }
}

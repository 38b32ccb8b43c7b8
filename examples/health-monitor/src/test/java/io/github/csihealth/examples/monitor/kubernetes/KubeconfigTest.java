package io.github.csihealth.examples.monitor.kubernetes;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.github.csihealth.examples.monitor.telemetry.ExitException;
import io.github.csihealth.examples.monitor.telemetry.ExitException.Code;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Instant;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What kubectl takes from kubeconfigs, by what a server sees of it. */
@Timeout(120)
class KubeconfigTest {

  private static final char[] PASSWORD = "changeit".toCharArray();

  @TempDir private Path folder;
  private HttpServer server;

  /** The headers of the last request. */
  private final AtomicReference<Headers> seen = new AtomicReference<>();

  @AfterEach
  void stop() {
    if (server != null) {
      server.stop(0);
    }
  }

  private String serve(HttpServer created) {
    server = created;
    server.createContext(
        "/",
        exchange -> {
          seen.set(exchange.getRequestHeaders());
          byte[] answer = "{\"major\": \"1\", \"minor\": \"37\"}".getBytes(UTF_8);
          exchange.getResponseHeaders().set("Content-Type", "application/json");
          exchange.sendResponseHeaders(200, answer.length);
          exchange.getResponseBody().write(answer);
          exchange.close();
        });
    server.start();
    return "127.0.0.1:" + server.getAddress().getPort();
  }

  private static InetSocketAddress free() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  }

  /** Of one server and one user, whose fields are YAML in one line. */
  private Path kubeconfig(String cluster, String user) throws IOException {
    return Files.writeString(
        folder.resolve("config"),
        """
        apiVersion: v1
        kind: Config
        clusters: [{name: c, cluster: %s}]
        contexts: [{name: x, context: {cluster: c, user: u}}]
        users: [{name: u, user: %s}]
        current-context: x
        """
            .formatted(cluster, user));
  }

  private static void call(Path kubeconfig) throws ExitException {
    try (var client = Cluster.client(kubeconfig)) {
      assertThat(client.getKubernetesVersion().getMinor()).isEqualTo("37");
    }
  }

  private String authorization(String user) throws Exception {
    String address = server == null ? serve(HttpServer.create(free(), 0)) : "";
    call(kubeconfig("{server: 'http://" + address + "'}", user));
    return seen.get().getFirst("Authorization");
  }

  @Test
  void aTokenMayBeInAFileBesideTheKubeconfig() throws Exception {
    Files.writeString(folder.resolve("token"), "from-file\n");
    assertThat(authorization("{tokenFile: token, token: inline}")).isEqualTo("Bearer from-file");
  }

  @Test
  void aTokenThatWasReplacedCountsAfterAMinute() throws Exception {
    Path file = Files.writeString(folder.resolve("token"), "one");
    var kubeconfig = new Kubeconfig(List.of(kubeconfig("{}", "{tokenFile: token}")));
    var now = new AtomicReference<>(Instant.EPOCH);
    var credentials = new Credentials(kubeconfig::user, now::get);
    Files.writeString(file, "two");
    assertThat(credentials.getToken()).isEqualTo("one");
    now.set(Instant.EPOCH.plusSeconds(61));
    assertThat(credentials.getToken()).isEqualTo("two");
    Files.delete(file);
    now.set(Instant.EPOCH.plusSeconds(122));
    assertThat(credentials.getToken()).as("the last one that there was").isEqualTo("two");
    kubeconfig("{}", "{token: three}");
    now.set(Instant.EPOCH.plusSeconds(183));
    assertThat(credentials.getToken()).isEqualTo("three");
  }

  /** It may talk on standard error, as many do, and needs no shell that changes its arguments. */
  @Test
  void aProgramMayGiveTheToken() throws Exception {
    Path program =
        Files.writeString(
            folder.resolve("login"),
            """
            #!/bin/sh
            echo "a warning: {" >&2
            echo "{\\"kind\\": \\"ExecCredential\\", \\"status\\": {\\"token\\": \\"$1-$NAME\\"}}"
            """);
    assertThat(program.toFile().setExecutable(true)).isTrue();
    assertThat(
            authorization(
                "{exec: {apiVersion: client.authentication.k8s.io/v1, command: ./login,"
                    + " args: ['a $HOME'], env: [{name: NAME, value: b}]}}"))
        .isEqualTo("Bearer a $HOME-b");
  }

  @Test
  void theTokenOfAProgramIsUsedUntilItExpires() throws Exception {
    Path program = folder.resolve("login");
    Files.writeString(program, "#!/bin/sh\ncat " + folder.resolve("answer"));
    assertThat(program.toFile().setExecutable(true)).isTrue();
    Path answer = folder.resolve("answer");
    String text =
        "{\"status\": {\"token\": \"%s\", \"expirationTimestamp\": \"1970-01-01T01:00:00Z\"}}";
    Files.writeString(answer, text.formatted("one"));
    var kubeconfig = new Kubeconfig(List.of(kubeconfig("{}", "{exec: {command: ./login}}")));
    var now = new AtomicReference<>(Instant.EPOCH);
    var credentials = new Credentials(kubeconfig::user, now::get);
    Files.writeString(answer, text.formatted("two"));
    now.set(Instant.EPOCH.plusSeconds(3500));
    assertThat(credentials.getToken()).isEqualTo("one");
    now.set(Instant.EPOCH.plusSeconds(3601));
    assertThat(credentials.getToken()).isEqualTo("two");
  }

  @Test
  void aUserMayActAsAnotherOne() throws Exception {
    assertThat(authorization("{username: u, password: p, as: other, as-groups: [a, b]}"))
        .startsWith("Basic ");
    assertThat(seen.get().getFirst("Impersonate-User")).isEqualTo("other");
    assertThat(seen.get().get("Impersonate-Group")).containsExactly("a", "b");
  }

  /** The keys of cert-manager and openssl are of PKCS #8, which does not say what they are for. */
  @ParameterizedTest
  @CsvSource({"EC, false", "RSA, true"})
  void aCertificateMayProveTheUser(String algorithm, boolean isData) throws Exception {
    KeyStore store = newKey(algorithm);
    String certificate = pem("CERTIFICATE", store.getCertificate("key").getEncoded());
    String key = pem("PRIVATE KEY", store.getKey("key", PASSWORD).getEncoded());
    Files.writeString(folder.resolve("crt"), certificate);
    Files.writeString(folder.resolve("key"), key);
    String url = "https://" + serve(tlsServer(store));
    String user =
        isData
            ? "{client-certificate-data: %s, client-key-data: %s}"
                .formatted(base64(certificate), base64(key))
            : "{client-certificate: crt, client-key: key}";
    call(kubeconfig("{server: '%s', certificate-authority: crt}".formatted(url), user));
    call(kubeconfig("{server: '%s', insecure-skip-tls-verify: true}".formatted(url), user));
    Path untrusted = kubeconfig("{server: '%s'}".formatted(url), user);
    assertThatThrownBy(() -> call(untrusted)).hasStackTraceContaining("certification path");
  }

  private KeyStore newKey(String algorithm) throws Exception {
    Path file = folder.resolve("store");
    var keytool =
        new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
            "-genkeypair",
            "-alias",
            "key",
            "-keyalg",
            algorithm,
            "-dname",
            "CN=test",
            "-ext",
            "san=ip:127.0.0.1",
            "-storepass",
            new String(PASSWORD),
            "-keystore",
            file.toString());
    assertThat(keytool.start().waitFor()).isZero();
    return KeyStore.getInstance(file.toFile(), PASSWORD);
  }

  private static String pem(String type, byte[] content) {
    return "-----BEGIN %1$s-----\n%2$s\n-----END %1$s-----\n"
        .formatted(type, Base64.getMimeEncoder().encodeToString(content));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /** It has the key, too, and lets only in who has it. */
  private static HttpsServer tlsServer(KeyStore store) throws Exception {
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, PASSWORD);
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    trusted.setCertificateEntry("key", store.getCertificate("key"));
    var trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
    trust.init(trusted);
    SSLContext context = SSLContext.getInstance("TLS");
    context.init(keys.getKeyManagers(), trust.getTrustManagers(), null);
    HttpsServer server = HttpsServer.create(free(), 0);
    server.setHttpsConfigurator(
        new HttpsConfigurator(context) {
          @Override
          public void configure(HttpsParameters parameters) {
            SSLParameters needed = context.getDefaultSSLParameters();
            needed.setNeedClientAuth(true);
            parameters.setSSLParameters(needed);
          }
        });
    return server;
  }

  @Test
  void aProxyIsUsedForHttpsToo() throws Exception {
    try (var proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var firstLine =
          CompletableFuture.supplyAsync(
              () -> {
                try (var connection = proxy.accept()) {
                  return new String(connection.getInputStream().readNBytes(20), UTF_8);
                } catch (IOException e) {
                  throw new AssertionError(e);
                }
              });
      String cluster =
          "{server: 'https://127.0.0.9:6443', proxy-url: 'http://127.0.0.1:%d'}"
              .formatted(proxy.getLocalPort());
      Path kubeconfig = kubeconfig(cluster, "{}");
      assertThatThrownBy(() -> call(kubeconfig)).isInstanceOf(RuntimeException.class);
      assertThat(firstLine.join()).startsWith("CONNECT 127.0.0.9:64");
    }
  }

  @Test
  void ofSeveralFilesTheFirstDecides() throws Exception {
    Path first = folder.resolve("first");
    Files.writeString(first, "users: [{name: u, user: {token: first}}]\ncurrent-context: ''");
    Path second = kubeconfig("{server: 'http://127.0.0.1:1'}", "{token: second}");
    var config = new Kubeconfig(List.of(first, second)).connection();
    assertThat(config.getMasterUrl()).isEqualTo("http://127.0.0.1:1/");
    assertThat(config.getOauthTokenProvider().getToken()).isEqualTo("first");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "USAGE | current-context: x | current-context: '' | has no current-context",
        "USAGE | current-context: x | current-context: y | has no context 'y'",
        "USAGE | name: c | name: d | has no cluster 'c'",
        "USAGE | name: u | name: v | has no user 'u'",
        "USAGE | user: {} | user: {tokenFile: none} | none of the kubeconfig has no token",
        "USAGE | cluster: {} | cluster: {server: 'http://127.0.0.1:1', proxy-url:"
            + " 'socks5://127.0.0.1:1'} | only http://",
        "NO_PERMISSION | user: {} | user: {exec: {command: ./none, installHint: get it}} | get it",
        "NO_PERMISSION | user: {} | user: {exec: {command: 'false'}} | 'false'"
      })
  void whatIsMissingIsNamed(Code code, String part, String replacement, String problem)
      throws IOException {
    Path file = kubeconfig("{}", "{}");
    Files.writeString(file, Files.readString(file).replace(part, replacement));
    assertThatThrownBy(() -> Cluster.client(file))
        .isInstanceOfSatisfying(ExitException.class, exit -> assertThat(exit.code).isEqualTo(code))
        .hasMessageContaining(problem);
  }
}

package io.github.csihealth.examples.monitor.kubernetes;

import static io.github.csihealth.examples.monitor.kubernetes.TestKeys.pem;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import com.sun.net.httpserver.HttpsConfigurator;
import com.sun.net.httpserver.HttpsExchange;
import com.sun.net.httpserver.HttpsParameters;
import com.sun.net.httpserver.HttpsServer;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.ApiException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Base64;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import javax.net.ssl.KeyManagerFactory;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/**
 * Checks that kubeconfigs work as in kubectl, by inspecting the requests that a server receives.
 */
@Timeout(600)
class KubeconfigTest {

  private static final char[] PASSWORD = TestKeys.PASSWORD.toCharArray();

  @TempDir private Path folder;
  private HttpServer server;

  /** The headers of the last request. */
  private final AtomicReference<Headers> seen = new AtomicReference<>();

  private volatile Predicate<HttpExchange> isRejected = exchange -> false;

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
          exchange.sendResponseHeaders(isRejected.test(exchange) ? 401 : 200, answer.length);
          exchange.getResponseBody().write(answer);
          exchange.close();
        });
    server.start();
    return "127.0.0.1:" + server.getAddress().getPort();
  }

  private static InetSocketAddress free() {
    return new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
  }

  /** Writes a kubeconfig with one cluster and one user, each given as a line of YAML. */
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

  private static String minorVersion(ApiConnection connection) throws Exception {
    ApiAnswer response = connection.api().send("GET", "/version", "", "");
    assertThat(response.status()).isEqualTo(200);
    return KubeconfigTextTest.parse(response.body()).path("minor").asText();
  }

  private static void call(Path kubeconfig) throws Exception {
    try (var connection = ApiConnection.open(kubeconfig)) {
      assertThat(minorVersion(connection)).isEqualTo("37");
    }
  }

  private static Credentials credentials(Path file, InstantSource clock) throws ExitException {
    var kubeconfig = new Kubeconfig(List.of(file), new ConnectionFlags());
    return new Credentials(
        () -> kubeconfig.readCredentials("u", JsonNodeFactory.instance.objectNode()), clock);
  }

  private String authorization(String user) throws Exception {
    String address = serve(HttpServer.create(free(), 0));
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
    var kubeconfig = kubeconfig("{}", "{tokenFile: token}");
    var now = new AtomicReference<>(Instant.EPOCH);
    var credentials = credentials(kubeconfig, now::get);
    Files.writeString(file, "two");
    now.set(Instant.EPOCH.plusSeconds(59));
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
  @Tag("slow")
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
  @Tag("slow")
  void theTokenOfAProgramIsUsedUntilItExpires() throws Exception {
    Path program = folder.resolve("login");
    Files.writeString(program, "#!/bin/sh\ncat " + folder.resolve("answer"));
    assertThat(program.toFile().setExecutable(true)).isTrue();
    Path answer = folder.resolve("answer");
    String text =
        "{\"status\": {\"token\": \"%s\", \"expirationTimestamp\": \"1970-01-01T01:00:00Z\"}}";
    Files.writeString(answer, text.formatted("one"));
    var kubeconfig = kubeconfig("{}", "{exec: {command: ./login}}");
    var now = new AtomicReference<>(Instant.EPOCH);
    var credentials = credentials(kubeconfig, now::get);
    Files.writeString(answer, text.formatted("two"));
    now.set(Instant.EPOCH.plusSeconds(3500));
    assertThat(credentials.getToken()).isEqualTo("one");
    now.set(Instant.EPOCH.plusSeconds(3601));
    assertThat(credentials.getToken()).isEqualTo("two");
  }

  /** A user whose plugin prints the file {@code answer}, and counts its runs. */
  private String pluginUser() throws IOException {
    Path script =
        Files.writeString(folder.resolve("login"), "cd ${0%/*}; echo >> runs; cat answer");
    return "{exec: {command: sh, args: ['%s']}}".formatted(script);
  }

  private void pluginReturns(Map<String, String> status) throws IOException {
    Files.writeString(
        folder.resolve("answer"), new JsonMapper().writeValueAsString(Map.of("status", status)));
  }

  private int pluginRuns() throws IOException {
    return Files.readAllLines(folder.resolve("runs")).size();
  }

  @Test
  @Tag("slow")
  void aPluginTokenWithoutExpiryIsUsedUntilItIsRejected() throws Exception {
    pluginReturns(Map.of("token", "one"));
    var now = new AtomicReference<>(Instant.EPOCH);
    var credentials = credentials(kubeconfig("{}", pluginUser()), now::get);
    pluginReturns(Map.of("token", "two"));
    now.set(Instant.EPOCH.plusSeconds(86_400));
    assertThat(credentials.getToken()).isEqualTo("one");
    assertThat(credentials.refreshAfterRejection("one").token()).isEqualTo("two");
    pluginReturns(Map.of("token", "three"));
    assertThat(credentials.refreshAfterRejection("two").token()).as("rate limit").isEqualTo("two");
    now.set(now.get().plusSeconds(11));
    assertThat(credentials.refreshAfterRejection("one").token())
        .as("already replaced")
        .isEqualTo("two");
    assertThat(credentials.refreshAfterRejection("two").token()).isEqualTo("three");
  }

  @Test
  @Tag("slow")
  void concurrentRequestsAreRetriedWithOneNewTokenAfter401() throws Exception {
    String url = "http://" + serve(HttpServer.create(free(), 0));
    isRejected = each -> !"Bearer two".equals(each.getRequestHeaders().getFirst("Authorization"));
    pluginReturns(Map.of("token", "one", "expirationTimestamp", "2999-01-01T00:00:00+01:00"));
    try (var connection = ApiConnection.open(kubeconfig("{server: '" + url + "'}", pluginUser()))) {
      pluginReturns(Map.of("token", "two"));
      var api = connection.api();
      var threads = Executors.newCachedThreadPool();
      Callable<Integer> put = () -> api.send("PUT", "/x", "a/b", "{}").status();
      var statuses = threads.invokeAll(Collections.nCopies(5, put));
      threads.shutdown();
      assertThat(statuses).map(Future::get).containsOnly(200);
      assertThat(pluginRuns()).isEqualTo(2);

      isRejected = exchange -> true;
      assertThat(api.send("GET", "/x", "", "").status()).isEqualTo(401);
    }
  }

  @Test
  void aTokenFileIsRereadAfter401() throws Exception {
    String url = "http://" + serve(HttpServer.create(free(), 0));
    isRejected = each -> !"Bearer two".equals(each.getRequestHeaders().getFirst("Authorization"));
    Path file = Files.writeString(folder.resolve("token"), "one");
    try (var connection =
        ApiConnection.open(kubeconfig("{server: '" + url + "'}", "{tokenFile: token}"))) {
      Files.writeString(file, "two");
      assertThat(minorVersion(connection)).isEqualTo("37");
    }
  }

  @Test
  @Tag("slow")
  void aPluginCertificateIsReplacedAfter401() throws Exception {
    KeyStore first = newKey("RSA");
    KeyStore second = newKey("EC");
    String url = "https://" + serve(tlsServer(first, second));
    pluginReturns(certificateStatus(first));
    String cluster = "{server: '%s', insecure-skip-tls-verify: true}".formatted(url);
    try (var connection = ApiConnection.open(kubeconfig(cluster, pluginUser()))) {
      assertThat(minorVersion(connection)).isEqualTo("37");
      pluginReturns(certificateStatus(second));
      isRejected = exchange -> !clientKeyAlgorithm(exchange).equals("EC");
      assertThat(minorVersion(connection)).isEqualTo("37");
      assertThat(seen.get().containsKey("Authorization")).isFalse();
    }
  }

  private static Map<String, String> certificateStatus(KeyStore store) throws Exception {
    return Map.of(
        "clientCertificateData",
        pem("CERTIFICATE", store.getCertificate("key").getEncoded()),
        "clientKeyData",
        pem("PRIVATE KEY", store.getKey("key", PASSWORD).getEncoded()));
  }

  private static String clientKeyAlgorithm(HttpExchange exchange) {
    try {
      var session = ((HttpsExchange) exchange).getSSLSession();
      return session.getPeerCertificates()[0].getPublicKey().getAlgorithm();
    } catch (IOException e) {
      throw new AssertionError(e);
    }
  }

  @Test
  void otherCredentialsTakePrecedenceOverAPlugin() throws Exception {
    assertThat(authorization("{username: u, password: p, exec: {command: ./none}}"))
        .startsWith("Basic ");
  }

  @Test
  void nullFieldsCountAsAbsent() throws Exception {
    assertThat(authorization("{token: t, tokenFile: null, client-certificate: null, as: null}"))
        .isEqualTo("Bearer t");
  }

  private Path twoContexts(String current) throws IOException {
    String address =
        server == null
            ? serve(HttpServer.create(free(), 0))
            : "127.0.0.1:" + server.getAddress().getPort();
    return Files.writeString(
        folder.resolve("config"),
        """
        clusters:
        - {name: c, cluster: {server: 'http://%1$s/c'}}
        - {name: d, cluster: {server: 'http://%1$s/d'}}
        contexts:
        - {name: x, context: {cluster: c, user: u, namespace: one}}
        - {name: y, context: {cluster: d, user: v, namespace: two}}
        users: [{name: u, user: {token: u}}, {name: v, user: {token: v}}]
        current-context: %2$s
        """
            .formatted(address, current));
  }

  private static ConnectionFlags flags(String arguments) {
    return CommandLine.populateCommand(new ConnectionFlags(), arguments.split(" "));
  }

  @ParameterizedTest
  @CsvSource({
    "--context=y, /d/, v, two",
    "--cluster=d, /d/, u, one",
    "--user=v, /c/, v, one",
    "--context=y --user=u, /d/, u, two"
  })
  void flagsSelectFromTheKubeconfig(String arguments, String path, String token, String namespace)
      throws Exception {
    try (var connection = ApiConnection.open(twoContexts("x"), flags(arguments))) {
      minorVersion(connection);
      assertThat(URI.create(connection.server()).getPath()).isEqualTo(path);
      assertThat(connection.leaseNamespace(null)).isEqualTo(namespace);
      assertThat(seen.get().get("Authorization")).containsExactly("Bearer " + token);
    }
  }

  @Test
  void flagsImpersonate() throws Exception {
    Path file = twoContexts("x");
    try (var connection = ApiConnection.open(file, flags("--as=me --as-group=a --as-group=b"))) {
      minorVersion(connection);
    }
    assertThat(seen.get().get("Impersonate-User")).containsExactly("me");
    assertThat(seen.get().get("Impersonate-Group")).containsExactly("a", "b");
    assertThatThrownBy(() -> ApiConnection.open(file, flags("--as-group=a")))
        .hasMessage("--as-group requires --as");
  }

  @Test
  void aSwitchOfContextSendsNoOtherToken() throws Exception {
    try (var connection = ApiConnection.open(twoContexts("x"))) {
      twoContexts("y");
      isRejected = exchange -> true;
      assertThat(connection.api().send("GET", "/x", "", "").status()).isEqualTo(401);
      assertThat(seen.get().get("Authorization")).containsExactly("Bearer u");
    }
  }

  @Test
  void theRequestTimeoutAppliesToRequestsAndStreams() throws Exception {
    var flags = new ConnectionFlags();
    flags.requestTimeout = new ConnectionFlags.RequestTimeout(Duration.ofMillis(100));
    try (var silent = new ServerSocket(0, 5, InetAddress.getLoopbackAddress());
        var connection =
            ApiConnection.open(
                kubeconfig("{server: 'http://127.0.0.1:" + silent.getLocalPort() + "'}", "{}"),
                flags)) {
      assertThatThrownBy(() -> connection.api().send("GET", "/x", "", ""))
          .hasMessage("no response within 100 ms");
      assertThatThrownBy(() -> connection.api().stream("/x"))
          .isInstanceOf(SocketTimeoutException.class)
          .hasMessage("no response within 100 ms");
    }
  }

  @Test
  void theDefaultTimeoutsAreThoseOfTheHelp() throws Exception {
    assertThat(Program.run("status", "--help").out().replaceAll("\\s+", " "))
        .contains("Default: 30s for lists and watches, 1m for a plugin, otherwise 10s.");
    assertThat(ApiConnection.DEFAULT_STREAM_START_TIMEOUT).hasSeconds(30);
    assertThat(CredentialPlugin.DEFAULT_TIMEOUT).hasMinutes(1);
    Path file = kubeconfig("{server: 'http://127.0.0.1:1'}", "{}");
    assertThat(
            new Kubeconfig(List.of(file), new ConnectionFlags()).loadConfig().getRequestTimeout())
        .isEqualTo(10_000);
  }

  @Test
  @Tag("slow")
  void theRequestTimeoutLimitsAPlugin() throws Exception {
    var flags = new ConnectionFlags();
    flags.requestTimeout = new ConnectionFlags.RequestTimeout(Duration.ofMillis(100));
    Path file = kubeconfig("{}", "{exec: {command: sleep, args: ['600']}}");
    assertThatThrownBy(() -> ApiConnection.open(file, flags))
        .hasMessageContaining("credential plugin 'sleep' timed out after 100 ms");
  }

  @ParameterizedTest
  @CsvSource({"400, check --selector", "403, rbac.yaml", "500, check --kubeconfig"})
  void onlyARejectedListBlamesTheSelector(int status, String hint) throws Exception {
    try (var connection = ApiConnection.open(twoContexts("x"))) {
      var error = ApiException.of(new ApiAnswer(status, Map.of(), "{}"));
      assertThat(connection.selectorFailure(error, "--selector")).hasMessageEndingWith(hint);
      assertThat(connection.failure(error)).hasMessageNotContaining("selector");
    }
  }

  @Test
  void aUserMayActAsAnotherOne() throws Exception {
    assertThat(authorization("{username: u, password: p, as: other, as-groups: [a, b]}"))
        .startsWith("Basic ");
    assertThat(seen.get().getFirst("Impersonate-User")).isEqualTo("other");
    assertThat(seen.get().get("Impersonate-Group")).containsExactly("a", "b");
  }

  /** cert-manager and openssl write PKCS #8 keys, whose PEM header does not name the algorithm. */
  @ParameterizedTest
  @CsvSource({"EC, false", "RSA, true"})
  @Tag("slow")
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
    Path misnamed =
        kubeconfig(
            "{server: '%s', certificate-authority: crt}"
                .formatted(url.replace("127.0.0.1", "localhost")),
            user);
    assertThatThrownBy(() -> call(misnamed))
        .hasStackTraceContaining("localhost not verified")
        .matches(error -> !ApiException.of(error).isRetryable(), "is not retried");
  }

  /** This runs the whole command, so that it also covers the native binary. */
  @ParameterizedTest
  @CsvSource({
    "EC, 'token: abc', Bearer abc",
    "RSA, 'tokenFile: token', Bearer def",
    "EC, 'username: u, password: p, extensions: [{name: e, extension: {a: 1}}]', Basic dTpw"
  })
  @Tag("slow")
  void statusSendsItsCertificateAndCredentials(String algorithm, String login, String header)
      throws Exception {
    KeyStore store = newKey(algorithm);
    Files.writeString(
        folder.resolve("crt"), pem("CERTIFICATE", store.getCertificate("key").getEncoded()));
    Files.writeString(
        folder.resolve("key"), pem("PRIVATE KEY", store.getKey("key", PASSWORD).getEncoded()));
    Files.writeString(folder.resolve("token"), "def");
    Path file =
        kubeconfig(
            "{server: 'https://%s', certificate-authority: crt}".formatted(serve(tlsServer(store))),
            "{client-certificate: crt, client-key: key, %s}".formatted(login));

    assertThat(Program.run("status", "--kubeconfig=" + file).err()).contains("not a list");
    assertThat(seen.get().getFirst("Authorization")).isEqualTo(header);
  }

  private KeyStore newKey(String algorithm) throws Exception {
    return TestKeys.selfSigned(algorithm, folder.resolve(algorithm + ".p12"));
  }

  private static String base64(String text) {
    return Base64.getEncoder().encodeToString(text.getBytes(UTF_8));
  }

  /** A TLS server that uses the first key, and requires one of these client certificates. */
  private static HttpsServer tlsServer(KeyStore store, KeyStore... others) throws Exception {
    var keys = KeyManagerFactory.getInstance(KeyManagerFactory.getDefaultAlgorithm());
    keys.init(store, PASSWORD);
    KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
    trusted.load(null, null);
    trusted.setCertificateEntry("key", store.getCertificate("key"));
    for (KeyStore other : others) {
      trusted.setCertificateEntry("other" + trusted.size(), other.getCertificate("key"));
    }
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
          "{server: 'https://127.0.0.9:6443', proxy-url: 'http://127.0.0.1:%s'}"
              .formatted(proxy.getLocalPort());
      Path kubeconfig = kubeconfig(cluster, "{}");
      assertThatThrownBy(() -> call(kubeconfig)).isInstanceOf(IOException.class);
      assertThat(firstLine.join()).startsWith("CONNECT 127.0.0.9:64");
    }
  }

  @Test
  void ofSeveralFilesTheFirstDecides() throws Exception {
    Path first = folder.resolve("first");
    Files.writeString(first, "users: [{name: u, user: {token: first}}]\ncurrent-context: ''");
    Path second = kubeconfig("{server: 'http://127.0.0.1:1'}", "{token: second}");
    var config = new Kubeconfig(List.of(first, second), new ConnectionFlags()).loadConfig();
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
        "USAGE | user: {} | user: {tokenFile: none} | none is missing, unreadable or empty",
        "USAGE | cluster: {} | cluster: {server: 'http://127.0.0.1:1', proxy-url:"
            + " 'socks5://127.0.0.1:1'} | only http://",
        "NO_PERMISSION | user: {} | user: {exec: {command: ./none, installHint: get it}} | get it",
        "NO_PERMISSION | user: {} | user: {exec: {command: 'false'}} | 'false' failed with exit code 1"
      })
  @Tag("slow")
  void whatIsMissingIsNamed(Code code, String part, String replacement, String problem)
      throws IOException {
    Path file = kubeconfig("{}", "{}");
    Files.writeString(file, Files.readString(file).replace(part, replacement));
    assertThatThrownBy(() -> ApiConnection.open(file))
        .isInstanceOfSatisfying(ExitException.class, exit -> assertThat(exit.code).isEqualTo(code))
        .hasMessageContaining(problem);
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
      {tokenFile: missing, token: inline}       | Bearer inline
      {token: "", username: u, password: p}     | Basic dTpw
      {tokenFile: "", username: u, password: p} | Basic dTpw
      """)
  void unusableCredentialsYieldToOthers(String user, String header) throws Exception {
    assertThat(authorization(user)).isEqualTo(header);
  }

  @Test
  void base64MayBeWrappedOrEmpty() throws Exception {
    String cluster = "{server: 'https://127.0.0.1:1', certificate-authority-data: %s}";
    Path file = kubeconfig(cluster.formatted("\"QUJD\\r\\nREVG\\n\""), "{}");
    var kubeconfig = new Kubeconfig(List.of(file), new ConnectionFlags());
    assertThat(kubeconfig.loadConfig().getCaCertData()).isEqualTo("QUJDREVG");

    kubeconfig(cluster.formatted("'', certificate-authority: ca.pem"), "{}");
    assertThat(kubeconfig.loadConfig().getCaCertData()).isNull();
    assertThat(kubeconfig.loadConfig().getCaCertFile()).endsWith("ca.pem");
  }

  @Test
  void rawPemKeepsItsWhiteSpace() throws Exception {
    String pem = "# issuer\n-----BEGIN CERTIFICATE-----\nQUJD\n-----END CERTIFICATE-----\n";
    String cluster = "{server: 'https://127.0.0.1:1', certificate-authority-data: \"%s\"}";
    Path file = kubeconfig(cluster.formatted(pem.replace("\n", "\\n")), "{}");
    var kubeconfig = new Kubeconfig(List.of(file), new ConnectionFlags());
    assertThat(kubeconfig.loadConfig().getCaCertData()).isEqualTo(pem);
  }
}

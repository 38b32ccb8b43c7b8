package io.github.csihealth.examples.monitor.kubernetes;

import static io.github.csihealth.examples.monitor.kubernetes.KubeconfigFixture.assertRequestSucceeds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.examples.monitor.Program;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.SocketTimeoutException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import picocli.CommandLine;

/** The flags that select a context, impersonate a user, or limit a request, as in kubectl. */
@Timeout(600)
class ConnectionFlagsTest {

  @TempDir private Path folder;
  @AutoClose private KubeconfigFixture fixture;
  private String url;

  @BeforeEach
  void startServer() throws IOException {
    fixture = new KubeconfigFixture(folder);
    url = fixture.serve();
  }

  /** The current context has cluster c and user u. Context y has cluster d and user v. */
  @ParameterizedTest
  @CsvSource({
    // flags,              path of the cluster, token, namespace
    "--context=y,          /d/,                 v,     two",
    "--cluster=d,          /d/,                 u,     one",
    "--user=v,             /c/,                 v,     one",
    "--context=y --user=u, /d/,                 u,     two"
  })
  void flagsSelectFromTheKubeconfig(String arguments, String path, String token, String namespace)
      throws Exception {
    try (var connection =
        ApiConnection.open(writeTwoContexts(/* current= */ "x"), flags(arguments))) {
      assertRequestSucceeds(connection);
      assertThat(URI.create(connection.server()).getPath()).isEqualTo(path);
      assertThat(connection.leaseNamespace(/* flagValue= */ null)).isEqualTo(namespace);
      assertThat(fixture.lastHeader("Authorization")).containsExactly("Bearer " + token);
    }
  }

  @Test
  void flagsImpersonate() throws Exception {
    Path file = writeTwoContexts(/* current= */ "x");
    try (var connection = ApiConnection.open(file, flags("--as=me --as-group=a --as-group=b"))) {
      assertRequestSucceeds(connection);
    }
    assertThat(fixture.lastHeader("Impersonate-User")).containsExactly("me");
    assertThat(fixture.lastHeader("Impersonate-Group")).containsExactly("a", "b");
    assertThatThrownBy(() -> ApiConnection.open(file, flags("--as-group=a")))
        .hasMessage("--as-group requires --as");
  }

  @Test
  void aSwitchOfContextSendsNoOtherToken() throws Exception {
    try (var connection = ApiConnection.open(writeTwoContexts(/* current= */ "x"))) {
      writeTwoContexts(/* current= */ "y");
      fixture.reject(exchange -> true); // A 401 makes the client read its credentials again.
      assertThat(connection.api().send("GET", "/x", "", "").status()).isEqualTo(401);
      assertThat(fixture.lastHeader("Authorization")).containsExactly("Bearer u");
    }
  }

  @Test
  void theRequestTimeoutAppliesToRequestsAndStreams() throws Exception {
    var flags = new ConnectionFlags();
    flags.requestTimeout = new ConnectionFlags.RequestTimeout(Duration.ofMillis(100));
    try (var silent =
            new ServerSocket(/* port= */ 0, /* backlog= */ 5, InetAddress.getLoopbackAddress());
        var connection =
            ApiConnection.open(
                fixture.write(
                    "{server: 'http://127.0.0.1:" + silent.getLocalPort() + "'}", /* user= */ "{}"),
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
    Path file = fixture.write("{server: 'http://127.0.0.1:1'}", /* user= */ "{}");
    assertThat(
            new Kubeconfig(List.of(file), new ConnectionFlags()).loadConfig().getRequestTimeout())
        .isEqualTo(10_000);
  }

  @Test
  @Tag("slow")
  void theRequestTimeoutLimitsAPlugin() throws Exception {
    var flags = new ConnectionFlags();
    flags.requestTimeout = new ConnectionFlags.RequestTimeout(Duration.ofMillis(100));
    Path file = fixture.write(/* cluster= */ "{}", "{exec: {command: sleep, args: ['600']}}");
    assertThatThrownBy(() -> ApiConnection.open(file, flags))
        .hasMessageContaining("credential plugin 'sleep' timed out after 100 ms");
  }

  /** Writes the kubeconfig. Each user's token is its name, and each cluster's path is its name. */
  private Path writeTwoContexts(String current) throws IOException {
    return Files.writeString(
        folder.resolve("config"),
        """
        clusters:
        - {name: c, cluster: {server: '%1$s/c'}}
        - {name: d, cluster: {server: '%1$s/d'}}
        contexts:
        - {name: x, context: {cluster: c, user: u, namespace: one}}
        - {name: y, context: {cluster: d, user: v, namespace: two}}
        users: [{name: u, user: {token: u}}, {name: v, user: {token: v}}]
        current-context: %2$s
        """
            .formatted(url, current));
  }

  private static ConnectionFlags flags(String arguments) {
    return CommandLine.populateCommand(new ConnectionFlags(), arguments.split(" "));
  }
}

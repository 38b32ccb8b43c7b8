package io.github.csihealth.examples.monitor.kubernetes;

import static io.github.csihealth.examples.monitor.kubernetes.KubeconfigFixture.assertRequestSucceeds;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Iterables;
import io.github.csihealth.examples.monitor.base.ExitException;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The fields of a kubeconfig mean what they mean to kubectl. */
@Timeout(600)
class KubeconfigTest {

  @TempDir private Path folder;
  @AutoClose private KubeconfigFixture fixture;

  @BeforeEach
  void createFixture() {
    fixture = new KubeconfigFixture(folder);
  }

  @Test
  void aTokenMayBeInAFileBesideTheKubeconfig() throws Exception {
    Files.writeString(folder.resolve("token"), "from-file\n");
    assertThat(authorizationSentFor("{tokenFile: token, token: inline}"))
        .isEqualTo("Bearer from-file");
  }

  /** A plugin may write to standard error, and no shell expands its arguments. */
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
            authorizationSentFor(
                "{exec: {apiVersion: client.authentication.k8s.io/v1, command: ./login,"
                    + " args: ['a $HOME'], env: [{name: NAME, value: b}]}}"))
        .isEqualTo("Bearer a $HOME-b");
  }

  @Test
  void otherCredentialsTakePrecedenceOverAPlugin() throws Exception {
    assertThat(authorizationSentFor("{username: u, password: p, exec: {command: ./none}}"))
        .startsWith("Basic ");
  }

  @Test
  void nullFieldsCountAsAbsent() throws Exception {
    assertThat(
            authorizationSentFor("{token: t, tokenFile: null, client-certificate: null, as: null}"))
        .isEqualTo("Bearer t");
  }

  @Test
  void aUserMayActAsAnotherOne() throws Exception {
    assertThat(authorizationSentFor("{username: u, password: p, as: other, as-groups: [a, b]}"))
        .startsWith("Basic ");
    assertThat(fixture.lastHeader("Impersonate-User")).containsExactly("other");
    assertThat(fixture.lastHeader("Impersonate-Group")).containsExactly("a", "b");
  }

  @Test
  void aProxyIsUsedForHttpsToo() throws Exception {
    try (var proxy = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
      var firstLine =
          CompletableFuture.supplyAsync(() -> {
            try (var connection = proxy.accept()) {
              return new String(
                  connection.getInputStream().readNBytes("CONNECT 127.0.0.9:6443".length()), UTF_8);
            } catch (IOException e) {
              throw new AssertionError(e);
            }
          });
      String cluster =
          "{server: 'https://127.0.0.9:6443', proxy-url: 'http://127.0.0.1:%s'}"
              .formatted(proxy.getLocalPort());
      Path kubeconfig = fixture.write(cluster, "{}");
      assertThatThrownBy(() -> assertRequestSucceeds(kubeconfig)).isInstanceOf(IOException.class);
      assertThat(firstLine.join()).isEqualTo("CONNECT 127.0.0.9:6443");
    }
  }

  @Test
  void ofSeveralFilesTheFirstDecides() throws Exception {
    Path first = folder.resolve("first");
    Files.writeString(first, "users: [{name: u, user: {token: first}}]\ncurrent-context: ''");
    Path second = fixture.write("{server: 'http://127.0.0.1:1'}", "{token: second}");
    var config = new Kubeconfig(List.of(first, second), new ConnectionFlags()).loadConfig();
    assertThat(config.getMasterUrl()).isEqualTo("http://127.0.0.1:1/");
    assertThat(config.getOauthTokenProvider().getToken()).isEqualTo("first");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      useHeadersInDisplayName = true,
      textBlock =
          """
          exit code     | part of the kubeconfig | replaced with                                                              | error
          USAGE         | current-context: x     | current-context: ''                                                        | has no current-context
          USAGE         | current-context: x     | current-context: y                                                         | has no context 'y'
          USAGE         | name: c                | name: d                                                                    | has no cluster 'c'
          USAGE         | name: u                | name: v                                                                    | has no user 'u'
          USAGE         | user: {}               | user: {tokenFile: none}                                                    | none is missing, unreadable or empty
          USAGE         | cluster: {}            | cluster: {server: 'http://127.0.0.1:1', proxy-url: 'socks5://127.0.0.1:1'} | only http://
          NO_PERMISSION | user: {}               | user: {exec: {command: ./none, installHint: get it}}                       | get it
          NO_PERMISSION | user: {}               | user: {exec: {command: 'false'}}                                           | 'false' failed with exit code 1
          """)
  @Tag("slow")
  void whatIsMissingIsNamed(Code code, String part, String replacement, String problem)
      throws IOException {
    Path file = fixture.write("{}", "{}");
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
    assertThat(authorizationSentFor(user)).isEqualTo(header);
  }

  @Test
  void base64MayBeWrappedOrEmpty() throws Exception {
    String cluster = "{server: 'https://127.0.0.1:1', certificate-authority-data: %s}";
    Path file = fixture.write(cluster.formatted("\"QUJD\\r\\nREVG\\n\""), "{}");
    var kubeconfig = new Kubeconfig(List.of(file), new ConnectionFlags());
    assertThat(kubeconfig.loadConfig().getCaCertData()).isEqualTo("QUJDREVG");

    fixture.write(cluster.formatted("'', certificate-authority: ca.pem"), "{}");
    assertThat(kubeconfig.loadConfig().getCaCertData()).isNull();
    assertThat(kubeconfig.loadConfig().getCaCertFile()).endsWith("ca.pem");
  }

  @Test
  void rawPemKeepsItsWhiteSpace() throws Exception {
    String pem = "# issuer\n-----BEGIN CERTIFICATE-----\nQUJD\n-----END CERTIFICATE-----\n";
    String cluster = "{server: 'https://127.0.0.1:1', certificate-authority-data: \"%s\"}";
    Path file = fixture.write(cluster.formatted(pem.replace("\n", "\\n")), "{}");
    var kubeconfig = new Kubeconfig(List.of(file), new ConnectionFlags());
    assertThat(kubeconfig.loadConfig().getCaCertData()).isEqualTo(pem);
  }

  private String authorizationSentFor(String user) throws Exception {
    assertRequestSucceeds(fixture.serveAndWrite(user));
    return Iterables.getOnlyElement(fixture.lastHeader("Authorization"));
  }
}

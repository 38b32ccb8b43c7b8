package io.github.csihealth.examples.monitor.kubernetes;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.examples.monitor.base.ExitException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Plugins without a terminal. {@code ConnectionIT} has those with one. */
@Timeout(600)
class CredentialPluginTest {

  private static final String TOKEN = "echo '{\"status\": {\"token\": \"t\"}}'";

  @TempDir private Path folder;

  private CredentialPlugin plugin(String script, String fields, String cluster) {
    var exec = (ObjectNode) KubeconfigTextTest.parse("{command: sh, " + fields + "}");
    exec.putArray("args").add("-c").add("cd \"$0\"; " + script).add(folder.toString());
    return new CredentialPlugin(exec, KubeconfigTextTest.parse(cluster));
  }

  private JsonNode run(String script, String fields) throws ExitException {
    return plugin(script, fields, "{}").run(CredentialPlugin.DEFAULT_TIMEOUT);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "{\n\t\"status\": {\n\t\t\"token\": \"t\"\n\t}\n}",
        "{\"status\": {\"token\": \"t\", \"expirationTimestamp\": null, \"clientKeyData\": null}}",
        "status:\n  token: t"
      })
  void anyOutputThatKubectlAcceptsIsRead(String output) throws Exception {
    Files.writeString(folder.resolve("output"), output);
    assertThat(run("cat output", "env: null").toString()).isEqualTo("{\"token\":\"t\"}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      textBlock =
          """
          echo secret; exit 3                                            | failed with exit code 3
          echo '{"status": {"token": "secret"'                           | valid ExecCredential
          echo 'status: {token: secret, expirationTimestamp: secret}'    | valid ExecCredential
          echo secret                                                    | must return a token
          true                                                           | must return a token
          echo 'status: {token: secret, clientKeyData: secret}'          | both a client certificate
          yes secret                                                     | more than 1 MiB
          """)
  void aFailureQuotesNoOutput(String script, String problem) {
    assertThatThrownBy(() -> run(script, ""))
        .hasMessageContainingAll("credential plugin 'sh'", problem)
        .hasMessageNotContaining("secret")
        .hasNoCause();
  }

  @ParameterizedTest
  @CsvSource({"Always, standard input is not a terminal", "always, invalid interactiveMode"})
  void anImpossibleModeIsRejected(String mode, String problem) {
    assertThatThrownBy(() -> run(TOKEN, "interactiveMode: " + mode)).hasMessageContaining(problem);
  }

  @Test
  void clusterInfoIsProvidedOnRequest() throws Exception {
    String cluster =
        """
        server: https://api.example.com
        certificate-authority: %s
        proxy-url: http://proxy
        extensions:
        - {name: other, extension: {a: b}}
        - {name: client.authentication.k8s.io/exec, extension: {audience: shop}}
        """
            .formatted(Files.writeString(folder.resolve("ca"), "abc"));
    String script = "cat; printenv KUBERNETES_EXEC_INFO > info; " + TOKEN;

    plugin(script, "apiVersion: v", cluster).run(CredentialPlugin.DEFAULT_TIMEOUT);
    assertThat(info())
        .isEqualTo(
            KubeconfigTextTest.parse(
                "{kind: ExecCredential, apiVersion: v, spec: {interactive: false}}"));

    plugin(script, "provideClusterInfo: true", cluster).run(CredentialPlugin.DEFAULT_TIMEOUT);
    assertThat(info().at("/spec/cluster"))
        .isEqualTo(
            KubeconfigTextTest.parse(
                """
                server: https://api.example.com
                certificate-authority-data: YWJj
                proxy-url: http://proxy
                config: {audience: shop}
                """));
  }

  private JsonNode info() throws IOException {
    return new JsonMapper().readTree(Files.readString(folder.resolve("info")));
  }

  @ParameterizedTest
  @ValueSource(strings = {"exec sleep 600", "exec sleep 600 >&-"})
  void aHungPluginTimesOut(String script) {
    assertThatThrownBy(() -> plugin(script, "", "{}").run(Duration.ofMillis(200)))
        .hasMessageContaining("timed out after 200 ms");
  }

  @Test
  void anAbandonedPluginIsKilledWithItsChildren() throws Exception {
    var task = new FutureTask<>(() -> run("sleep 600 & echo $! > tmp; mv tmp pid; wait", ""));
    var thread = new Thread(task);
    thread.start();
    Path pid = folder.resolve("pid");
    eventually("it has a child", () -> Files.exists(pid));
    ProcessHandle child =
        ProcessHandle.of(Long.parseLong(Files.readString(pid).strip())).orElseThrow();
    try {
      thread.interrupt();
      assertThatThrownBy(task::get).hasMessageContaining("was interrupted");
      // In a container, nothing may reap it. A zombie has no command.
      eventually("the child is killed", () -> child.info().command().isEmpty());
    } finally {
      child.destroyForcibly();
    }
  }
}

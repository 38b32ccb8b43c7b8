package io.github.csihealth.examples.monitor.kubernetes;

import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.github.csihealth.examples.monitor.Yaml;
import io.github.csihealth.examples.monitor.kubernetes.FakePlugin.Behavior;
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
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Plugins without a terminal. {@code ConnectionIT} has those with one. */
@Timeout(600)
class CredentialPluginTest {

  @TempDir private Path folder;

  private CredentialPlugin plugin(Behavior behavior, String execFields, String cluster)
      throws Exception {
    var exec = (ObjectNode) Yaml.parse("{" + execFields + "}");
    exec.put("command", FakePlugin.JAVA);
    FakePlugin.javaArguments(behavior, folder).forEach(exec.putArray("args")::add);
    return new CredentialPlugin(exec, Yaml.parse(cluster));
  }

  private JsonNode run(Behavior behavior, String execFields) throws Exception {
    return plugin(behavior, execFields, "{}").run(CredentialPlugin.DEFAULT_TIMEOUT);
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
    assertThat(run(Behavior.SUCCEEDS, "env: null").toString()).isEqualTo("{\"token\":\"t\"}");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      useHeadersInDisplayName = true,
      textBlock =
          """
          plugin         | its output                                           | error
          FAILS          | secret                                               | failed with exit code 3
          SUCCEEDS       | {"status": {"token": "secret"                        | valid ExecCredential
          SUCCEEDS       | status: {token: secret, expirationTimestamp: secret} | valid ExecCredential
          SUCCEEDS       | secret                                               | must return a token
          SUCCEEDS       | ''                                                   | must return a token
          SUCCEEDS       | status: {token: secret, clientKeyData: secret}       | both a client certificate
          PRINTS_FOREVER | secret                                               | more than 1 MiB
          """)
  void aFailureQuotesNoOutput(Behavior behavior, String output, String problem) throws IOException {
    Files.writeString(folder.resolve("output"), output);
    assertThatThrownBy(() -> run(behavior, ""))
        .hasMessageContainingAll("credential plugin '" + FakePlugin.JAVA + "'", problem)
        .hasMessageNotContaining("secret")
        .hasNoCause();
  }

  @ParameterizedTest
  @CsvSource({"Always, standard input is not a terminal", "always, invalid interactiveMode"})
  void anImpossibleModeIsRejected(String mode, String problem) {
    assertThatThrownBy(() -> run(Behavior.SUCCEEDS, "interactiveMode: " + mode))
        .hasMessageContaining(problem);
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
    Files.writeString(folder.resolve("output"), "status: {token: t}");

    plugin(Behavior.RECORDS_ITS_INPUT, "apiVersion: v", cluster)
        .run(CredentialPlugin.DEFAULT_TIMEOUT);
    assertThat(recordedExecInfo())
        .isEqualTo(Yaml.parse("{kind: ExecCredential, apiVersion: v, spec: {interactive: false}}"));

    plugin(Behavior.RECORDS_ITS_INPUT, "provideClusterInfo: true", cluster)
        .run(CredentialPlugin.DEFAULT_TIMEOUT);
    assertThat(recordedExecInfo().at("/spec/cluster"))
        .isEqualTo(
            Yaml.parse(
                """
                server: https://api.example.com
                certificate-authority-data: YWJj
                proxy-url: http://proxy
                config: {audience: shop}
                """));
  }

  private JsonNode recordedExecInfo() throws IOException {
    return new JsonMapper().readTree(Files.readString(folder.resolve("info")));
  }

  @ParameterizedTest
  @EnumSource(names = {"HANGS", "HANGS_WITHOUT_STDOUT"})
  void aHungPluginTimesOut(Behavior behavior) {
    assertThatThrownBy(() -> plugin(behavior, "", "{}").run(Duration.ofSeconds(1)))
        .hasMessageContaining("timed out after 1000 ms");
  }

  @Test
  void anAbandonedPluginIsKilledWithItsChildren() throws Exception {
    var task = new FutureTask<>(() -> run(Behavior.WAITS_FOR_A_CHILD, ""));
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
      eventually("the child is killed", () -> !child.isAlive() || child.info().command().isEmpty());
    } finally {
      child.destroyForcibly();
    }
  }
}

package io.github.csihealth.examples.monitor;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.kubernetes.KubeconfigFixture;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What depends on the process of the packaged program: its environment, terminal and locale. */
@Timeout(600)
@Tag("slow")
class ConnectionIT {

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  @TempDir private Path folder;

  private Program run(Map<String, String> environment, String input, String... command)
      throws Exception {
    var builder =
        new ProcessBuilder(command)
            .redirectInput(Files.writeString(folder.resolve("in"), input).toFile());
    builder
        .environment()
        .keySet()
        .removeIf(name -> name.toUpperCase(Locale.ROOT).endsWith("_PROXY"));
    builder.environment().put("KUBECONFIG", folder.resolve("config").toString());
    builder.environment().putAll(environment);
    return Program.spawn(builder);
  }

  /** Returns a line for the shell that runs {@code status}. */
  private static String statusCommand(String jvmOptions, String flags) {
    return String.join(" ", Launcher.TESTED.command(List.of(jvmOptions), "status", flags));
  }

  private Program shell(Map<String, String> environment, String line) throws Exception {
    return run(environment, /* input= */ "", "sh", "-c", "exec " + line);
  }

  private void writeKubeconfig(String url, String user) throws IOException {
    Files.writeString(
        folder.resolve("config"), KubeconfigFixture.text("{server: '" + url + "'}", user));
  }

  /** The proxy rejects every request, so the name of the server is never resolved. */
  @ParameterizedTest
  @ValueSource(strings = {"--kubeconfig", "KUBECONFIG", "in-cluster"})
  void theProxyOfTheEnvironmentGetsItsCredentials(String source) throws Exception {
    if (!source.equals("in-cluster")) {
      writeKubeconfig("https://api.invalid:6443", "{token: canary}");
    }
    List<String> received = new CopyOnWriteArrayList<>();
    try (var proxy = new ServerSocket(0, 10, InetAddress.getLoopbackAddress())) {
      new Thread(() -> rejectAll(proxy, received)).start();
      String address = "127.0.0.1:" + proxy.getLocalPort();
      var environment =
          Map.of(
              "https_proxy", "me:canary+%2F@" + address,
              // Neither entry matches, because the server's port is 6443.
              "NO_PROXY", "*.example.com,api.invalid:443",
              "KUBERNETES_SERVICE_HOST", "api.invalid",
              "KUBERNETES_SERVICE_PORT", "6443");
      String flags = source.equals("--kubeconfig") ? "--kubeconfig=$KUBECONFIG" : "";
      // Never the service account of a pod that runs this test.
      Program program =
          shell(environment, statusCommand("-Dkubernetes.auth.tryServiceAccount=false", flags));

      assertThat(received)
          .contains(
              "CONNECT api.invalid:6443 HTTP/1.1",
              "Proxy-Authorization: Basic "
                  + Base64.getEncoder().encodeToString("me:canary+/".getBytes(UTF_8)))
          .noneMatch(line -> line.contains("Bearer"));
      assertThat(program.code()).isEqualTo(Code.NO_API_SERVER.number);
      assertThat(program.err())
          .contains("through proxy " + address + " from https_proxy", "407")
          .doesNotContain("canary");
    }
  }

  private static void rejectAll(ServerSocket proxy, List<String> received) {
    while (!proxy.isClosed()) {
      try (var connection = proxy.accept()) {
        new BufferedReader(new InputStreamReader(connection.getInputStream(), UTF_8))
            .lines()
            .takeWhile(line -> !line.isEmpty())
            .forEach(received::add);
        String response =
            "HTTP/1.1 407 No\r\nProxy-Authenticate: Basic realm=\"x\"\r\nContent-Length: 0\r\n\r\n";
        connection.getOutputStream().write(response.getBytes(UTF_8));
      } catch (IOException e) {
        // The test is over, or the client has exited.
      }
    }
  }

  @ParameterizedTest
  @EnabledOnOs(OS.LINUX)
  @CsvSource({
    // interactiveMode, is interactive, plugin reads
    "Always,            true,           typed",
    "IfAvailable,       true,           typed",
    "Never,             false,          ''"
  })
  void aPluginCanPromptInATerminal(String mode, boolean isInteractive, String read)
      throws Exception {
    assumeTrue(Files.isExecutable(Path.of("/usr/bin/script")), "script(1) provides the terminal");
    Path plugin =
        Files.writeString(
            folder.resolve("plugin"),
            """
            echo "Password?" >&2
            read -r line
            echo "read <$line> with $KUBERNETES_EXEC_INFO" >&2
            echo '{"status": {"token": "canary"}}'
            """);
    writeKubeconfig(
        server.url(),
        "{exec: {command: sh, args: ['%s'], interactiveMode: %s}}".formatted(plugin, mode));
    // A redirected standard output must not prevent the prompt.
    String line =
        statusCommand(/* jvmOptions= */ "", /* flags= */ "") + " > " + folder.resolve("table");
    Program terminal = run(Map.of(), "typed\n", "script", "-qec", line, "/dev/null");

    assertThat(terminal.code()).as(terminal.out()).isZero();
    assertThat(terminal.out())
        .contains("Password?", "read <" + read + ">", "\"interactive\":" + isInteractive)
        .doesNotContain("canary");
  }

  @Test
  void outputDoesNotDependOnTheLocale() throws Exception {
    Path dump =
        Files.writeString(
            folder.resolve("dump.json"),
            """
            {"kind": "PersistentVolumeClaim", "metadata": {"namespace": "shop", "name": "data"},
             "status": {"healthStatus": {"healthConditions":
               [{"status": "Inaccessible", "reason": "Io", "message": "Größe 容量"}]}}}
            """);
    String flags = "-f " + dump;
    Program expected =
        shell(Map.of("LC_ALL", "C.UTF-8"), statusCommand(/* jvmOptions= */ "", flags));
    assertThat(expected.out()).contains("Größe 容量");
    for (String locale : List.of("-Duser.language=tr", "-Duser.language=ar -Duser.country=EG")) {
      assertThat(shell(Map.of("LC_ALL", "C"), statusCommand(locale, flags))).isEqualTo(expected);
    }
  }

  @Test
  void theKubectlPluginShowsItsOwnName() throws Exception {
    String name = "'-Dhealth-monitor.name=kubectl volume-health'";
    assertThat(shell(Map.of(), statusCommand(name, "--help")).out())
        .startsWith("Usage: kubectl volume-health [");
    assertThat(shell(Map.of(), statusCommand(name, "--wrong")).err())
        .contains("(see kubectl volume-health --help)");
  }
}

package io.github.csihealth.examples.monitor.cli;

import static io.github.csihealth.examples.monitor.LoggingProgram.NO_CLUSTER;
import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.json.JsonMapper;
import com.google.common.collect.Iterables;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.examples.monitor.LoggingProgram;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.examples.monitor.kubernetes.KubeconfigFixture;
import io.github.csihealth.examples.monitor.telemetry.Logs;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * How the program fails: with an exit code, and one line that says what is wrong and what to do.
 */
@Timeout(600)
@SuppressWarnings("try") // A server only has to listen.
@Isolated("The program configures logging for the JVM.")
class CommandLineTest {

  private static final String CLAIMS = "persistentvolumeclaims";

  /** Stands for a credential, which must not be seen anywhere. */
  private static final String SECRET = "canary-7f3a";

  /** The names of JUnit's own folders may be too long for a socket. */
  private Path folder;

  private String socket;

  @BeforeEach
  void makeFolder() throws IOException {
    folder = Files.createTempDirectory("csi");
    socket = folder.resolve("csi.sock").toString();
  }

  @AfterEach
  void removeFolder() throws IOException {
    Files.deleteIfExists(folder.resolve("csi.sock"));
    Files.deleteIfExists(folder.resolve("config"));
    Files.delete(folder);
  }

  /** Runs the sidecar without a cluster. A kubeconfig among the other flags overrides that. */
  private static Program run(String address, String... more) {
    var arguments = new ArrayList<>(List.of("run", NO_CLUSTER, "--csi-address", address));
    arguments.addAll(List.of(more));
    return LoggingProgram.run(arguments.toArray(String[]::new));
  }

  /** Writes a kubeconfig, and returns the flag for it. */
  private String kubeconfigFlag(String content) throws IOException {
    return "--kubeconfig=" + Files.writeString(folder.resolve("config"), content);
  }

  /** Writes a kubeconfig whose user is this line of YAML, and returns the flag for it. */
  private String kubeconfigFlag(String server, String user) throws IOException {
    return kubeconfigFlag(KubeconfigFixture.text("{server: '" + server + "'}", user));
  }

  // ---- Flags

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "start | 'start'",
        "run --leader-elect | '--leader-elect'",
        "run -leader-elect | '--leader-elect'",
        "run --csi-address tcp://driver.invalid:80 | only unix: is supported",
        "run --timeout 15 | '15' is not a duration greater than 0: write it like 300ms, 15s or"
            + " 1m30s",
        "run --timeout 0 | '0' is not a duration",
        "run --monitor-interval=0s | '0s' is not a duration",
        "run --worker-threads 0 | --worker-threads must be greater than 0",
        "run --kube-api-burst=-1 | --kube-api-burst",
        "run --kube-api-qps=NaN | --kube-api-qps",
        "run --leader-election=yes | 'yes'",
        "run --leader-election-lease-duration 15.5s | must be whole seconds",
        "run --leader-election-lease-duration 10s | must be longer than the renew deadline",
        "run --leader-election-retry-period 9s | 1.2 times the retry period",
        "run --logging-format xml | text, json",
        "run --http-endpoint :1 --metrics-address :2 | set only one",
        "node --node-name=node --exclude-label=a!=b | KEY=VALUE",
        "status -o xml | table, wide, json, yaml"
      })
  void badUsageIsExplained(String arguments, String part) {
    LoggingProgram.run(arguments.split(" ")).assertFailed(Code.USAGE, part);
  }

  @Test
  void anUnsupportedUpstreamFlagIsIgnoredWithAWarning() {
    Program program =
        run(socket, "--timeout=1ms", "-node-list-add-interval", "5m", "--automaxprocs");
    program.assertFailed(Code.NO_DRIVER, socket);
    assertThat(program.err())
        .contains("are ignored: --node-list-add-interval --automaxprocs")
        .contains("docs/compatibility.md");
  }

  @Test
  void theLastOfSeveralFlagsCounts() {
    Program program =
        run(
            socket + ".first",
            "--csi-address=" + socket,
            "-timeout=1h",
            "--leader-election=T",
            "--timeout=1ms",
            "-leader-election=0");
    program.assertFailed(Code.NO_DRIVER, socket);
    assertThat(program.err()).doesNotContain(".first", "picocli");
  }

  @Test
  void theFatalErrorUsesTheLogFormat() throws IOException {
    Program program = run(socket, "--timeout=1ms", "--logging-format=json");
    assertThat(program.code()).isEqualTo(Code.NO_DRIVER.number);
    List<String> lines = program.err().lines().filter(line -> line.contains("ERROR")).toList();
    assertThat(lines).hasSize(1);
    assertThat(new JsonMapper().readTree(lines.get(0)).path("formattedMessage").asText())
        .contains(socket);
  }

  @ParameterizedTest
  @CsvSource({
    "node, --node-name=Not_A_Node, is not a node name",
    "node, --check-interval=soon, is not a duration",
    "run, --timeout=soon, is not a duration"
  })
  void aUsageErrorUsesTheLogFormat(String command, String flag, String part) throws IOException {
    // An earlier test may have left the format at JSON.
    Logs.configure(/* verbosity= */ 0, Logs.Format.text);
    Program program = LoggingProgram.run(command, "--logging-format=json", flag);
    assertThat(program.code()).isEqualTo(Code.USAGE.number);
    String lastLine = Iterables.getLast(program.err().lines().toList());
    assertThat(new JsonMapper().readTree(lastLine).path("formattedMessage").asText())
        .contains(part);
  }

  @Test
  void aVariableSetsAFlagThatIsNotGiven() {
    var environment =
        Map.of("HEALTH_MONITOR_CSI_ADDRESS", socket + ".variable", "HEALTH_MONITOR_TIMEOUT", "1ms");
    LoggingProgram.run(environment, "run", NO_CLUSTER)
        .assertFailed(Code.NO_DRIVER, socket + ".variable");
    LoggingProgram.run(environment, "run", NO_CLUSTER, "-csi-address=" + socket + ".flag")
        .assertFailed(Code.NO_DRIVER, socket + ".flag");
  }

  @Test
  void anAddressInUseCannotBeServedOn() throws IOException {
    try (var taken = new ServerSocket(0)) {
      run(socket, "--http-endpoint=:" + taken.getLocalPort())
          .assertFailed(Code.HTTP_ADDRESS, ":" + taken.getLocalPort(), "--http-endpoint");
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"metrics", "", "/healthz", "/readyz"})
  void aBadMetricsPathIsNamed(String path) throws IOException {
    String kubeconfig = kubeconfigFlag("http://127.0.0.1:1", "{}");
    run(socket, kubeconfig, "--http-endpoint=127.0.0.1:0", "--metrics-path=" + path)
        .assertFailed(Code.HTTP_ADDRESS, "--metrics-path");
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void aWrongKubeletDirectoryIsExplained() {
    LoggingProgram.run("node", "--node-name=node", "--kubelet-dir=" + folder)
        .assertFailed(Code.KUBELET_DIRECTORY, "--root-dir");
  }

  @Test
  @DisabledOnOs(OS.LINUX)
  void theNodeAgentSaysThatItNeedsLinux() {
    LoggingProgram.run("node", "--node-name=node", "--kubelet-dir=" + folder)
        .assertFailed(Code.KUBELET_DIRECTORY, "the node agent needs Linux");
  }

  // ---- The driver

  @Test
  void exitsIfNoDriverListens() {
    run(socket, "--timeout=300ms").assertFailed(Code.NO_DRIVER, socket, "--csi-address");
  }

  @Test
  void exitsIfTheSocketNeverResponds() throws IOException {
    try (var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(socket));
      run(socket, "--timeout=300ms").assertFailed(Code.NOT_CSI, socket, "--csi-address");
    }
  }

  @Test
  void exitsIfTheGrpcServerIsNotADriver() throws IOException {
    try (var server = UnixServer.builder(UnixEndpoint.parse(socket)).start()) {
      run(socket).assertFailed(Code.NOT_CSI, socket, "UNIMPLEMENTED");
    }
  }

  @Test
  void exitsIfGetPluginInfoFails() {
    try (FakeDriver driver = FakeDriver.start()) {
      String address = driver.endpoint().toString();
      driver.fail(CsiMethods.GET_PLUGIN_INFO, Status.INTERNAL);
      run(address).assertFailed(Code.NOT_CSI, address, "INTERNAL");
    }
  }

  @Test
  void exitsWithoutPollingIfTheDriverLacksHealthCapabilities() {
    try (FakeDriver driver = FakeDriver.start()) {
      String address = driver.endpoint().toString();
      driver.controllerCapabilities(RPC.Type.CREATE_DELETE_VOLUME);
      run(address).assertFailed(Code.NO_CAPABILITY, driver.name(), "GET_VOLUME_HEALTH");
      driver.controllerCapabilities(RPC.Type.LIST_VOLUME_HEALTH);
      run(address).assertFailed(Code.LIST_WITHOUT_GET, driver.name(), "without GET_VOLUME_HEALTH");
      assertThat(driver.calls(CsiMethods.LIST_VOLUME_HEALTH)).isZero();
      assertThat(driver.calls(CsiMethods.GET_VOLUME_HEALTH)).isZero();
    }
  }

  // ---- The cluster

  @Test
  void aMissingKubeconfigIsAUsageError() {
    Path none = folder.resolve("none");
    run(socket, "--kubeconfig=" + none).assertFailed(Code.USAGE, none + " does not exist");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        SECRET,
        "users: " + SECRET,
        "token: '" + SECRET,
        "clusters: [{name: x, cluster: " + SECRET + "}]",
        "{\"apiVersion\": \"v1\", \"users\": [{\"token\": \"" + SECRET
      })
  void aFileThatIsNotAKubeconfigIsNotQuoted(String content) throws IOException {
    Program program = run(socket, kubeconfigFlag(content));
    program.assertFailed(Code.USAGE, folder.resolve("config").toString());
    assertThat(program.err()).doesNotContain(SECRET);
  }

  /** Otherwise the client would fall back to the cluster in which it runs. */
  @ParameterizedTest
  @ValueSource(strings = {"", "current-context: other"})
  void aKubeconfigWithoutAServerIsAUsageError(String replacement) throws IOException {
    String whole = KubeconfigFixture.text("{server: 'http://127.0.0.1:1'}", /* user= */ "{}");
    run(socket, kubeconfigFlag(whole.replace("current-context: x", replacement)))
        .assertFailed(Code.USAGE, folder.resolve("config").toString());
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "USAGE | {client-certificate-data: " + SECRET + ", client-key-data: " + SECRET + "}",
        "USAGE | {client-certificate-data: Y2FuYXJ5, client-key-data: Y2FuYXJ5}",
        "USAGE | {token: \"" + SECRET + "\\nx\"}",
        "NO_PERMISSION | {exec: {apiVersion: client.authentication.k8s.io/v1, command: sh, args:"
            + " [-c, 'echo "
            + SECRET
            + "; exit 1']}}"
      })
  void credentialsThatCannotBeUsedAreNotQuoted(Code code, String user) throws IOException {
    try (FakeDriver driver = FakeDriver.start();
        InMemoryApiServer server = InMemoryApiServer.start()) {
      server.failNext(Integer.MAX_VALUE, request -> true, Fault.status(401, "Unauthorized"));
      Program program = run(driver.endpoint().toString(), kubeconfigFlag(server.url(), user));
      program.assertFailed(code, code == Code.USAGE ? "--kubeconfig" : "credential plugin 'sh'");
      assertThat(program.err()).doesNotContain(SECRET);
    }
  }

  @ParameterizedTest
  @CsvSource({"400, USAGE", "401, NO_PERMISSION", "403, NO_PERMISSION", "404, NO_API_SERVER"})
  void aRejectedListDeterminesTheExitCode(int status, Code code) throws IOException {
    Fault fault = Fault.status(status, "Because").withMessage("the words\nof the server");
    try (FakeDriver driver = FakeDriver.start();
        InMemoryApiServer server = InMemoryApiServer.start()) {
      server.failNext(1, ApiRequest.matching("list", CLAIMS, ""), fault);
      run(driver.endpoint().toString(), kubeconfigFlag(server.kubeconfig()))
          .assertFailed(code, server.url(), status + " the words of the server");
    }
  }
}

package io.github.csihealth.examples.driverconformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;
import static org.assertj.core.api.Assertions.contentOf;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.GetPluginInfoResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.io.IOException;
import java.net.StandardProtocolFamily;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

@Timeout(600)
class DriverConformanceCommandTest {

  @AutoClose private final FakeDriver driver = FakeDriver.start().healthy("a");
  private final String endpoint = "--endpoint=" + driver.endpoint();
  private final Console console = new Console();

  @Test
  void withoutFaultsSomeRulesCannotBeTried() {
    assertThat(console.run(endpoint, "--volume-id=a")).isEqualTo(3);
    assertThat(console.out.toString())
        .contains("PASS          ControllerGetVolumeHealth answers")
        .contains("INCONCLUSIVE  ControllerGetVolumeHealth reports a fault");
  }

  @Test
  void aBrokenRuleIsAFailure() {
    driver.fail(CsiMethods.GET_VOLUME_HEALTH, Status.INTERNAL);
    assertThat(console.run(endpoint, "--volume-id=a")).isEqualTo(1);
    assertThat(console.out.toString()).contains("FAIL          ControllerGetVolumeHealth answers");
  }

  @Test
  void aWarningIsAFailureOnlyOnRequest() {
    assertThat(console.run(endpoint, "--volume-id=a", "--fail-on-warnings")).isEqualTo(3);
    driver.setHealth("a", FakeDriver.entry(1, "AllGood", ""));
    assertThat(console.run(endpoint, "--volume-id=a")).isEqualTo(3);
    assertThat(console.run(endpoint, "--volume-id=a", "--fail-on-warnings")).isEqualTo(1);
    assertThat(console.out.toString()).contains("does not conform", "with a warning");
  }

  @Test
  @EnabledOnOs(
      value = {OS.LINUX, OS.MAC},
      disabledReason = "--inject runs /bin/sh")
  void faultsAreMadeByTheCommand() {
    assertThat(console.run(endpoint, "--volume-id=a", "--inject=exit 7; :")).isEqualTo(3);
    assertThat(console.out.toString())
        .contains("the FaultInjector failed: --inject degrade exited with 7");
    // A command that makes no fault, but says that it did.
    assertThat(console.run(endpoint, "--volume-id=a", "--inject=true")).isEqualTo(1);
  }

  /** As {@code kubectl exec -i} and {@code ssh} do. */
  @Test
  @EnabledOnOs(
      value = {OS.LINUX, OS.MAC},
      disabledReason = "--inject runs /bin/sh")
  void theCommandMayReadItsInputToTheEnd() {
    assertThat(console.run(endpoint, "--volume-id=a", "--inject=cat; exit 7; :")).isEqualTo(3);
    assertThat(console.out.toString()).contains("--inject degrade exited with 7");
  }

  @Test
  @EnabledOnOs(
      value = {OS.LINUX, OS.MAC},
      disabledReason = "--inject runs /bin/sh")
  void aScriptGetsTheOutageArgumentsOnlyOnRequest(@TempDir Path temp) throws IOException {
    Path log = Files.writeString(temp.resolve("log"), "recover-storage\n");
    String inject = "--inject=echo >> " + log;
    driver
        .controllerCapabilities()
        .nodeCapabilities(NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH)
        .answer(CsiMethods.NODE_GET_STORAGE_HEALTH, request -> storageAfter(log));

    assertThat(console.run(endpoint, inject)).isZero();
    assertThat(console.out.toString())
        .contains(
            "NOT ENABLED   NodeGetStorageHealth hides no fault",
            "add --inject-outages",
            ", 2 not enabled.");
    assertThat(log).content().doesNotContain("backend");

    assertThat(console.run(endpoint, inject, "--inject-outages")).isZero();
    assertThat(console.out.toString())
        .contains("PASS          NodeGetStorageHealth hides no fault");
    assertThat(console.run(endpoint, "--inject-outages")).isEqualTo(2);
  }

  @Test
  void theTimeoutIsFifteenSecondsUnlessTheOptionSetsIt() {
    assertThat(timeoutOf(endpoint)).hasSeconds(15);
    assertThat(timeoutOf(endpoint, "--timeout=40")).hasSeconds(40);
    assertThat(timeoutOf("preview", endpoint, "--timeout=40")).hasSeconds(40);
  }

  private static Duration timeoutOf(String... arguments) {
    var commandLine = DriverConformanceCommand.commandLine();
    commandLine.parseArgs(arguments);
    return commandLine.<DriverConformanceCommand>getCommand().timeout();
  }

  @Test
  @EnabledOnOs(OS.WINDOWS)
  void aShellCommandIsRejectedOnWindows() {
    assertThat(console.run(endpoint, "--inject=true")).isEqualTo(2);
    assertThat(console.err.toString()).contains("--inject needs /bin/sh", "JUnit");
  }

  /** Returns the storage health after the logged arguments of the --inject command. */
  private static NodeGetStorageHealthResponse storageAfter(Path log) {
    String verbs = contentOf(log.toFile());
    if (verbs.endsWith("disconnect-backend\n")) {
      throw Status.UNAVAILABLE.asRuntimeException();
    }
    var response = NodeGetStorageHealthResponse.newBuilder();
    if (verbs.lastIndexOf("degrade") > verbs.lastIndexOf("recover")) {
      response.addBackendHealthBuilder().setStatusValue(1).setReason("PathLost");
    }
    return response.build();
  }

  @Test
  void volumeParametersAreReadFromAFile(@TempDir Path temp) throws IOException {
    Path file = Files.writeString(temp.resolve("parameters.yaml"), "kind: ssd\nmode: 0755\n");
    driver.controllerCapabilities(RPC.Type.CREATE_DELETE_VOLUME, RPC.Type.GET_VOLUME_HEALTH);
    console.run(endpoint, "--volume-parameters=" + file);
    assertThat(driver.requests(ControllerGrpc.getCreateVolumeMethod()).get(0).getParametersMap())
        .isEqualTo(Map.of("kind", "ssd", "mode", "0755"));

    Files.writeString(file, "parameters:\n  kind: ssd\n");
    assertThat(console.run(endpoint, "--volume-parameters=" + file)).isEqualTo(2);
    assertThat(console.err.toString())
        .contains("cannot read volume parameters from " + file + ": line 2");
  }

  @Test
  void theDriverIsIntroduced() {
    console.run(endpoint, "--volume-id=a");
    assertThat(console.err.toString())
        .isEqualTo(
            "fake.csihealth.example 1.0.0 offers ControllerGetVolumeHealth,"
                + " ControllerListVolumeHealth, NodeGetVolumeHealth, NodeGetStorageHealth.\n");
  }

  @Test
  void aDriversNameCannotForgeALine() {
    driver.answer(
        CsiMethods.GET_PLUGIN_INFO,
        request ->
            GetPluginInfoResponse.newBuilder().setName("a\nPASS").setVendorVersion("1\r").build());
    console.run(endpoint, "--volume-id=a");
    assertThat(console.err.toString()).startsWith("a?PASS 1? offers").hasLineCount(1);
    assertThat(console.out.toString()).doesNotContain("a\nPASS");
  }

  @Test
  void aDriverWithoutHealthCallsPassesAndIsToldSo() {
    driver.controllerCapabilities().nodeCapabilities();
    assertThat(console.run(endpoint)).isZero();
    assertThat(console.err.toString()).contains("offers no health calls").hasLineCount(1);
    assertThat(console.out.toString()).doesNotContain("INCONCLUSIVE", "FAIL", "WARN");
  }

  @Test
  void anOldDriverPassesAndIsToldWhatIsNotChecked() {
    driver.playVolumeConditions().nodeCapabilities();
    assertThat(console.run(endpoint)).isZero();
    assertThat(console.err.toString())
        .contains("VolumeCondition. It is not checked")
        .hasLineCount(1);
    assertThat(console.out.toString()).doesNotContain("INCONCLUSIVE", "FAIL", "WARN");
  }

  @Test
  void theSummarySaysThatLegacyHealthWasNotChecked() {
    driver.playVolumeConditions().nodeCapabilities();
    assertThat(console.run(endpoint)).isZero();
    assertThat(console.out.toString())
        .endsWith(". Its health was not checked: add --volume-conditions.\n");
  }

  @Test
  void theSummarySaysThatADriverHasNoHealthToCheck() {
    driver.controllerCapabilities().nodeCapabilities();
    assertThat(console.run(endpoint, "--volume-conditions")).isZero();
    assertThat(console.out.toString()).endsWith(". Its health was not checked.\n");
  }

  @Test
  void theSummaryHasNoNoteIfHealthWasChecked() {
    console.run(endpoint, "--volume-id=a");
    driver.playVolumeConditions().nodeCapabilities();
    console.run(endpoint, "--volume-id=a", "--volume-conditions");
    assertThat(console.out.toString()).doesNotContain("Its health was not checked");
  }

  @Test
  void withoutADriverOneLineSaysWhatToDo() {
    driver.stop();
    assertThat(console.run(endpoint)).isEqualTo(3);
    String socket = "unix:" + driver.endpoint().path();
    assertThat(console.err.toString())
        .isEqualTo(
            "No CSI driver responds at "
                + socket
                + ": "
                + connectError(Path.of(driver.endpoint().path()))
                + ". Start the driver, or correct --endpoint.\n");
    assertThat(console.out.toString()).isEmpty();
  }

  @Test
  void aSocketWithoutAServerIsNamed(@TempDir Path temp) throws IOException {
    Path socket = temp.resolve("csi.sock");
    try (var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(socket));
    }
    assertThat(console.run("--endpoint=" + socket)).isEqualTo(3);
    assertThat(console.err.toString())
        .contains(socket + ": " + connectError(socket) + ". Start the driver")
        .hasLineCount(1);
    assertThat(console.out.toString()).isEmpty();
  }

  /**
   * Returns why the socket cannot be used, in the words of the operating system. It connects
   * without blocking, as gRPC does, because the message on Windows names the call that failed.
   */
  private static String connectError(Path socket) {
    return catchIOException(
            () -> {
              try (var client = SocketChannel.open(StandardProtocolFamily.UNIX)) {
                client.configureBlocking(false);
                client.connect(UnixDomainSocketAddress.of(socket));
                client.configureBlocking(true);
                client.finishConnect();
              }
            })
        .getMessage();
  }

  @Test
  void anotherServerThanADriverIsNamed() {
    driver.fail(CsiMethods.GET_PLUGIN_INFO, Status.UNIMPLEMENTED);
    assertThat(console.run(endpoint)).isEqualTo(3);
    assertThat(console.err.toString())
        .contains("GetPluginInfo failed with UNIMPLEMENTED. See the driver's log")
        .hasLineCount(1);
    assertThat(console.out.toString()).isEmpty();
  }

  /** As the hostpath driver does if it was built without a version. */
  @Test
  void aDriverThatCannotTellItsNameIsChecked() {
    driver.fail(CsiMethods.GET_PLUGIN_INFO, Status.UNAVAILABLE);
    assertThat(console.run(endpoint, "--volume-id=a")).isEqualTo(3);
    assertThat(console.err.toString()).startsWith("The driver offers ControllerGetVolumeHealth");
    assertThat(console.out.toString())
        .contains("GetPluginInfo answered UNAVAILABLE")
        .contains("PASS          ControllerGetVolumeHealth answers");
  }

  @Test
  void secretsAreSentAndNeverPrinted(@TempDir Path temp) throws IOException {
    Path secrets = Files.writeString(temp.resolve("secrets.yaml"), "userKey: open sesame\n");
    // As a driver that tells its secrets in all that it says.
    driver.answer(
        CsiMethods.GET_VOLUME_HEALTH,
        request -> {
          String key = request.getSecretsMap().get("userKey");
          return ControllerGetVolumeHealthResponse.newBuilder()
              .setVolumeHealth(
                  FakeDriver.health(
                      "a",
                      FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Login", "with " + key)))
              .build();
        });
    var arguments = new ArrayList<>(List.of(endpoint, "--volume-id=a", "--secrets=" + secrets));
    if (!OS.WINDOWS.isCurrentOs()) {
      arguments.add("--inject=true");
    }
    assertThat(console.run(arguments.toArray(String[]::new))).isEqualTo(1);
    assertThat(console.out.toString()).contains("repeated a secret").doesNotContain("sesame");
    assertThat(console.err.toString()).doesNotContain("sesame");
    assertThat(driver.requests(CsiMethods.GET_VOLUME_HEALTH).get(0).getSecretsMap())
        .containsEntry("userKey", "open sesame");
  }

  @Test
  void badOptionsAreNamed() {
    assertThat(console.run("--endpoint=tcp://localhost")).isEqualTo(2);
    assertThat(console.err.toString().lines().findFirst().orElseThrow()).contains("tcp");
    assertThat(console.err.toString()).contains("Usage: driver-conformance");
    assertThat(console.run(endpoint, "--secrets=no/such/file")).isEqualTo(2);
    assertThat(console.err.toString())
        .contains(Path.of("no/such/file") + ": there is no such file");
  }

  @Test
  void aMissingEndpointIsNamed() {
    assertThat(console.run()).isEqualTo(2);
    assertThat(console.err.toString()).startsWith("Missing required option: '--endpoint");
  }

  @Test
  void volumeConditionsAreCheckedOnRequest() {
    driver.playVolumeConditions().nodeCapabilities().fail(CsiMethods.LIST_VOLUMES, Status.INTERNAL);
    assertThat(console.run(endpoint, "--volume-conditions", "--volume-id=a", "--volume-path=a=/a"))
        .isEqualTo(1);
    assertThat(console.err.toString()).contains("checked against CSI v1.12");
    assertThat(console.out.toString())
        .contains("PASS          ControllerGetVolume returns a volume_condition")
        .contains("FAIL          ListVolumes returns a volume_condition");
    assertThat(console.run(endpoint, "--volume-conditions", "--volume-path=a=b")).isEqualTo(2);
  }
}

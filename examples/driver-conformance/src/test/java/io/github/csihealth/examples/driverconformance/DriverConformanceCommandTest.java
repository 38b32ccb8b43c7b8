package io.github.csihealth.examples.driverconformance;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.examples.driverconformance.Console.EXIT_INCOMPLETE;
import static io.github.csihealth.examples.driverconformance.Console.EXIT_USAGE;
import static io.github.csihealth.examples.driverconformance.Console.EXIT_VIOLATION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchIOException;
import static org.assertj.core.api.Assertions.contentOf;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.CreateVolumeResponse;
import io.github.csihealth.csi.v1.GetPluginInfoResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.Volume;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.DriverFault;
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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * {@code --inject} takes a shell command, to which arguments such as {@code degrade} are appended.
 * In these tests, a final {@code :} discards them, and {@code true} is the shell's command that
 * does nothing. Without {@code --inject}, the check of a driver with health is incomplete.
 */
@Timeout(600)
class DriverConformanceCommandTest {

  @AutoClose private final FakeDriver driver = FakeDriver.start().healthy("a");
  private final String endpoint = "--endpoint=" + driver.endpoint();
  private final Console console = new Console();

  @Test
  void withoutFaultsSomeRulesCannotBeTried() {
    assertThat(console.run(endpoint, "--volume-id=a")).isEqualTo(EXIT_INCOMPLETE);
    assertThat(console.out())
        .contains("PASS          ControllerGetVolumeHealth answers")
        .contains("INCONCLUSIVE  ControllerGetVolumeHealth reports a fault");
  }

  @Test
  void aBrokenRuleIsAFailure() {
    driver.fail(CsiMethods.GET_VOLUME_HEALTH, Status.INTERNAL);
    assertThat(console.run(endpoint, "--volume-id=a")).isEqualTo(EXIT_VIOLATION);
    assertThat(console.out()).contains("FAIL          ControllerGetVolumeHealth answers");
  }

  @Test
  void aWarningIsAFailureOnlyOnRequest() {
    assertThat(console.run(endpoint, "--volume-id=a", "--fail-on-warnings"))
        .isEqualTo(EXIT_INCOMPLETE);

    // A condition on a volume without an injected fault causes a warning.
    driver.setHealth("a", FakeDriver.entry(DEGRADED, "AllGood", ""));
    assertThat(console.run(endpoint, "--volume-id=a")).isEqualTo(EXIT_INCOMPLETE);
    assertThat(console.run(endpoint, "--volume-id=a", "--fail-on-warnings"))
        .isEqualTo(EXIT_VIOLATION);
    assertThat(console.out()).contains("does not conform", "with a warning");
  }

  @Test
  @EnabledOnOs(
      value = {OS.LINUX, OS.MAC},
      disabledReason = "--inject runs /bin/sh")
  void faultsAreMadeByTheCommand() {
    assertThat(console.run(endpoint, "--volume-id=a", "--inject=exit 7; :"))
        .isEqualTo(EXIT_INCOMPLETE);
    assertThat(console.out()).contains("the FaultInjector failed: --inject degrade exited with 7");
    // This command succeeds without injecting a fault, so the driver seems to hide one.
    assertThat(console.run(endpoint, "--volume-id=a", "--inject=true")).isEqualTo(EXIT_VIOLATION);
  }

  /** As {@code kubectl exec -i} and {@code ssh} do. */
  @Test
  @EnabledOnOs(
      value = {OS.LINUX, OS.MAC},
      disabledReason = "--inject runs /bin/sh")
  void theCommandMayReadItsInputToTheEnd() {
    assertThat(console.run(endpoint, "--volume-id=a", "--inject=cat; exit 7; :"))
        .isEqualTo(EXIT_INCOMPLETE);
    assertThat(console.out()).contains("--inject degrade exited with 7");
  }

  @Test
  @EnabledOnOs(
      value = {OS.LINUX, OS.MAC},
      disabledReason = "--inject runs /bin/sh")
  void aScriptGetsTheOutageArgumentsOnlyOnRequest(@TempDir Path temp) throws IOException {
    // The script only logs its arguments, from which the driver derives its storage health.
    Path log = Files.writeString(temp.resolve("log"), "recover-storage\n");
    String inject = "--inject=echo >> " + log;
    driver
        .controllerCapabilities(/* none */ )
        .nodeCapabilities(NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH)
        .answer(CsiMethods.NODE_GET_STORAGE_HEALTH, request -> storageAfter(log));

    assertThat(console.run(endpoint, inject)).isZero();
    assertThat(console.out())
        .contains(
            "NOT ENABLED   NodeGetStorageHealth hides no fault",
            "add --inject-outages",
            ", 3 not enabled. KEP-1432's stories 1 and 2 were not checked");
    assertThat(log).content().doesNotContain("backend", "data-path");

    assertThat(console.run(endpoint, inject, "--inject-outages")).isZero();
    assertThat(console.out()).contains("PASS          NodeGetStorageHealth hides no fault");
    assertThat(log).content().doesNotContain("data-path");

    assertThat(console.run(endpoint, inject, "--inject-data-path-cuts")).isZero();
    assertThat(console.out())
        .contains("PASS          NodeGetStorageHealth reports STORAGE_UNREACHABLE")
        .endsWith("story 1 was not checked, because the driver lacks the required health RPCs.\n");
  }

  @Test
  @EnabledOnOs(
      value = {OS.LINUX, OS.MAC},
      disabledReason = "--inject runs /bin/sh")
  void aScriptDeletesOnlyOnRequestAndNeverAGivenVolume(@TempDir Path temp) throws IOException {
    Path log = Files.createFile(temp.resolve("log"));
    // Only deletions succeed, so that the other rules end at once.
    String inject = "--inject=f() { [ $1 = delete-on-backend ] && echo $2 >> '" + log + "'; }; f";
    driver
        .controllerCapabilities(RPC.Type.CREATE_DELETE_VOLUME, RPC.Type.GET_VOLUME_HEALTH)
        .nodeCapabilities(/* none */ )
        .healthy("new")
        .answer(
            ControllerGrpc.getCreateVolumeMethod(),
            request ->
                CreateVolumeResponse.newBuilder()
                    .setVolume(Volume.newBuilder().setVolumeId("new"))
                    .build())
        .fail(
            CsiMethods.GET_VOLUME_HEALTH,
            DriverFault.status(Status.NOT_FOUND),
            request -> !contentOf(log.toFile()).isEmpty());

    console.run(endpoint, inject);
    console.run(endpoint, inject, "--inject-deletions", "--volume-id=a");
    assertThat(log).isEmptyFile();

    console.run(endpoint, inject, "--inject-deletions");
    assertThat(log).hasContent("new");
    assertThat(console.out().lines().toList().getLast())
        .contains("--central-controller", "story 2 was not checked");
  }

  @ParameterizedTest
  @ValueSource(strings = {"--inject-outages", "--inject-deletions", "--inject-data-path-cuts"})
  void anExtraFaultNeedsACommand(String option) {
    assertThat(console.run(endpoint, option)).isEqualTo(EXIT_USAGE);
    assertThat(console.err()).startsWith(option + " needs a command");
  }

  @Test
  void aRunWithoutFaultsPassesOnRequest() {
    assertThat(console.run(endpoint, "--volume-id=a", "--without-faults")).isZero();
    assertThat(console.run(endpoint, "--without-faults", "--inject=true")).isEqualTo(EXIT_USAGE);
  }

  @Test
  void newVolumesGetTheirModeCapacityAndTopology() {
    driver.controllerCapabilities(RPC.Type.CREATE_DELETE_VOLUME, RPC.Type.GET_VOLUME_HEALTH);

    console.run(endpoint, "--block-volumes", "--volume-capacity=10737418240", "--topology=zone=a");

    var request = driver.requests(ControllerGrpc.getCreateVolumeMethod()).get(0);
    assertThat(request.getVolumeCapabilities(0).hasBlock()).isTrue();
    assertThat(request.getCapacityRange().getRequiredBytes()).isEqualTo(10737418240L);
    assertThat(request.getAccessibilityRequirements().getRequisite(0).getSegmentsMap())
        .isEqualTo(Map.of("zone", "a"));
    assertThat(console.run(endpoint, "--volume-capacity=0")).isEqualTo(EXIT_USAGE);
  }

  /** Returns the storage health after the logged arguments of the --inject command. */
  private static NodeGetStorageHealthResponse storageAfter(Path log) {
    String verbs = contentOf(log.toFile());
    if (verbs.endsWith("disconnect-backend\n")) {
      throw Status.UNAVAILABLE.asRuntimeException();
    }
    var response = NodeGetStorageHealthResponse.newBuilder();
    if (verbs.endsWith("cut-data-path\n")) {
      response
          .addBackendHealthBuilder()
          .setStatus(StorageHealthErrorType.STORAGE_UNREACHABLE)
          .setReason("AllPathsLost");
    }
    if (verbs.lastIndexOf("degrade") > verbs.lastIndexOf("recover")) {
      response
          .addBackendHealthBuilder()
          .setStatus(StorageHealthErrorType.STORAGE_DEGRADED)
          .setReason("PathLost");
    }
    return response.build();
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
    assertThat(console.run(endpoint, "--inject=true")).isEqualTo(EXIT_USAGE);
    assertThat(console.err()).contains("--inject needs /bin/sh", "JUnit");
  }

  @Test
  void volumeParametersAreReadFromAFile(@TempDir Path temp) throws IOException {
    Path file = Files.writeString(temp.resolve("parameters.yaml"), "kind: ssd\nmode: 0755\n");
    driver.controllerCapabilities(RPC.Type.CREATE_DELETE_VOLUME, RPC.Type.GET_VOLUME_HEALTH);
    console.run(endpoint, "--volume-parameters=" + file);
    assertThat(driver.requests(ControllerGrpc.getCreateVolumeMethod()).get(0).getParametersMap())
        .isEqualTo(Map.of("kind", "ssd", "mode", "0755"));

    Files.writeString(file, "parameters:\n  kind: ssd\n");
    assertThat(console.run(endpoint, "--volume-parameters=" + file)).isEqualTo(EXIT_USAGE);
    assertThat(console.err()).contains("cannot read volume parameters from " + file + ": line 2");
  }

  @Test
  void theDriverIsIntroduced() {
    console.run(endpoint, "--volume-id=a");
    assertThat(console.err())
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
    assertThat(console.err()).startsWith("a?PASS 1? offers").hasLineCount(1);
    assertThat(console.out()).doesNotContain("a\nPASS");
  }

  @Test
  void aDriverWithoutHealthCallsDoesNotPass() {
    offerNoCapabilities();
    assertThat(console.run(endpoint, "--without-faults")).isEqualTo(EXIT_INCOMPLETE);
    assertThat(console.err()).contains("offers no health calls").hasLineCount(1);
    assertThat(console.out()).contains("its health was not checked", "The check is incomplete");
  }

  @Test
  void withoutADriverOneLineSaysWhatToDo() {
    driver.stop();
    assertThat(console.run(endpoint)).isEqualTo(EXIT_INCOMPLETE);
    String socket = "unix:" + driver.endpoint().path();
    assertThat(console.err())
        .isEqualTo(
            "No CSI driver responds at "
                + socket
                + ": "
                + connectError(Path.of(driver.endpoint().path()))
                + ". Start the driver, or correct --endpoint.\n");
    assertThat(console.out()).isEmpty();
  }

  @Test
  void aSocketWithoutAServerIsNamed(@TempDir Path temp) throws IOException {
    Path socket = temp.resolve("csi.sock");
    try (var server = ServerSocketChannel.open(StandardProtocolFamily.UNIX)) {
      server.bind(UnixDomainSocketAddress.of(socket));
    }
    assertThat(console.run("--endpoint=" + socket)).isEqualTo(EXIT_INCOMPLETE);
    assertThat(console.err())
        .contains(socket + ": " + connectError(socket) + ". Start the driver")
        .hasLineCount(1);
    assertThat(console.out()).isEmpty();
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
    assertThat(console.run(endpoint)).isEqualTo(EXIT_INCOMPLETE);
    assertThat(console.err())
        .contains("GetPluginInfo failed with UNIMPLEMENTED. See the driver's log")
        .hasLineCount(1);
    assertThat(console.out()).isEmpty();
  }

  /** As the hostpath driver does if it was built without a version. */
  @Test
  void aDriverWhoseGetPluginInfoFailsIsChecked() {
    driver.fail(CsiMethods.GET_PLUGIN_INFO, Status.UNAVAILABLE);
    assertThat(console.run(endpoint, "--volume-id=a")).isEqualTo(EXIT_INCOMPLETE);
    assertThat(console.err()).startsWith("The driver offers ControllerGetVolumeHealth");
    assertThat(console.out())
        .contains("GetPluginInfo answered UNAVAILABLE")
        .contains("PASS          ControllerGetVolumeHealth answers");
  }

  @Test
  void secretsAreSentAndNeverPrinted(@TempDir Path temp) throws IOException {
    Path secrets = Files.writeString(temp.resolve("secrets.yaml"), "userKey: open sesame\n");
    // This driver leaks the secret in its message.
    driver.answer(
        CsiMethods.GET_VOLUME_HEALTH,
        request -> {
          String key = request.getSecretsMap().get("userKey");
          return ControllerGetVolumeHealthResponse.newBuilder()
              .setVolumeHealth(
                  FakeDriver.health("a", FakeDriver.entry(DEGRADED, "Login", "with " + key)))
              .build();
        });
    var arguments = new ArrayList<>(List.of(endpoint, "--volume-id=a", "--secrets=" + secrets));
    // With any --inject, the rules that need a fault run too, and their output is checked.
    if (!OS.WINDOWS.isCurrentOs()) {
      arguments.add("--inject=true");
    }
    assertThat(console.run(arguments.toArray(String[]::new))).isEqualTo(EXIT_VIOLATION);
    assertThat(console.out()).contains("repeated a secret").doesNotContain("sesame");
    assertThat(console.err()).doesNotContain("sesame");
    assertThat(driver.requests(CsiMethods.GET_VOLUME_HEALTH).get(0).getSecretsMap())
        .containsEntry("userKey", "open sesame");
  }

  @Test
  void badOptionsAreNamed() {
    assertThat(console.run("--endpoint=tcp://localhost")).isEqualTo(EXIT_USAGE);
    assertThat(console.err().lines().findFirst().orElseThrow()).contains("tcp");
    assertThat(console.err()).contains("Usage: driver-conformance");
    assertThat(console.run(endpoint, "--secrets=no/such/file")).isEqualTo(EXIT_USAGE);
    assertThat(console.err()).contains(Path.of("no/such/file") + ": there is no such file");
  }

  @Test
  void aMissingEndpointIsNamed() {
    assertThat(console.run()).isEqualTo(EXIT_USAGE);
    assertThat(console.err()).startsWith("Missing required option: '--endpoint");
  }

  @Test
  void volumeConditionsAreCheckedWithoutAnOption() {
    playLegacyDriver();
    driver.fail(CsiMethods.LIST_VOLUMES, Status.INTERNAL);
    assertThat(console.run(endpoint, "--volume-id=a", "--volume-path=a=/a"))
        .isEqualTo(EXIT_VIOLATION);
    assertThat(console.err()).contains("checked against CSI v1.12");
    assertThat(console.out())
        .contains("PASS          ControllerGetVolume returns a volume_condition")
        .contains("FAIL          ListVolumes returns a volume_condition");
    assertThat(console.run(endpoint, "--volume-conditions", "--volume-path=a=b"))
        .as("a relative path")
        .isEqualTo(EXIT_USAGE);
  }

  private void offerNoCapabilities() {
    driver.controllerCapabilities(/* none */ ).nodeCapabilities(/* none */ );
  }

  /** Reports health only as the VolumeCondition of the Controller service. */
  private void playLegacyDriver() {
    driver.playVolumeConditions().nodeCapabilities(/* none */ );
  }
}

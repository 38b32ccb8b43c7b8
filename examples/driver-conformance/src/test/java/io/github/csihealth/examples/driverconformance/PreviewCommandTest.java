package io.github.csihealth.examples.driverconformance;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.examples.driverconformance.Console.EXIT_USAGE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.base.Stopwatch;
import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerServiceCapability;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * The subcommand {@code preview}. In its output, a line that explains a problem starts with "!".
 */
@Timeout(600)
class PreviewCommandTest {
  private static final int EXIT_NO_PREVIEW = 3;

  /** Begins a command to the terminal. The output shows it as "?". */
  private static final String ESCAPE = "\u001b";

  /** A status that CSI does not define. */
  private static final int FUTURE_STATUS = 9;

  @AutoClose private final FakeDriver driver = FakeDriver.start().named("disk.example.com");
  private final String endpoint = "--endpoint=" + driver.endpoint();
  private final Console console = new Console();

  /** The guide shows this to users. */
  @Test
  void whatIsStoredIsShownAndWhatIsLostExplained() throws IOException {
    driver
        .setHealth("vol-1", FakeDriver.entry(DEGRADED, "ReplicaDown", "1 of 3 replicas"))
        .setHealth(
            "vol-2",
            FakeDriver.entry(VolumeHealthErrorType.INACCESSIBLE, "DiskLost", "disk 2"),
            FakeDriver.entry(VolumeHealthErrorType.INACCESSIBLE, "DiskLost", "disk 5"))
        .setHealth("vol-3", FakeDriver.entry(FUTURE_STATUS, "Unplugged", ""))
        .setStorageHealth(
            StorageBackendHealth.newBuilder()
                .setStatus(StorageHealthErrorType.STORAGE_DEGRADED)
                .setReason("PathLost")
                .build());
    assertThat(console.run("preview", endpoint, "vol-1", "vol-2", "vol-3")).isZero();
    assertThat(Path.of("../../docs/driver-conformance.md"))
        .content()
        .contains("```\n" + console.out() + "```");
  }

  @Test
  void aDriverWithoutHealthCallsHasNoPreview() {
    driver.controllerCapabilities(/* none */ ).nodeCapabilities(/* none */ );
    assertThat(console.run("preview", endpoint, "vol-1")).isEqualTo(EXIT_NO_PREVIEW);
    assertThat(console.err())
        .isEqualTo(
            "disk.example.com 1.0.0 offers no health calls, so Kubernetes stores nothing.\n");
    assertThat(console.out()).isEmpty();
  }

  @Test
  void aLegacyDriverShowsInPvcsOnly() {
    driver.playVolumeConditions().nodeCapabilities(/* none */ );
    driver.setHealth("vol-1", FakeDriver.entry(DEGRADED, "Slow", "2 s for a write"));
    assertThat(console.run("preview", endpoint, "vol-1")).isZero();
    assertThat(console.err()).contains("VolumeCondition. The kubelet does not read it.");
    assertThat(console.out())
        .contains("  PVC      Degraded/VolumeConditionAbnormal: Slow: 2 s for a write")
        .contains("let NodeGetCapabilities offer GET_VOLUME_HEALTH")
        .contains("let NodeGetCapabilities offer GET_STORAGE_HEALTH");
  }

  @Test
  void aControllerSocketAsksOnceForTheSocketOfTheNode() {
    driver.fail(CsiMethods.NODE_GET_CAPABILITIES, Status.UNIMPLEMENTED);
    driver.setHealth("vol-1", FakeDriver.entry(DEGRADED, "Slow", "")).healthy("vol-2");
    assertThat(console.run("preview", endpoint, "vol-1", "vol-2")).isZero();
    assertThat(console.out())
        .containsOnlyOnce("!")
        .contains("the node plugin's socket", "PVC      Degraded/Slow")
        .doesNotContain("UNIMPLEMENTED", "  pod ", "  CSINode ");
    assertThat(driver.calls(CsiMethods.NODE_GET_CAPABILITIES)).isOne();
  }

  @Test
  void aNodeSocketAsksOnceForTheSocketOfTheController() {
    driver.fail(CsiMethods.CONTROLLER_GET_CAPABILITIES, Status.UNIMPLEMENTED);
    driver.setHealth("vol-1", FakeDriver.entry(DEGRADED, "Slow", "")).healthy("vol-2");
    assertThat(console.run("preview", endpoint, "vol-1", "vol-2")).isZero();
    assertThat(console.out())
        .containsOnlyOnce("!")
        .contains("the controller plugin's socket", "pod      Degraded/Slow")
        .doesNotContain("  PVC ");
  }

  @Test
  void aNodeServiceThatFailsIsNotMissing() {
    driver.fail(CsiMethods.NODE_GET_CAPABILITIES, Status.INTERNAL).healthy("vol-1");
    assertThat(console.run("preview", endpoint, "vol-1")).isZero();
    assertThat(console.out()).contains("INTERNAL").doesNotContain("socket");
  }

  @Test
  void failedRpcsAreExplained() {
    // The driver has no vol-1, so NodeGetVolumeHealth fails too.
    driver
        .fail(
            CsiMethods.NODE_GET_STORAGE_HEALTH,
            Status.INTERNAL.withDescription("no" + ESCAPE + "[31m"))
        .fail(CsiMethods.GET_VOLUME_HEALTH, Status.UNAVAILABLE);
    assertThat(console.run("preview", endpoint, "vol-1")).isZero();
    assertThat(console.out())
        .contains("! NodeGetVolumeHealth failed, so nothing changes: NOT_FOUND")
        .contains("! nothing changes: ", "UNAVAILABLE")
        .contains("! NodeGetStorageHealth failed, so nothing changes: INTERNAL: no?[31m");
  }

  @Test
  void aDriverWithoutANameIsUnknownToKubernetes() {
    driver.fail(CsiMethods.GET_PLUGIN_INFO, Status.UNAVAILABLE);
    assertThat(console.run("preview", endpoint, "vol-1")).isEqualTo(EXIT_NO_PREVIEW);
    assertThat(console.err()).contains("GetPluginInfo returned no name");
    assertThat(console.out()).isEmpty();
  }

  @Test
  void withoutADriverOneLineSaysWhatToDo() {
    driver.stop();
    assertThat(console.run("preview", endpoint, "vol-1")).isEqualTo(EXIT_NO_PREVIEW);
    assertThat(console.err()).contains("Start the driver, or correct --endpoint").hasLineCount(1);
  }

  @Test
  void textThatOnlyResemblesASecretIsNotRedacted(@TempDir Path temp) throws IOException {
    Path secrets =
        Files.writeString(temp.resolve("secrets.yaml"), "pool: replicated\nuserID: health\n");
    driver.setHealth("vol-1", FakeDriver.entry(DEGRADED, "ReplicaTimeout", "a replica timed out"));
    assertThat(console.run("preview", endpoint, "--secrets=" + secrets, "vol-1")).isZero();
    assertThat(console.out())
        .contains("PVC      Degraded/ReplicaTimeout: a replica timed out")
        .doesNotContain("***");
  }

  @Test
  void onlyTheControllerGetsSecretsAndNobodySeesThem(@TempDir Path temp) throws IOException {
    Path secrets = Files.writeString(temp.resolve("secrets.yaml"), "userKey: open sesame\n");
    driver
        .controllerCapabilities(ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH)
        .setHealth("vol-1", FakeDriver.entry(DEGRADED, "Login", "with open sesame"));
    assertThat(console.run("preview", endpoint, "--secrets=" + secrets, "vol-1")).isZero();
    assertThat(console.out()).contains("Degraded/Login: with ***").doesNotContain("sesame");
    assertThat(driver.requests(CsiMethods.GET_VOLUME_HEALTH))
        .extracting(ControllerGetVolumeHealthRequest::getSecretsMap)
        .containsOnly(Map.of("userKey", "open sesame"));
    assertThat(driver.requests(CsiMethods.NODE_GET_STORAGE_HEALTH).get(0).getSecretsMap())
        .isEmpty();
  }

  @Test
  void changesAreShownUntilItIsInterrupted() throws InterruptedException {
    driver.healthy("vol-1");
    Thread command = new Thread(() -> console.run("preview", endpoint, "--watch=1", "vol-1"));
    command.start();
    try {
      awaitOutput("storage"); // The last section of a preview.
      driver.setHealth("vol-1", FakeDriver.entry(DEGRADED, "Slow", ""));
      awaitOutput("Degraded/Slow");
    } finally {
      command.interrupt();
    }
    command.join();
  }

  private void awaitOutput(String text) throws InterruptedException {
    while (!console.out().contains(text)) {
      Thread.sleep(20);
    }
  }

  @Test
  void aWatchWithAnIntervalOfZeroStillPauses() throws InterruptedException {
    Thread command = new Thread(() -> console.run("preview", endpoint, "--watch=0"));
    command.start();
    try {
      awaitPolls(1);
      var elapsed = Stopwatch.createStarted();
      // One whole pause lies between the next two polls.
      awaitPolls(driver.calls(CsiMethods.NODE_GET_STORAGE_HEALTH) + 2);
      assertThat(elapsed.elapsed()).isGreaterThanOrEqualTo(Duration.ofSeconds(1));
    } finally {
      command.interrupt();
    }
    command.join(); // Not in finally: a command that never pauses would ignore the interrupt.
  }

  private void awaitPolls(int count) throws InterruptedException {
    while (driver.calls(CsiMethods.NODE_GET_STORAGE_HEALTH) < count) {
      Thread.sleep(20);
    }
  }

  @Test
  void badOptionsAreNamed() {
    assertThat(console.run("preview", "vol-1")).isEqualTo(EXIT_USAGE);
    assertThat(console.err()).startsWith("Missing required option: '--endpoint");
    assertThat(console.run("preview", endpoint, "--inject=true")).isEqualTo(EXIT_USAGE);
    assertThat(console.err()).contains("Unknown option: '--inject=true'");
  }

  @Test
  void v138StoresHealthyAndUnknown() {
    driver.healthy("vol-1").setHealth("vol-3", FakeDriver.entry(FUTURE_STATUS, "Unplugged", ""));
    assertThat(console.run("preview", endpoint, "--kubernetes-version=1.38", "vol-1", "vol-3"))
        .isZero();
    assertThat(console.out())
        .contains(
            "pod      Healthy",
            "pod      Unknown/Unplugged",
            "! Unplugged becomes Unknown",
            "PVC      nothing: not reported",
            "CSINode  StorageHealthy")
        .doesNotContain("nothing is stored", "counts as healthy");
  }

  @Test
  void anUnsupportedVersionIsRejected() {
    assertThat(console.run("preview", endpoint, "--kubernetes-version=1.36")).isEqualTo(EXIT_USAGE);
    assertThat(console.err())
        .contains("option '--kubernetes-version'", "expected 1.37 or 1.38, but was '1.36'");
  }

  @Test
  void aSecretInTheNodesTextsIsRedactedAndNoLineIsForged(@TempDir Path temp) throws IOException {
    Path secrets = Files.writeString(temp.resolve("secrets.yaml"), "userKey: Zq8xT4mw9\n");
    driver.fail(
        CsiMethods.NODE_GET_STORAGE_HEALTH,
        Status.INTERNAL.withDescription("wrong Zq8xT4mw9" + ESCAPE + "[2J\nforged"));

    assertThat(console.run("preview", endpoint, "--secrets=" + secrets)).isZero();
    assertThat(console.out()).contains("wrong ***").doesNotContain("Zq8x", ESCAPE, "\nforged");
  }

  @Test
  void theDriverGetsNoMadeUpPaths() {
    driver.healthy("vol-1");

    assertThat(console.run("preview", endpoint, "vol-1")).isZero();

    assertThat(driver.requests(CsiMethods.NODE_GET_VOLUME_HEALTH))
        .extracting(request -> request.getVolumePublishPath() + request.getStagingTargetPath())
        .containsExactly("");
  }
}

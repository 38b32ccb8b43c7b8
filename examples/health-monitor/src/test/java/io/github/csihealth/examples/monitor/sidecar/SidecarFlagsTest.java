package io.github.csihealth.examples.monitor.sidecar;

import static io.github.csihealth.csi.v1.ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.examples.monitor.RunningProgram;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

/** What the flags of {@code run} make the sidecar do. */
@Isolated("The program configures logging for the JVM.")
class SidecarFlagsTest {

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final FakeDriver driver = FakeDriver.start();
  @TempDir private Path folder;
  private RunningProgram sidecar;

  @AfterEach
  void close() {
    sidecar.close();
    driver.close();
    server.close();
  }

  private void start(String... flags) throws IOException {
    Path kubeconfig = Files.writeString(folder.resolve("config"), server.kubeconfig());
    var all = new ArrayList<>(List.of(flags));
    all.addAll(List.of("--kubeconfig=" + kubeconfig, "--csi-address=" + driver.endpoint()));
    sidecar = new RunningProgram(all.toArray(String[]::new));
  }

  @Test
  void aLeaderThatLosesItsLeaseHalts() throws IOException {
    start(
        "--leader-election",
        "--leader-election-namespace=storage",
        "--leader-election-lease-name=leader",
        "--leader-election-lease-duration=2h",
        "--leader-election-renew-deadline=1h",
        "--leader-election-retry-period=20ms");
    eventually("it renews its Lease", () -> server.requestCount("update", "leases", "") > 2);
    assertThat(server.get("leases", "storage", "leader").orElseThrow())
        .contains("\"leaseDurationSeconds\":7200");

    server.patch("leases", "storage", "leader", "{\"spec\": {\"holderIdentity\": \"other\"}}");

    eventually("it halts", () -> !sidecar.halts().isEmpty());
    assertThat(sidecar.halts()).containsExactly(11);
    assertThat(sidecar.stop().err()).contains("error: Lease storage/leader was lost: exiting");
  }

  @Test
  void aFlagThatHasNoEffectWithTheDriverIsLogged() throws IOException {
    driver.controllerCapabilities(GET_VOLUME_HEALTH);
    start("--missing-volume-condition");
    eventually("it has started", () -> !server.requests().isEmpty());
    assertThat(sidecar.stop().err())
        .containsPattern("WARN .*--missing-volume-condition has no effect, because driver");
  }
}

package io.github.csihealth.examples.monitor.sidecar;

import static io.github.csihealth.csi.v1.ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.testkit.internal.DriverInternals.recordedCalls;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.examples.monitor.MetricsPage;
import io.github.csihealth.examples.monitor.RunningProgram;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.TestSecrets;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the flags of {@code run} make the sidecar do. */
@Isolated("The program configures logging for the JVM.")
class SidecarFlagsTest {

  private static final String CLAIMS = "persistentvolumeclaims";
  private static final VolumeHealthEntry SLOW = FakeDriver.entry(DEGRADED, "DiskSlow", "");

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
    assertThat(sidecar.halts()).containsExactly(Code.LEASE_LOST.number);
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

  @Test
  void aDefaultThatHasNoEffectWithTheDriverIsNotLogged() throws IOException {
    driver.controllerCapabilities(GET_VOLUME_HEALTH);
    start();
    eventually("it has started", () -> !server.requests().isEmpty());
    assertThat(sidecar.stop().err()).doesNotContain("no effect");
  }

  @ParameterizedTest
  @CsvSource({
    // flag,                               is sent
    "--use-volume-secrets=true,            true",
    "--use-volume-secrets=false,           false",
    "--list-volumes-secret=storage/volume, false"
  })
  void theSecretOfAPvIsSentOnlyOnRequest(String flag, boolean isSent) throws IOException {
    driver.controllerCapabilities(GET_VOLUME_HEALTH).healthy("vol-1");
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    TestSecrets.nameSecret(server, "data", "volume");
    TestSecrets.secret(server, "volume", "key", "password");
    start(flag, "--monitor-interval=20ms");
    eventually("it polls the volume", () -> driver.calls(CsiMethods.GET_VOLUME_HEALTH) > 0);
    assertThat(driver.requests(CsiMethods.GET_VOLUME_HEALTH).get(0).getSecretsMap())
        .isEqualTo(isSent ? Map.of("key", "password") : Map.of());
    assertThat(server.requestCount("*", "secrets", "") > 0).isEqualTo(isSent);
  }

  @Test
  void aClaimSelectorExcludesOtherPvcs() throws IOException {
    for (String name : List.of("gold", "other")) {
      server.boundClaim("shop", name, driver.name(), name);
      driver.setHealth(name, SLOW);
    }
    server.patch(CLAIMS, "shop", "gold", "{\"metadata\": {\"labels\": {\"tier\": \"gold\"}}}");
    start("--claim-selector=tier=gold", "--list-volumes-interval=20ms");
    eventually("the fault is stored", () -> !server.claim("shop", "gold").health().isHealthy());
    assertThat(MetricsPage.read(sidecar.port))
        .contains("persistentvolumeclaim=\"gold\"")
        .doesNotContain("persistentvolumeclaim=\"other\"");
  }

  @Test
  void healthIsAnnotatedByDefault() throws IOException {
    server.setVolumeHealthEnabled(false);
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    driver.setHealth("vol-1", SLOW);
    start("--list-volumes-interval=20ms");
    eventually("it is annotated", () -> !server.claim("shop", "data").health().isHealthy());
  }

  @Test
  void annotationsCanBeDisabled() throws IOException {
    server.setVolumeHealthEnabled(false);
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    driver.setHealth("vol-1", SLOW);
    start("--annotate-claims=false", "--list-volumes-interval=20ms");
    eventually("it tries the status", () -> server.requestCount("patch", CLAIMS, "status") > 0);
    awaitPolls();
    assertThat(server.requestCount("patch", CLAIMS, "")).isZero();
  }

  @Test
  void aDeletedVolumeGetsAConditionByDefault() throws IOException {
    server.boundClaim("shop", "data", driver.name(), "deleted");
    start("--central-controller", "--list-volumes-interval=20ms");
    eventually("it is stored", () -> server.list(CLAIMS).toString().contains("VolumeNotFound"));
  }

  @Test
  void theConditionOfADeletedVolumeCanBeDisabled() throws IOException {
    server.boundClaim("shop", "data", driver.name(), "deleted");
    start(
        "--central-controller", "--missing-volume-condition=false", "--list-volumes-interval=20ms");
    eventually("an Event", () -> !server.list("events").isEmpty());
    awaitPolls();
    assertThat(server.requestCount("patch", CLAIMS, "*")).isZero();
  }

  @Test
  void aVolumeThatTheAuditDoesNotFindIsLoggedButGetsNoCondition() throws IOException {
    server.boundClaim("shop", "data", driver.name(), "on-another-node");
    start("--list-volumes-interval=20ms");
    eventually("three calls", () -> driver.calls(CsiMethods.GET_VOLUME_HEALTH) >= 3);
    assertThat(sidecar.stop().err()).containsPattern("on-another-node.*--central-controller");
    assertThat(server.requestCount("patch", CLAIMS, "*")).isZero();
  }

  @Test
  void theAuditCanBeTurnedOff() throws IOException {
    server.boundClaim("shop", "data", driver.name(), "on-another-node");
    start("--audit-size=0", "--list-volumes-interval=20ms");
    awaitPolls();
    assertThat(driver.calls(CsiMethods.GET_VOLUME_HEALTH)).isZero();
  }

  @Test
  void theTimeoutAppliesToHealthCalls() throws IOException {
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    start("--timeout=10h");
    eventually("it polls", () -> driver.calls(CsiMethods.LIST_VOLUME_HEALTH) > 0);
    assertThat(recordedCalls(driver))
        .filteredOn(call -> call.method().contains("ListVolumeHealth"))
        .isNotEmpty()
        .map(call -> call.timeLeft().orElseThrow())
        .allSatisfy(left -> assertThat(left).isBetween(Duration.ofHours(9), Duration.ofHours(10)));
  }

  @Test
  void theHeartbeatCanBeDisabled() throws IOException {
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    driver.setHealth("vol-1", SLOW);
    start("--heartbeat=false", "--list-volumes-interval=20ms");
    eventually("the fault is stored", () -> !server.claim("shop", "data").health().isHealthy());
    awaitPolls();
    sidecar.stop();
    assertThat(server.requestCount("*", "leases", "")).isZero();
  }

  private void awaitPolls() {
    int before = driver.calls(CsiMethods.LIST_VOLUME_HEALTH);
    eventually("more polls", () -> driver.calls(CsiMethods.LIST_VOLUME_HEALTH) > before + 5);
  }
}

package io.github.csihealth.examples.monitor.sidecar;

import static io.github.csihealth.csi.v1.ControllerServiceCapability.RPC.Type.GET_VOLUME_HEALTH;
import static io.github.csihealth.examples.monitor.Permissions.forbid;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.ObjectArrays;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.examples.monitor.Program;
import io.github.csihealth.examples.monitor.RunningProgram;
import io.github.csihealth.examples.monitor.base.ExitException.Code;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.runtime.LeaderElection;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.support.Ports;
import io.grpc.Status;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** The life cycle of the sidecar: when it waits, leads, stands by and exits. */
@Timeout(600)
@Isolated("The program configures logging for the JVM.")
@Tag("slow")
class SidecarTest {

  private static final String CLAIMS = "persistentvolumeclaims";
  private static final VolumeHealthEntry SLOW =
      FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "DiskSlow", "");

  /** A leader releases its Lease once its driver has been unreachable for the lease duration. */
  private static final String[] SHORT_LEASE = {
    "--leader-election",
    "--leader-election-lease-duration=3s",
    "--leader-election-renew-deadline=2900ms",
    "--leader-election-retry-period=100ms"
  };

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final FakeDriver driver = FakeDriver.start();
  @TempDir private Path folder;
  private RunningProgram monitor;

  @AfterEach
  void close() {
    monitor.close();
    driver.close();
    server.close();
  }

  private void start(String... flags) throws IOException {
    startAgainst(server.url(), flags);
  }

  private void startAgainst(String url, String... flags) throws IOException {
    Path kubeconfig =
        Files.writeString(folder.resolve("config"), server.kubeconfig().replace(server.url(), url));
    monitor =
        new RunningProgram(
            ObjectArrays.concat(
                new String[] {
                  "--kubeconfig=" + kubeconfig,
                  "--csi-address=" + driver.endpoint(),
                  "--wait-for-health",
                  "--monitor-interval=50ms"
                },
                flags,
                String.class));
  }

  private String readiness() {
    return page("/readyz");
  }

  /** Returns the body of a page, or an empty string while the sidecar serves none. */
  private String page(String path) {
    var request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + monitor.port + path));
    try {
      return HttpClient.newHttpClient().send(request.build(), BodyHandlers.ofString()).body();
    } catch (IOException | InterruptedException e) {
      return "";
    }
  }

  @ParameterizedTest
  @ValueSource(ints = {429, 500, 503})
  void aBusyServerIsWaitedFor(int status) throws Exception {
    Fault busy = Fault.status(status, "Busy").withMessage("too many requests");
    server.failNext(Integer.MAX_VALUE, request -> true, busy);
    start();
    eventually("the probe says why", () -> readiness().contains(status + " too many requests"));
    server.clearFaults();
    server.failNext(2, ApiRequest.matching("list", CLAIMS, ""), busy);
    eventually("it is ready", () -> readiness().startsWith("ok"));
    Program program = monitor.stop();
    assertThat(program.code()).isZero();
    assertThat(program.err().lines().filter(line -> line.contains("waiting for the API server")))
        .hasSize(1);
  }

  @Test
  void anUnreachableServerIsWaitedFor() throws Exception {
    startAgainst("http://127.0.0.1:" + Ports.free());
    eventually("the probe says why", () -> readiness().contains("waiting for the API server: "));
    assertThat(monitor.stop().code()).isZero();
  }

  /**
   * The default names differ if the driver's name has a hyphen, so a warning gives the flag with
   * which both sidecars share a Lease. With an upper-case letter, upstream's name is invalid, so
   * there is nothing to share.
   */
  @ParameterizedTest
  @CsvSource({
    // driver,             name in the flag, warns
    "csi-disk.example.com, '',               true",
    "csi-disk.example.com, mine,             false",
    "disk.example.com,     '',               false",
    "Disk.example.com,     '',               false"
  })
  void aLeaseThatDiffersFromUpstreamIsLogged(String name, String lease, boolean warns)
      throws Exception {
    driver.named(name);
    start("--leader-election", "--leader-election-lease-name=" + lease);
    eventually("it is ready", () -> readiness().startsWith("ok"));
    assertThat(monitor.stop().err().lines().filter(line -> line.contains("both sidecars")))
        .hasSize(warns ? 1 : 0)
        .allMatch(line ->
            line.contains(
                "--leader-election-lease-name=external-health-monitor-leader-csi-disk-example-com "));
  }

  /** As with a client certificate from another authority. */
  @Test
  void anAnonymousReplicaExitsInsteadOfStandingBy() throws Exception {
    server.failNext(
        Integer.MAX_VALUE,
        request -> true,
        Fault.status(403, "Forbidden").withMessage("User \"system:anonymous\" cannot"));
    start("--leader-election");
    Program program = monitor.awaitExit();
    assertThat(program.code()).isEqualTo(Code.NO_PERMISSION.number);
    assertThat(program.err()).contains("system:anonymous\" cannot [", "]): check --kubeconfig");
  }

  @Test
  void aDriverThatIsReplacedEndsTheSidecar() throws Exception {
    start("--list-volumes-interval=20ms");
    eventually("it polls", () -> driver.calls(CsiMethods.LIST_VOLUME_HEALTH) > 0);
    driver.named("other.example.com");
    Program program = monitor.awaitExit();
    assertThat(program.code()).isEqualTo(Code.OTHER_DRIVER.number);
    assertThat(program.err())
        .contains("replaced by driver other.example.com on " + driver.endpoint());
  }

  @Test
  void aRejectedAccessReviewDoesNotStopTheSidecar() throws Exception {
    // The first object that the sidecar creates is its access review.
    server.failNext(
        1, ApiRequest.matching("create", ApiRequest.ANY, ""), Fault.status(403, "Forbidden"));
    start();
    eventually("it is ready", () -> readiness().startsWith("ok"));
    assertThat(monitor.stop().code()).isZero();
  }

  @Test
  void aFaultIsStoredAndTheErrorLoggedIfProbeFailsFromTheStart() throws Exception {
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    driver.setHealth("vol-1", SLOW);
    driver.fail(CsiMethods.PROBE, Status.FAILED_PRECONDITION.withDescription("array 2 is down"));
    start();
    eventually("health is stored", () -> !server.claim("shop", "data").health().isHealthy());
    assertThat(monitor.stop().err()).contains("Probe fails (FAILED_PRECONDITION: array 2 is down)");
  }

  @Test
  void aDriverThatDoesNotReportHealthIsWaitedFor() throws Exception {
    driver.controllerCapabilities(); // None.
    start();
    eventually(
        "the probe says why",
        () -> readiness().contains("waiting for a driver that reports health"));
    driver.controllerCapabilities(GET_VOLUME_HEALTH);
    eventually("it is ready", () -> readiness().startsWith("ok"));
    assertThat(monitor.stop().code()).isZero();
  }

  /** So only one replica leads while a selector is rolled out. */
  @Test
  void aSelectorRenamesTheHeartbeatButNotTheLeadersLease() throws Exception {
    String selector = "volume-health!=off";
    start("--leader-election", "--claim-selector=" + selector);
    eventually("both Leases exist", () -> server.list("leases").size() == 2);
    assertThat(server.list("leases").toString())
        .contains('"' + LeaderElection.defaultLeaseName(driver.name()) + '"')
        .contains(Heartbeat.leaseName(driver.name(), selector))
        .doesNotContain(Heartbeat.leaseName(driver.name(), /* shard= */ ""));
  }

  @Test
  void aLeaderKeepsItsLeaseWhileItsDriverRestarts() throws Exception {
    start(
        "--leader-election",
        "--leader-election-lease-duration=2h",
        "--leader-election-renew-deadline=1h",
        "--leader-election-retry-period=100ms");
    awaitRenewals();
    driver.stop();
    awaitRenewals();
    int calls = driver.calls(CsiMethods.GET_PLUGIN_INFO);
    driver.restart();
    // The sidecar keeps checking the driver. A second call shows that it went on after the first.
    eventually("it reconnects", () -> driver.calls(CsiMethods.GET_PLUGIN_INFO) > calls + 1);
    assertThat(leaderLease()).contains("holderIdentity", "\"leaseTransitions\":0");
    assertThat(monitor.stop().code()).isZero();
    assertThat(leaderLease()).doesNotContain("holderIdentity");
    assertThat(monitor.halts()).isEmpty();
  }

  @Test
  void aReplicaLeadsOnlyWhileItHasADriver() throws Exception {
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    driver.setHealth("vol-1", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Slow", ""));
    start(SHORT_LEASE);
    String leaderMetric = "csi_health_monitor_leader{driver_name=\"" + driver.name() + "\"} ";
    try {
      eventually("health is stored", () -> !server.claim("shop", "data").health().isHealthy());
      stopDriverAndAwaitRelease();
      assertThat(readiness()).startsWith("waiting for the driver");
      assertThat(page("/healthz")).startsWith("ok");
      assertThat(page("/metrics")).contains(leaderMetric + "0").doesNotContain("Degraded");
      assertThat(leaderLease()).doesNotContain("holderIdentity");

      driver.healthy("vol-1").restart();
      eventually("it writes again", () -> server.claim("shop", "data").health().isHealthy());
      eventually("it is ready", () -> readiness().equals("ok\n"));
      eventually("it leads", () -> page("/metrics").contains(leaderMetric + "1"));
    } finally {
      assertThat(monitor.stop().code()).isZero();
    }
  }

  @Test
  void aRecoveryWhileTheDriverWasLostIsAnnouncedWithoutListingEvents() throws Exception {
    server.setVolumeHealthEnabled(false);
    forbid(server, "list", "events");
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    driver.setHealth("vol-1", SLOW);
    start(SHORT_LEASE);
    try {
      eventually(
          "a Warning", () -> server.list("events").toString().contains("VolumeHealthAbnormal"));
      stopDriverAndAwaitRelease();
      driver.healthy("vol-1").restart();
      eventually(
          "a recovery", () -> server.list("events").toString().contains("VolumeHealthRecovered"));
    } finally {
      assertThat(monitor.stop().code()).isZero();
    }
  }

  @ParameterizedTest
  @CsvSource({
    // flags,                                is found
    "--leader-election,                      false",
    "--central-controller,                   true",
    "--leader-election --central-controller, true",
    "--leader-election=false,                false"
  })
  void onlyACentralControllerFindsAVolumeDeletedBeforeStartup(String flags, boolean isFound)
      throws Exception {
    // The driver does not know this volume.
    server.boundClaim("shop", "data", driver.name(), "deleted");
    start((flags + " --list-volumes-interval=20ms").split(" "));
    try {
      if (isFound) {
        eventually("it is stored", () -> !server.claim("shop", "data").health().isHealthy());
      } else {
        eventually("it is audited", () -> driver.calls(CsiMethods.GET_VOLUME_HEALTH) > 3);
        assertThat(server.claim("shop", "data").health().isHealthy()).isTrue();
        assertThat(server.list("events")).isEmpty();
      }
    } finally {
      assertThat(monitor.stop().code()).isZero();
    }
  }

  @Test
  void decisionsAreLoggedAtVerbosityFour() throws Exception {
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    driver.setHealth("vol-1", SLOW);
    start("--v=4");
    eventually("it is stored", () -> !server.claim("shop", "data").health().isHealthy());
    assertThat(monitor.stop().err())
        .containsPattern("DEBUG .*PVC shop/data: WRITE \\{.*\"reason\":\"DiskSlow\"");
  }

  /**
   * With a short renew deadline, a pause of the JVM can make the leader lose its Lease before it
   * would release it. The outage is then repeated.
   */
  private void stopDriverAndAwaitRelease() {
    for (int attempt = 0; attempt < 5; attempt++) {
      int losses = monitor.halts().size();
      awaitRenewals();
      driver.stop();
      eventually(
          "the Lease is released or lost",
          () -> !leaderLease().contains("holderIdentity") || monitor.halts().size() > losses);
      if (monitor.halts().size() == losses) {
        return;
      }
      driver.restart();
    }
    throw new AssertionError("the sidecar halts whenever its driver stops");
  }

  /** Waits for three more renewals of the leader's Lease. */
  private void awaitRenewals() {
    long renewals = leaseUpdates();
    eventually("it keeps renewing", () -> leaseUpdates() > renewals + 2);
  }

  private String leaderLease() {
    return server.list("leases").stream()
        .filter(lease -> lease.contains('"' + LeaderElection.defaultLeaseName(driver.name()) + '"'))
        .findFirst()
        .orElseThrow();
  }

  private long leaseUpdates() {
    return server.requests().stream()
        .filter(ApiRequest.matching("update", "leases", ""))
        .filter(request -> request.name().contains("leader"))
        .count();
  }
}

package io.github.csihealth.compatibility;

import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DATA_LOSS;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.Fabric8;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.LeaderElection;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/**
 * The monitor continues what was stored in formats 1 and 2: a status and a Lease, and then
 * annotations. Clusters hold these fixtures, so never change one: add another for a new format.
 */
@Timeout(600)
class StoredFormats1And2Test {

  private static final String DRIVER = "disk.csi.example.com";

  private static final String VOLUME =
      """
      {"kind": "PersistentVolume", "metadata": {"name": "pv-1"},
       "spec": {"csi": {"driver": "%s", "volumeHandle": "vol-1"},
                "claimRef": {"namespace": "shop", "name": "orders", "uid": "uid-1"}},
       "status": {"phase": "Bound"}}
      """;

  private static final String FORMAT_1_STATUS =
      """
      {"kind": "PersistentVolumeClaim",
       "metadata": {"namespace": "shop", "name": "orders", "uid": "uid-1"},
       "spec": {"volumeName": "pv-1"},
       "status": {"phase": "Bound", "healthStatus": {
         "healthConditions": [
           {"status": "DataLoss", "reason": "BlocksLost", "message": "3 blocks"},
           {"status": "Inaccessible", "reason": "PathLost", "message": "no path"},
           {"status": "Degraded", "reason": "DiskSlow"}],
         "lastTransitionTime": "2026-01-02T03:04:05Z"}}}
      """;

  private static final String FORMAT_1_LEASE =
      """
      {"apiVersion": "coordination.k8s.io/v1", "kind": "Lease",
       "metadata": {"namespace": "shop",
                    "name": "external-health-monitor-leader-disk-csi-example-com"},
       "spec": {"holderIdentity": "released_5b1c6f0e-7a52-4d0b-9c3e-2f8a41d6e790",
                "leaseDurationSeconds": 1, "leaseTransitions": 4,
                "acquireTime": "2026-01-02T03:00:00.123456Z",
                "renewTime": "2026-01-02T03:04:05.123456Z"}}
      """;

  private static final String FORMAT_2_ANNOTATIONS =
      """
      {"kind": "PersistentVolumeClaim",
       "metadata": {"namespace": "shop", "name": "orders", "uid": "uid-1", "annotations": {
         "csihealth.github.io/health-claim-uid": "uid-1",
         "csihealth.github.io/health": "{\\"healthConditions\\":[\
      {\\"status\\":\\"DataLoss\\",\\"reason\\":\\"BlocksLost\\",\\"message\\":\\"3 blocks\\"},\
      {\\"status\\":\\"Inaccessible\\",\\"reason\\":\\"PathLost\\",\\"message\\":\\"no path\\"},\
      {\\"status\\":\\"Degraded\\",\\"reason\\":\\"DiskSlow\\"}],\
      \\"lastTransitionTime\\":\\"2026-01-02T03:04:05Z\\"}"}},
       "spec": {"volumeName": "pv-1"},
       "status": {"phase": "Bound"}}
      """;

  private static final String CLAIMS = "persistentvolumeclaims";

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  @AutoClose private final FakeDriver driver = FakeDriver.start().named(DRIVER);

  @AutoClose
  private final KubernetesClient client =
      new KubernetesClientBuilder().withConfig(Config.fromKubeconfig(server.kubeconfig())).build();

  private final HealthMonitor.Builder options =
      HealthMonitor.builder(Fabric8.api(client), DRIVER)
          .source(CsiSource.of(driver.channel()))
          .interval(ofMillis(10));
  private HealthMonitor monitor;

  @BeforeEach
  void failVolume() {
    server.create(VOLUME.formatted(DRIVER));
    driver.setHealth(
        "vol-1",
        entry(DATA_LOSS, "BlocksLost", "3 blocks"),
        entry(INACCESSIBLE, "PathLost", "no path"),
        entry(DEGRADED, "DiskSlow", ""));
  }

  @AfterEach
  void stopMonitor() {
    monitor.close();
  }

  @Test
  void theStatusIsContinued() {
    Claim stored = startMonitorOn(FORMAT_1_STATUS);
    assertThat(claim()).isEqualTo(stored);
    assertThat(server.requestCount("patch", CLAIMS, "status")).isZero();
    assertRecoveryIsStored();
  }

  @Test
  void annotationsAreContinued() {
    options.annotations(true);
    server.setVolumeHealthEnabled(false);
    Claim stored = startMonitorOn(FORMAT_2_ANNOTATIONS);
    assertThat(claim().annotations()).isEqualTo(stored.annotations());
    assertThat(server.requestCount("patch", CLAIMS, "status"))
        .as("probes of the feature gate")
        .isLessThanOrEqualTo(1);
    assertThat(server.requestCount("patch", CLAIMS, "")).isZero();
    assertRecoveryIsStored();
  }

  @Test
  void annotationsMoveToTheStatusIfTheFeatureGateIsEnabled() {
    options.annotations(true);
    Claim stored = startMonitorOn(FORMAT_2_ANNOTATIONS);
    eventually("health has moved", () -> claim().place() == HealthPlace.STATUS);
    assertThat(claim().health()).isEqualTo(stored.health());
    assertRecoveryIsStored();
  }

  @Test
  void anExpiredLeaseIsTakenOver() throws Exception {
    server.create(FORMAT_1_LEASE);
    var election =
        LeaderElection.in("shop").withTiming(ofSeconds(30), ofSeconds(20), ofMillis(100));
    monitor = options.leaderElection(election).withoutHeartbeat().start();
    eventually("it leads", monitor::isLeader);
    assertThat(server.list("leases"))
        .singleElement()
        .asString()
        .contains("\"leaseTransitions\":5")
        .doesNotContain("released_");
  }

  /** Stores the PVC, asserts that it is read, and lets a monitor poll. Returns the stored PVC. */
  private Claim startMonitorOn(String fixture) {
    Claim stored = Claim.parse(server.create(fixture));
    assertThat(stored.problems()).isEmpty();
    assertThat(stored.health().lastTransitionTime()).isEqualTo("2026-01-02T03:04:05Z");
    assertThat(stored.health().conditions())
        .map(each -> each.status().name() + "/" + each.reason() + "/" + each.message())
        .containsExactlyInAnyOrder(
            "DATA_LOSS/BlocksLost/3 blocks", "INACCESSIBLE/PathLost/no path", "DEGRADED/DiskSlow/");
    monitor = options.heartbeat("storage").start();
    eventually("it has polled several times", () -> driver.calls(LIST_VOLUME_HEALTH) > 5);
    return stored;
  }

  private void assertRecoveryIsStored() {
    driver.healthy("vol-1");
    eventually("the PVC recovers", () -> claim().health().conditions().isEmpty());
    eventually("the annotations are removed", () -> claim().annotations().isEmpty());
  }

  private Claim claim() {
    return server.claim("shop", "orders");
  }
}

package io.github.csihealth.examples.remediator;

import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_DEGRADED;
import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_UNREACHABLE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthSchedulingPolicy;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ClaimHealthWriter;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.kubelet.FakeKubelet;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The user stories of KEP-1432. */
@Timeout(600)
class UserStoriesTest {

  private static final Instant NOW = Instant.now();

  @AutoClose private final InMemoryApiServer cluster = InMemoryApiServer.start();
  @AutoClose private final FakeDriver driver = FakeDriver.start();
  @AutoClose private final FakeDriver otherDriver = FakeDriver.start().named("files.example.com");

  @Test
  void story1AnOwnerLearnsThatTheVolumeWasDeletedOutOfBand() {
    cluster.boundClaim("shop", "orders", driver.name(), "vol-1");

    driverReportsNotFound("vol-1");
    healthMonitorPolls(driver, NOW);

    assertThat(ownerReadsClaim("orders")).containsExactly("Inaccessible/VolumeNotFound");
  }

  @Test
  void story2PodsAvoidTheNodesThatCannotReachTheStorage() {
    cluster.boundClaim("shop", "orders", driver.name(), "vol-1");

    kubeletPolls("rack-1");
    driverReportsUnreachableStorage();
    kubeletPolls("rack-2");
    healthMonitorPolls(driver, NOW);

    assertThat(ownerReadsClaim("orders")).isEmpty();
    assertThat(schedulerAvoids("rack-1", "orders")).isFalse();
    assertThat(schedulerAvoids("rack-2", "orders")).isTrue();
  }

  @Test
  void story3ADatabaseOperatorLearnsThatALocalVolumeIsDegraded() {
    cluster.boundClaim("shop", "data", driver.name(), "vol-1");
    cluster.runPod("shop", "db-0", "node-1", "data");

    driver.setHealth("vol-1", entry(DEGRADED, "PartialActivation", ""));
    driver.setStorageHealth(storage(STORAGE_DEGRADED, "PhysicalVolumeMissing"));

    kubeletPolls("node-1");

    assertThat(operatorReadsPod("db-0")).containsExactly("Degraded/PartialActivation");
    assertThat(operatorReadsNode("node-1"))
        .containsExactly("StorageDegraded/PhysicalVolumeMissing");
  }

  @Test
  void story3ADatabaseOperatorLearnsThatALocalVolumeIsInaccessible() {
    cluster.boundClaim("shop", "data", driver.name(), "vol-1");
    cluster.runPod("shop", "db-0", "node-1", "data");

    driver.setHealth("vol-1", entry(INACCESSIBLE, "ThinPoolOutOfDataSpace", ""));
    kubeletPolls("node-1");

    assertThat(operatorReadsPod("db-0")).containsExactly("Inaccessible/ThinPoolOutOfDataSpace");
  }

  @Test
  void story4OneDashboardShowsTheVolumesOfAllDrivers() {
    cluster.boundClaim("shop", "orders", driver.name(), "vol-1");
    cluster.boundClaim("shop", "pictures", otherDriver.name(), "share-1");
    cluster.boundClaim("shop", "logs", otherDriver.name(), "share-2");

    driver.setHealth("vol-1", entry(INACCESSIBLE, "PathDown", ""));
    otherDriver.setHealth("share-1", entry(INACCESSIBLE, "ServerDown", ""));
    otherDriver.setHealth("share-2", entry(DEGRADED, "Slow", ""));
    healthMonitorPolls(driver, NOW);
    healthMonitorPolls(otherDriver, NOW);

    assertThat(dashboardShows("Inaccessible")).containsExactly("orders", "pictures");
  }

  @Test
  void story5ADatabaseGetsANewVolumeWhenItsDiskFails() throws Exception {
    FakeDriver localDriver = driver.named(Database.DRIVER);
    try (var client = Clients.of(cluster.kubeconfig())) {
      var database = new Database(client);
      database.start("db-0", RemediatorFixture.CONSENT);
      String failed = database.volumeName("db-0");

      localDriver.setHealth(database.volumeHandle("db-0"), entry(INACCESSIBLE, "DiskFailure", ""));
      healthMonitorPolls(localDriver, NOW.minus(Duration.ofMinutes(6)));
      var remediator =
          RunningRemediator.start(
              cluster,
              Duration.ofMillis(20),
              "--act",
              "--settle-time=0s",
              RemediatorFixture.WITHOUT_HEARTBEAT);
      database.runClusterUntil(() -> database.eventReasons().contains("VolumeReplaced"));
      remediator.stop();

      database.startPod("db-0");
      database.runClusterUntil(() -> database.volumeName("db-0") != null);
      assertThat(database.volumeName("db-0")).isNotEqualTo(failed);
      assertThat(ownerReadsClaim("data-db-0")).isEmpty();
    }
  }

  // The actors

  private void driverReportsNotFound(String volume) {
    driver.setHealth(volume, entry(INACCESSIBLE, "VolumeNotFound", ""));
  }

  private void driverReportsUnreachableStorage() {
    driver.setStorageHealth(storage(STORAGE_UNREACHABLE, "NetworkPartition"));
  }

  private static StorageBackendHealth storage(StorageHealthErrorType status, String reason) {
    return StorageBackendHealth.newBuilder().setStatus(status).setReason(reason).build();
  }

  /** Polls the driver and patches the PVCs once, as the sidecar of its controller does. */
  private void healthMonitorPolls(FakeDriver driver, Instant now) {
    List<PersistentVolume> volumes =
        cluster.list("persistentvolumes").stream().map(PersistentVolume::parse).toList();
    var reports =
        HealthPoller.on(driver.channel())
            .poll(volumes.stream().map(PersistentVolume::volumeHandle).toList(), List.of());
    var writer = ClaimHealthWriter.forDriver(driver.name());
    for (String json : cluster.list("persistentvolumeclaims")) {
      Claim claim = Claim.parse(json);
      String volume = cluster.get("persistentvolumes", "", claim.volumeName()).orElseThrow();
      writer
          .plan(json, volume, reports, now)
          .write()
          .ifPresent(write -> {
            String name = claim.name();
            String response =
                cluster.patchStatus("persistentvolumeclaims", "shop", name, write.body());
            write.completed(200, Map.of(), response);
          });
    }
  }

  private void kubeletPolls(String node) {
    assertThat(FakeKubelet.of(node, driver.channel(), cluster).poll()).as("problems").isEmpty();
  }

  private List<String> ownerReadsClaim(String name) {
    String json = cluster.get("persistentvolumeclaims", "shop", name).orElseThrow();
    return names(Claim.parse(json).health());
  }

  private static List<String> names(VolumeHealthStatus health) {
    return health.conditions().stream().map(Object::toString).toList();
  }

  private List<String> operatorReadsPod(String name) {
    Pod pod = Pod.parse(cluster.get("pods", "shop", name).orElseThrow());
    return names(pod.volumeHealth().get("data"));
  }

  private List<String> operatorReadsNode(String name) {
    CsiNode node = CsiNode.parse(cluster.get("csinodes", "", name).orElseThrow());
    return node.storageHealth().get(driver.name()).conditions().stream()
        .map(condition -> condition.status().value() + "/" + condition.reason())
        .toList();
  }

  private boolean schedulerAvoids(String node, String claim) {
    var policy =
        HealthSchedulingPolicy.parse(
            """
            {"metadata": {"name": "%s"},
             "spec": {"healthSchedulingPolicy": {"rules": [{"status": "StorageUnreachable"}]}}}
            """
                .formatted(driver.name()));
    String volume =
        Claim.parse(cluster.get("persistentvolumeclaims", "shop", claim).orElseThrow())
            .volumeName();
    return policy.avoids(
        CsiNode.parse(cluster.get("csinodes", "", node).orElseThrow()),
        PersistentVolume.parse(cluster.get("persistentvolumes", "", volume).orElseThrow()));
  }

  /** The PVCs that have a condition of this status, whatever their driver. */
  private List<String> dashboardShows(String status) {
    return cluster.list("persistentvolumeclaims").stream()
        .map(Claim::parse)
        .filter(claim ->
            claim.health().conditions().stream()
                .anyMatch(condition -> condition.status().value().equals(status)))
        .map(Claim::name)
        .toList();
  }
}

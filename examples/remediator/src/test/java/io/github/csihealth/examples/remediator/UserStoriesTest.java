package io.github.csihealth.examples.remediator;

import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_DEGRADED;
import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_UNREACHABLE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE;
import static io.github.csihealth.testkit.driver.FakeDriver.entry;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.client.Config;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientBuilder;
import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.StorageHealthErrorType;
import io.github.csihealth.model.Claim;
import io.github.csihealth.model.CsiNode;
import io.github.csihealth.model.HealthSchedulingPolicy;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.Pod;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.reconcile.ClaimHealthWriter;
import io.github.csihealth.reconcile.HealthReconciler;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The user stories of KEP-1432. */
@Timeout(600)
class UserStoriesTest {

  private static final Instant NOW = Instant.now();

  private final InMemoryApiServer cluster = InMemoryApiServer.start();
  private final FakeDriver driver = FakeDriver.start();
  private final FakeDriver otherDriver = FakeDriver.start().named("files.example.com");

  @AfterEach
  void stop() {
    driver.close();
    otherDriver.close();
    cluster.close();
  }

  @Test
  void story1AnOwnerLearnsThatTheVolumeWasDeletedOutOfBand() {
    cluster.boundClaim("shop", "orders", driver.name(), "vol-1");

    storageAdminDeletes("vol-1");
    healthMonitorPolls(driver, NOW);

    assertThat(ownerReadsClaim("orders")).containsExactly("Inaccessible/VolumeNotFound");
  }

  @Test
  void story2PodsAvoidTheNodesThatCannotReachTheStorage() {
    cluster.boundClaim("shop", "orders", driver.name(), "vol-1");
    addNode("rack-1");
    addNode("rack-2");

    kubeletAsksForStorage("rack-1");
    networkFails();
    kubeletAsksForStorage("rack-2");
    healthMonitorPolls(driver, NOW);

    assertThat(ownerReadsClaim("orders")).isEmpty();
    assertThat(schedulerAvoids("rack-1", "orders")).isFalse();
    assertThat(schedulerAvoids("rack-2", "orders")).isTrue();
  }

  @Test
  void story3ADatabaseOperatorLearnsThatALocalVolumeIsDegraded() {
    addNode("node-1");
    addPod("db-0");

    driver.setHealth("vol-1", entry(DEGRADED, "PartialActivation", ""));
    driver.setStorageHealth(storage(STORAGE_DEGRADED, "PhysicalVolumeMissing"));
    kubeletAsksForVolume("db-0", "vol-1");
    kubeletAsksForStorage("node-1");

    assertThat(operatorReadsPod("db-0")).containsExactly("Degraded/PartialActivation");
    assertThat(operatorReadsNode("node-1"))
        .containsExactly("StorageDegraded/PhysicalVolumeMissing");
  }

  @Test
  void story3AVolumeThatWasNeverMountedHasHealthToo() {
    addPod("db-0");

    driver.setHealth("vol-1", entry(INACCESSIBLE, "ThinPoolOutOfDataSpace", ""));
    kubeletAsksForVolume("db-0", "vol-1");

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
    try (var client = client()) {
      var database = new Database(client);
      database.start("db-0", Map.of(Remediator.REPLACE_AFTER, "5m"));
      String failed = database.claim("db-0").getSpec().getVolumeName();

      localDriver.setHealth(database.volumeHandle("db-0"), entry(INACCESSIBLE, "DiskFailure", ""));
      healthMonitorPolls(localDriver, NOW.minus(Duration.ofMinutes(6)));
      var remediator =
          RunningRemediator.start(cluster, Duration.ofMillis(20), "--act", "--settle-time=0s");
      database.await(() -> database.events().contains("VolumeReplaced"));
      remediator.stop();

      database.startPod("db-0");
      database.await(() -> database.claim("db-0").getSpec().getVolumeName() != null);
      assertThat(database.claim("db-0").getSpec().getVolumeName()).isNotEqualTo(failed);
      assertThat(ownerReadsClaim("data-db-0")).isEmpty();
    }
  }

  // The actors

  private void storageAdminDeletes(String volume) {
    driver.setHealth(volume, entry(INACCESSIBLE, "VolumeNotFound", ""));
  }

  private void networkFails() {
    driver.setStorageHealth(storage(STORAGE_UNREACHABLE, "NetworkPartition"));
  }

  private static StorageBackendHealth storage(StorageHealthErrorType status, String reason) {
    return StorageBackendHealth.newBuilder().setStatus(status).setReason(reason).build();
  }

  /** The sidecar of a driver's controller. */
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
          .ifPresent(
              write -> {
                String name = claim.name();
                String answer =
                    cluster.patchStatus("persistentvolumeclaims", "shop", name, write.body());
                write.completed(200, Map.of(), answer);
              });
    }
  }

  private void kubeletAsksForVolume(String pod, String volume) {
    var request = NodeGetVolumeHealthRequest.newBuilder().setVolumeId(volume).build();
    var answer = NodeGrpc.newBlockingStub(driver.channel()).nodeGetVolumeHealth(request);
    VolumeHealthStatus health =
        HealthReconciler.reconcile(
            VolumeHealthStatus.ABSENT, HealthMapping.toReport(answer.getVolumeHealth()), NOW);
    cluster.patchStatus(
        "pods", "shop", pod, "{\"status\": {\"volumeHealth\": [" + health.toJson("data") + "]}}");
  }

  private void kubeletAsksForStorage(String node) {
    var request = NodeGetStorageHealthRequest.getDefaultInstance();
    var answer = NodeGrpc.newBlockingStub(driver.channel()).nodeGetStorageHealth(request);
    StorageHealthStatus health =
        HealthReconciler.reconcile(StorageHealthStatus.ABSENT, HealthMapping.toReport(answer), NOW);
    cluster.patchStatus(
        "csinodes",
        "",
        node,
        "{\"status\": {\"storageHealth\": [" + health.toJson(driver.name()) + "]}}");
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

  /** Which claims have a condition of this status, whatever their driver. */
  private List<String> dashboardShows(String status) {
    return cluster.list("persistentvolumeclaims").stream()
        .map(Claim::parse)
        .filter(
            claim ->
                claim.health().conditions().stream()
                    .anyMatch(condition -> condition.status().value().equals(status)))
        .map(Claim::name)
        .toList();
  }

  private KubernetesClient client() {
    return new KubernetesClientBuilder()
        .withConfig(Config.fromKubeconfig(cluster.kubeconfig()))
        .build();
  }

  private void addNode(String name) {
    cluster.create(
        """
        {"kind": "CSINode", "metadata": {"name": "%s"}, "spec": {"drivers": [{"name": "%s"}]}}
        """
            .formatted(name, driver.name()));
  }

  private void addPod(String name) {
    cluster.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "%s"},
         "spec": {"volumes": [{"name": "data"}]}}
        """
            .formatted(name));
  }
}

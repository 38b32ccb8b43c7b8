package io.github.csihealth.endtoend;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.apiserver.KubeApiServer.NODE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.fabric8.kubernetes.api.model.PersistentVolumeClaim;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.storage.CSINode;
import io.github.csihealth.model.HealthPlace;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatusType;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * The end-to-end tests that KEP-1432 plans, and more of what it promises. Its words are in quotes.
 * The name of this class keeps it out of the usual build: {@code .ci/end-to-end} runs it.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(900)
class Kep1432TestPlan {

  private static final String APP = "app";
  private static final VolumeHealthCondition REPLICA_DOWN =
      new VolumeHealthCondition(DEGRADED, "ReplicaDown", "1 of 3 replicas is down");
  private static final StorageHealthCondition PATH_LOST =
      new StorageHealthCondition(STORAGE_DEGRADED, "PathLost", "1 of 2 paths is lost");

  /** The logs of a run that failed stay there. */
  @TempDir(cleanup = CleanupMode.ON_SUCCESS)
  private static Path folder;

  @AutoClose private Cluster cluster;
  private FolderDriver driver;

  @BeforeAll
  @Timeout(900)
  void startPod() throws Exception {
    cluster = new Cluster(folder);
    driver = cluster.driver();
    Path data = driver.create(APP);
    cluster.createPod(APP);
    eventually("the pod uses its volume", () -> Files.exists(data.resolve("hello")));
    // The kubelet stores the phase later, which a test would count as a health write.
    awaitRunning(APP);
  }

  /** "Recovery clears the condition." */
  @AfterEach
  void recoveryClearsAllConditions() throws IOException {
    driver.reportHealthy(APP);
    driver.reportHealthyStorage();
    awaitHealthyVolume(APP);
    awaitHealthyStorage();
  }

  /**
   * "Volume-side enums (Inaccessible, DataLoss, Degraded) injected via the hostpath driver: verify
   * each surfaces on pvc.status.healthStatus and pod.status.volumeHealth, then recovery clears the
   * condition."
   */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "UNKNOWN")
  void eachVolumeStatusSurfacesOnClaimAndPod(VolumeHealthStatusType status) throws IOException {
    var condition = new VolumeHealthCondition(status, "Injected", "by a test");
    driver.report(APP, condition);
    awaitVolumeHealth(APP, condition);
  }

  /**
   * "Backend-side enums (StorageUnreachable, StorageDegraded) injected via the hostpath driver:
   * verify each surfaces on csinode.status.storageHealth, then recovery clears."
   */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "UNKNOWN")
  void eachStorageStatusSurfacesOnCsiNode(StorageHealthStatusType status) throws IOException {
    var condition = new StorageHealthCondition(status, "Injected", "by a test");
    driver.reportStorage(condition);
    awaitStorageHealth(condition);
  }

  /** "Both forms are first-class conditions, not collisions." */
  @Test
  void oneStatusWithTwoReasonsIsTwoConditions() throws IOException {
    var latency = new VolumeHealthCondition(DEGRADED, "HighLatency", "5 s");
    var multipath = new VolumeHealthCondition(DEGRADED, "MultipathLoss", "1 of 2 paths");
    driver.report(APP, latency, multipath);
    awaitVolumeHealth(APP, latency, multipath);
  }

  /**
   * "As long as volumes remain unhealthy with same (status,reason) - no further writes will be made
   * to the API server."
   */
  @Test
  void theSameReportIsWrittenOnce() throws IOException {
    injectFaultsAndAwaitThem();
    List<String> versions = cluster.versions(APP);
    awaitKubeletCalls("NodeGetVolumeHealth", "OK");
    awaitKubeletCalls("NodeGetStorageHealth", "OK");
    assertThat(cluster.versions(APP)).isEqualTo(versions);
  }

  /** "A failed RPC is not a recovery." */
  @Test
  void aKilledDriverClearsNothing() throws IOException {
    injectFaultsAndAwaitThem();
    driver.kill();
    try {
      driver.reportHealthy(APP);
      driver.reportHealthyStorage();
      awaitKubeletCalls("NodeGetCapabilities", "Unavailable");
      assertThatFaultsAreStored();
    } finally {
      driver.start();
    }
  }

  @Test
  void aRestartedKubeletKeepsTheFaults() throws Exception {
    injectFaultsAndAwaitThem();
    cluster.stopKubelet();
    cluster.startKubelet(/* volumeHealth= */ true);
    awaitKubeletCalls("NodeGetVolumeHealth", "OK");
    awaitKubeletCalls("NodeGetStorageHealth", "OK");
    assertThatFaultsAreStored();
  }

  /**
   * "NodeGetVolumeHealth lets the driver report {status: INACCESSIBLE, reason:
   * ThinPoolOutOfDataSpace} even for volumes that never reached a mounted state."
   */
  @Test
  void aVolumeThatWasNeverMountedReportsHealth() throws IOException {
    var full = new VolumeHealthCondition(INACCESSIBLE, "ThinPoolOutOfDataSpace", "no space left");
    Path data = driver.create("full");
    Files.delete(data); // Without this folder, the volume cannot be mounted.
    driver.report("full", full);
    cluster.createPod("full");
    awaitVolumeHealth("full", full);
    assertThat(cluster.phase("full")).isEqualTo("Pending");

    Files.createDirectory(data);
    driver.reportHealthy("full");
    awaitHealthyVolume("full");
    awaitRunning("full");
  }

  /**
   * "Disabling the feature gate stops new writes to the new fields." "Existing values on disk are
   * preserved until the next write." If it is enabled again, "probing resumes" and "stale values
   * from before the rollback are overwritten". This holds also if only the API server disables it,
   * since "every skew combination degrades cleanly".
   */
  @ParameterizedTest(name = "in the kubelet it stays enabled: {0}")
  @ValueSource(booleans = {false, true})
  void theFeatureGateCanBeDisabledAndEnabledAgain(boolean isEnabledInKubelet) throws Exception {
    String late = "late-" + isEnabledInKubelet;
    injectFaultsAndAwaitThem();
    cluster.restart(/* isEnabledInServer= */ false, isEnabledInKubelet);
    try {
      driver.create(late);
      driver.report(late, REPLICA_DOWN);
      cluster.createPod(late);
      awaitRunning(late);
      eventually("an Event reports the health", () -> cluster.hasEvent(late, "ReplicaDown"));
      if (isEnabledInKubelet) {
        awaitKubeletCalls("NodeGetVolumeHealth", "OK");
      } else {
        assertThat(cluster.node().calls("NodeGetVolumeHealth", "OK")).isZero();
      }
      eventually(
          "the annotation has the health",
          () -> cluster.claimHealth(late, HealthPlace.ANNOTATION).contains(REPLICA_DOWN));
      assertThat(cluster.claimHealth(late)).isEmpty();
      assertThat(cluster.podHealth(late)).isEmpty();
      assertThatFaultsAreStored();

      driver.reportHealthy(APP);
      driver.reportHealthyStorage();
    } finally {
      cluster.restart(/* isEnabledInServer= */ true, /* isEnabledInKubelet= */ true);
    }
    awaitVolumeHealth(late, REPLICA_DOWN);
    awaitHealthyVolume(APP);
    awaitHealthyStorage();
  }

  /**
   * "A compromised node can lie about its own pods and its own node", but "it cannot taint a PVC
   * seen by the rest of the cluster".
   */
  @Test
  void aNodeWritesOnlyTheStatusOfItsOwn() {
    cluster.createPod("elsewhere", FolderDriver.NAME, "another-node");
    assertThat(cluster.nodeMayWrite(Pod.class, APP)).isTrue();
    assertThat(cluster.nodeMayWrite(CSINode.class, NODE)).isTrue();
    assertThat(cluster.nodeMayWrite(Pod.class, "elsewhere")).isFalse();
    assertThat(cluster.nodeMayWrite(CSINode.class, "another-node")).isFalse();
    assertThat(cluster.nodeMayWrite(PersistentVolumeClaim.class, APP)).isFalse();
  }

  private void injectFaultsAndAwaitThem() throws IOException {
    driver.report(APP, REPLICA_DOWN);
    driver.reportStorage(PATH_LOST);
    awaitVolumeHealth(APP, REPLICA_DOWN);
    awaitStorageHealth(PATH_LOST);
  }

  private void assertThatFaultsAreStored() {
    assertThat(cluster.claimHealth(APP)).containsExactly(REPLICA_DOWN);
    assertThat(cluster.podHealth(APP)).containsExactly(REPLICA_DOWN);
    assertThat(cluster.storageHealth(FolderDriver.NAME)).containsExactly(PATH_LOST);
  }

  private void awaitVolumeHealth(String name, VolumeHealthCondition... conditions) {
    var expected = Set.of(conditions);
    eventually("the PVC has " + expected, () -> cluster.claimHealth(name).equals(expected));
    eventually(
        "the pod has " + expected, () -> Set.copyOf(cluster.podHealth(name)).equals(expected));
  }

  private void awaitStorageHealth(StorageHealthCondition... conditions) {
    var expected = Set.of(conditions);
    eventually(
        "the CSINode has " + expected,
        () -> Set.copyOf(cluster.storageHealth(FolderDriver.NAME)).equals(expected));
  }

  private void awaitHealthyVolume(String name) {
    awaitVolumeHealth(name);
  }

  private void awaitHealthyStorage() {
    awaitStorageHealth();
  }

  private void awaitRunning(String name) {
    eventually("the pod runs", () -> cluster.phase(name).equals("Running"));
  }

  /** Waits for two more calls with this result, since the first may have begun before. */
  private void awaitKubeletCalls(String method, String result) {
    long wanted = cluster.node().calls(method, result) + 2;
    eventually(method + ": " + result, () -> cluster.node().calls(method, result) >= wanted);
  }
}

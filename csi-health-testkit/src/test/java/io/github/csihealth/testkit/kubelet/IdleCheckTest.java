package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_UNREACHABLE;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.HealthMapping;
import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.v1.NodeServiceCapability;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.CpuTime;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.kubelet.FakeKubelet.Problem;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A kubelet without volumes returns a problem for a fault that the test has lost. */
@Timeout(600)
class IdleCheckTest {
  private static final VolumeHealthReport OFFLINE =
      VolumeHealthReport.of(new VolumeHealthCondition(INACCESSIBLE, "Offline", ""));
  private static final StorageHealthReport UNREACHABLE =
      StorageHealthReport.of(new StorageHealthCondition(STORAGE_UNREACHABLE, "NoPath", ""));

  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();

  @AutoClose
  private final FakeDriver driver = FakeDriver.start().named("disks").setHealth("vol-1", OFFLINE);

  private final FakeKubelet kubelet = kubeletOf("node-a");

  private FakeKubelet kubeletOf(String node) {
    return FakeKubelet.of(node, driver.channel(), server);
  }

  private void runPodOn(String node) {
    server.boundClaim("shop", "data", "disks", "vol-1");
    server.runPod("shop", "web", node, "data");
  }

  private static void assertMissesTheFault(FakeKubelet kubelet) {
    assertThat(kubelet.poll()).extracting(Problem::volumeId).containsExactly("vol-1");
  }

  // Mistakes

  @ParameterizedTest
  @CsvSource({
    // node, driverName, namespace, claim, advice
    "typo, disks, shop, data, 'run on typo, where there is no kubelet: run them on node node-a'",
    "node-a, typo, shop, data, no pod on node node-a has a bound PVC of driver disks",
    "node-a, disks, typo, data, no pod on node node-a has a bound PVC of driver disks",
    "node-a, disks, shop, typo, no pod on node node-a has a bound PVC of driver disks"
  })
  void aMisspelledNameIsAProblemOfEachPoll(
      String node, String driverName, String namespace, String claim, String advice) {
    server.boundClaim("shop", "data", driverName, "vol-1");
    server.runPod(namespace, "web", node, claim);
    assertThat(kubelet.poll()).singleElement().asString().startsWith("vol-1: ").contains(advice);
    assertMissesTheFault(kubelet);
  }

  @Test
  void aForgottenPodIsAProblemUntilItRuns() {
    assertMissesTheFault(kubelet);
    server.boundClaim("shop", "data", "disks", "vol-1");
    assertMissesTheFault(kubelet);
    server.runPod("shop", "web", "node-a", "data");
    assertThat(kubelet.poll()).isEmpty();
  }

  @Test
  void aPvcThatIsNotBoundIsAProblem() {
    runPodOn("node-a");
    server.patchStatus("persistentvolumeclaims", "shop", "data", phase("Pending"));
    assertMissesTheFault(kubelet);
  }

  @Test
  void eachKindOfFaultCountsAlsoAfterAHealthyPoll() {
    runPodOn("typo");
    driver.healthy("vol-1").setHealth("vol-2", VolumeHealthReport.HEALTHY);
    assertThat(kubelet.poll()).isEmpty();
    driver.setHealth("vol-1", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Slow", ""));
    assertMissesTheFault(kubelet);
    driver.setHealth("vol-1", VolumeHealthReport.UNKNOWN);
    assertMissesTheFault(kubelet);
  }

  @Test
  void aMisspelledNodeIsAProblemWhateverElseIsReported() {
    runPodOn("typo");
    driver.setStorageHealth(UNREACHABLE);
    pollAsController();
    assertMissesTheFault(kubelet);
  }

  @Test
  void theKubeletOfAnotherServerDoesNotCount() {
    try (var other = InMemoryApiServer.start()) {
      var _ = FakeKubelet.of("node-b", driver.channel(), other);
      runPodOn("node-b");
      assertMissesTheFault(kubelet);
    }
  }

  @Test
  void theFaultIsSeenThroughAnyChannelWithoutAHealthRpc() {
    try (var channel = UnixChannel.dial(driver.restart().endpoint())) {
      var other = FakeKubelet.of("node-b", channel.channel(), server);
      assertMissesTheFault(other.withTimeout(Duration.ofMinutes(5)));
    }
    assertThat(driver.calls(CsiMethods.NODE_GET_VOLUME_HEALTH)).isZero();
    assertThat(driver.calls(CsiMethods.LIST_VOLUME_HEALTH)).isZero();
  }

  // Correct tests

  @Test
  void aDriverWithoutVolumeFaultsNeedsNoVolume() {
    runPodOn("node-b");
    driver.forget("vol-1").healthy("vol-2").setStorageHealth(UNREACHABLE);
    assertThat(kubelet.poll()).isEmpty();
  }

  @Test
  void anIdleKubeletMayPollBeforeTheBusyOne() {
    runPodOn("node-b");
    driver.setHealth("unused", OFFLINE);
    FakeKubelet busy = kubeletOf("node-b");
    assertThat(kubelet.poll()).isEmpty();
    assertThat(busy.poll()).isEmpty();
  }

  @Test
  void oneKubeletIsEnoughForAVolumeOnSeveralNodes() {
    runPodOn("node-b");
    server.runPod("shop", "backup", "node-c", "data");
    var _ = kubeletOf("node-c");
    assertThat(kubelet.poll()).isEmpty();
  }

  @Test
  void aKubeletWithAVolumeAcceptsTheFaultsOfOtherVolumes() {
    runPodOn("node-b");
    server.boundClaim("shop", "logs", "disks", "vol-2");
    server.runPod("shop", "db", "node-a", "logs");
    driver.healthy("vol-2").setHealth("unused", OFFLINE);
    assertThat(kubelet.poll()).isEmpty();
  }

  @Test
  void theDriverOfAnotherKubeletMayHaveTheFault() {
    runPodOn("node-a");
    try (var shares = FakeDriver.start().named("shares")) {
      assertThat(FakeKubelet.of("node-a", shares.channel(), server).poll()).isEmpty();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"Succeeded", "Failed"})
  void thePodMayHaveEnded(String phase) {
    runPodOn("node-a");
    server.patchStatus("pods", "shop", "web", phase(phase));
    assertThat(kubelet.poll()).isEmpty();
  }

  @Test
  void thePodMayBeDeletedOrMoveAway() {
    runPodOn("node-a");
    kubelet.poll();
    server.delete("pods", "shop", "web");
    assertThat(kubeletOf("node-a").poll()).as("a restarted kubelet").isEmpty();
    server.runPod("shop", "web", "node-b", "data");
    assertThat(kubelet.poll()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFaultMayBeMeantForAController(boolean isLegacy) {
    if (isLegacy) {
      driver.playVolumeConditions();
    }
    runPodOn(/* node= */ ""); // The pod is not scheduled.
    pollAsController();
    assertThat(kubelet.poll()).isEmpty();
  }

  @Test
  void theKubeletMayBeThereOnlyForAStorageFault() {
    server.boundClaim("shop", "data", "disks", "vol-1");
    driver.setStorageHealth(HealthMapping.toMessage(UNREACHABLE).getBackendHealth(0));
    assertThat(kubelet.poll()).isEmpty();
    driver.setStorageHealth(UNREACHABLE);
    assertThat(kubeletOf("node-b").poll()).isEmpty();
    driver.setStorageHealth(StorageHealthReport.HEALTHY);
    assertThat(kubelet.poll()).as("after the recovery").isEmpty();
    assertMissesTheFault(kubeletOf("node-c"));
  }

  @Test
  void theNodePluginMayReportOnlyStorageHealth() {
    runPodOn("node-b");
    driver.nodeCapabilities(NodeServiceCapability.RPC.Type.GET_STORAGE_HEALTH);
    assertThat(kubelet.poll()).isEmpty();
  }

  @Test
  void anIdleKubeletTakesNoLongerInALargeClusterThatKeepsChanging() {
    CpuTime.assertSimilar(timeOfIdlePolls(1), timeOfIdlePolls(2000));
  }

  private static Duration timeOfIdlePolls(int pods) {
    try (var server = InMemoryApiServer.start();
        var driver = FakeDriver.start().setHealth("vol-0", OFFLINE)) {
      var _ = FakeKubelet.of("busy", driver.channel(), server);
      FakeKubelet idle = FakeKubelet.of("idle", driver.channel(), server);
      for (int i = 0; i < pods; i++) {
        server.boundClaim("shop", "data-" + i, driver.name(), "vol-" + i);
        server.runPod("shop", "web-" + i, "busy", "data-" + i);
      }
      idle.poll(); // The first poll reads all objects.
      return CpuTime.of(
          20,
          i -> {
            server.runPod("shop", "backup-" + i, "busy", "data-0");
            assertThat(idle.poll()).isEmpty();
          });
    }
  }

  private void pollAsController() {
    assertThat(HealthPoller.on(driver.channel()).poll(List.of("vol-1"), List.of()))
        .containsKey("vol-1");
  }

  private static String phase(String phase) {
    return "{\"status\": {\"phase\": \"" + phase + "\"}}";
  }
}

package io.github.csihealth.testkit.kubelet;

import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_DEGRADED_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.INACCESSIBLE_VALUE;
import static io.github.csihealth.model.KubernetesVersion.V1_38;
import static io.github.csihealth.model.StorageHealthStatusType.STORAGE_DEGRADED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatus;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.junit.CsiHealthExtension;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What the {@link FakeKubelet} does differently on Kubernetes v1.38. */
class FakeKubeletV138Test {
  private static final int MAX_MESSAGE_BYTES = 1024;
  private static final int UNDEFINED_STATUS = 9;

  @RegisterExtension static final CsiHealthExtension CSI = new CsiHealthExtension(V1_38);

  private InMemoryApiServer server;
  private FakeDriver driver;
  private FakeKubelet kubelet;

  @BeforeEach
  void runAPod(InMemoryApiServer server, FakeDriver driver, FakeKubelet kubelet) {
    this.server = server;
    this.driver = driver.healthy("vol-1");
    this.kubelet = kubelet;
    server.boundClaim("shop", "data", driver.name(), "vol-1");
    server.create(
        """
        {"kind": "Pod", "metadata": {"namespace": "shop", "name": "web"},
         "spec": {"nodeName": "node-a", "volumes": [
           {"name": "data", "persistentVolumeClaim": {"claimName": "data"}}, {"name": "tmp"}]},
         "status": {"volumeStatuses": [
           {"name": "data", "hostPhase": "Mounted"}, {"name": "tmp", "hostPhase": "Mounted"}]}}
        """);
  }

  @Test
  void healthyIsWrittenOnce(ManualClock clock) {
    Instant start = clock.instant();
    assertThat(kubelet.poll()).isEmpty();
    clock.advance(Duration.ofMinutes(1));
    assertThat(kubelet.poll()).isEmpty();
    assertThat(server.pod("shop", "web").volumeHealth())
        .containsExactly(Map.entry("data", VolumeHealthStatus.reportedHealthy(start)));
    assertThat(storageHealth()).isEqualTo(StorageHealthStatus.reportedHealthy(start));
    assertThat(server.requestCount("patch", "pods", "status")).isOne();
    assertThat(server.requestCount("patch", "csinodes", "status")).isOne();
  }

  @Test
  void theSettersOfTheServerStoreHealthyAndTimes(ManualClock clock) {
    kubelet.poll();
    clock.advance(Duration.ofMinutes(1));
    Instant now = clock.instant();
    assertThat(server.setPodHealth("shop", "web", "data", now).volumeHealth())
        .containsValue(VolumeHealthStatus.reportedHealthy(now));
    var busy = new StorageHealthCondition(STORAGE_DEGRADED, "Busy", "");
    server.setStorageHealth("node-a", driver.name(), busy);
    assertThat(storageHealth().conditions()).containsExactly(busy.since(now));
    server.setStorageHealth("node-a", driver.name());
    assertThat(storageHealth()).isEqualTo(StorageHealthStatus.reportedHealthy(now));
  }

  @Test
  void otherFieldsOfVolumeStatusesStay(ManualClock clock) {
    kubelet.poll();
    server.setPodHealth("shop", "web", "data", clock.instant());
    JsonNode pod = JsonValues.parseOrMissing(server.get("pods", "shop", "web").orElseThrow());
    assertThat(pod.path("status").findValuesAsText("hostPhase"))
        .containsExactly("Mounted", "Mounted");
  }

  @Test
  void eachStorageConditionKeepsItsTime(ManualClock clock) {
    Instant start = clock.instant();
    driver.setStorageHealth(degraded("A"));
    kubelet.poll();
    clock.advance(Duration.ofMinutes(1));
    driver.setStorageHealth(degraded("A"), degraded("B"));
    assertThat(kubelet.poll()).isEmpty();
    assertThat(storageHealth().conditions())
        .extracting(StorageHealthCondition::lastTransitionTime)
        .containsExactly(start, clock.instant());
  }

  @Test
  void eachCorrectionOfAnInvalidAnswerIsReported() {
    driver.setHealth(
        "vol-1",
        FakeDriver.entry(UNDEFINED_STATUS, "New", ""),
        FakeDriver.entry(DEGRADED_VALUE, "path-lost", ""),
        FakeDriver.entry(DEGRADED_VALUE, "Slow", "m".repeat(MAX_MESSAGE_BYTES + 1)),
        FakeDriver.entry(DEGRADED_VALUE, "Slow", ""));
    driver.setStorageHealth(
        IntStream.range(0, 17)
            .mapToObj(i -> degraded("R" + i))
            .toArray(StorageBackendHealth[]::new));
    assertThat(kubelet.poll())
        .map(problem -> problem.text().split(": ")[0])
        .containsExactly(
            "New becomes Unknown, since Kubernetes does not know the status 9",
            "the reason \"path-lost\" becomes InvalidDriverReason",
            "the message of Slow is truncated",
            "only the first Degraded/Slow is kept",
            "only the first 16 conditions are kept");
  }

  @Test
  void aDisabledFeatureGateDropsHealthyToo() {
    server.setVolumeHealthEnabled(false);
    assertThat(kubelet.poll())
        .as("one for the pod, and one for the CSINode")
        .hasSize(2)
        .allMatch(problem -> problem.text().contains("CSIVolumeHealth"));
  }

  @Test
  void aKubeletWithOnlyASenderDetectsTheVersion() {
    var http = new HttpApiServer(server.url(), V1_38);
    // The method reference hides the version that the client knows, so the kubelet reads /version.
    assertThat(FakeKubelet.of("node-a", driver.channel(), http::send).poll()).isEmpty();
    assertThat(storageHealth().isReportedHealthy()).as("as only v1.38 stores it").isTrue();
  }

  @Test
  void deregistrationRemovesTheDriverAndItsHealth() {
    assertThatThrownBy(kubelet::deregisterDriver)
        .hasMessageContaining("A poll() registers the driver");
    server.create(
        """
        {"kind": "CSINode", "metadata": {"name": "node-a"},
         "spec": {"driverRegistrations": [{"name": "%s"}, {"name": "other"}]}}
        """
            .formatted(driver.name()));
    server.setStorageHealth("node-a", "other");
    kubelet.poll();
    kubelet.deregisterDriver();
    assertThat(server.csiNode("node-a").drivers()).containsExactly("other");
    assertThat(server.csiNode("node-a").storageHealth()).containsOnlyKeys("other");
  }

  @ParameterizedTest
  @CsvSource({
    // sent, problems
    "16, 0",
    "17, 1"
  })
  void theFirst16ConditionsAreKeptInsteadOfTheWorst(int sent, int problems) {
    driver.setHealth(
        "vol-1",
        IntStream.range(0, sent)
            .mapToObj(
                i -> FakeDriver.entry(i < 16 ? DEGRADED_VALUE : INACCESSIBLE_VALUE, "R" + i, ""))
            .toArray(VolumeHealthEntry[]::new));

    assertThat(kubelet.poll()).hasSize(problems);
    assertThat(server.pod("shop", "web").volumeHealthOf("data").conditions())
        .hasSize(16)
        .allMatch(condition -> condition.statusText().equals("Degraded"));
  }

  private StorageHealthStatus storageHealth() {
    return server.csiNode("node-a").storageHealth().get(driver.name());
  }

  private static StorageBackendHealth degraded(String reason) {
    return StorageBackendHealth.newBuilder()
        .setStatusValue(STORAGE_DEGRADED_VALUE)
        .setReason(reason)
        .build();
  }
}

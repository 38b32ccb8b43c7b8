package io.github.csihealth.callers;

import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_DEGRADED_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED_VALUE;
import static io.github.csihealth.testkit.driver.CsiMethods.NODE_GET_CAPABILITIES;
import static io.github.csihealth.testkit.driver.CsiMethods.NODE_GET_STORAGE_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.NODE_GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.NODE_GET_VOLUME_STATS;
import static io.github.csihealth.testkit.internal.DriverInternals.recordedCalls;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.NodeHealthPoller;
import io.github.csihealth.csi.NodeHealthPoller.Result;
import io.github.csihealth.csi.NodeHealthPoller.Volume;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse.StorageBackendHealth;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeStatsResponse;
import io.github.csihealth.csi.v1.NodeServiceCapability.RPC.Type;
import io.github.csihealth.model.StorageHealthReport;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

@Timeout(600)
class NodeHealthPollerTest {
  private static final Volume V1_AT_A = new Volume("v1", "/a", "/stage");
  private static final Volume V1_AT_B = new Volume("v1", "/b", "/stage");
  private static final Volume V2 = new Volume("v2", "/c", "");
  private static final List<Volume> ALL = List.of(V1_AT_A, V1_AT_B, V2);

  @AutoClose
  private final FakeDriver driver =
      FakeDriver.start()
          .setHealth("v1", FakeDriver.entry(DEGRADED_VALUE, "Slow", ""))
          .healthy("v2");

  private final NodeHealthPoller poller = NodeHealthPoller.on(driver.channel());

  @Test
  void pollsEachPathAndTheStorage() {
    List<Volume> withADuplicate = List.of(V1_AT_A, V1_AT_B, V2, V1_AT_A);
    Result result = poller.poll(withADuplicate);
    assertThat(result.volumes())
        .containsOnlyKeys(ALL)
        .containsEntry(V2, VolumeHealthReport.HEALTHY);
    assertThat(result.volumes().get(V1_AT_B)).asString().contains("Slow");
    assertThat(result.storage()).contains(StorageHealthReport.of(List.of()));
    assertThat(result.problem()).isEmpty();
    assertThat(driver.requests(NODE_GET_VOLUME_HEALTH))
        .map(request -> request.getVolumePublishPath())
        .containsExactlyInAnyOrder("/a", "/b", "/c");
    assertThat(recordedCalls(driver))
        .allSatisfy(call -> {
          assertThat(call.timeLeft()).as(call.method()).isPresent();
          assertThat(call.authority()).isEqualTo("localhost");
        });
  }

  @Test
  void onlyADriverThatStagesGetsTheStagingPath() {
    poller.poll(List.of(V1_AT_A));
    driver.nodeCapabilities(Type.GET_VOLUME_HEALTH, Type.STAGE_UNSTAGE_VOLUME);
    poller.poll(List.of(V1_AT_A));

    // The same for a legacy driver. It starts with GET_VOLUME_STATS and without staging, and it
    // keeps advertising VOLUME_CONDITION when its other capabilities are replaced.
    driver.playNodeVolumeConditions();
    poller.poll(List.of(V1_AT_A));
    driver.nodeCapabilities(Type.GET_VOLUME_STATS, Type.STAGE_UNSTAGE_VOLUME);
    poller.poll(List.of(V1_AT_A));

    assertThat(driver.requests(NODE_GET_VOLUME_HEALTH))
        .as("the first two polls")
        .map(request -> request.getStagingTargetPath())
        .containsExactly("", "/stage");
    assertThat(driver.requests(NODE_GET_VOLUME_STATS))
        .as("the two polls of the legacy driver")
        .map(request -> request.getStagingTargetPath())
        .containsExactly("", "/stage");
  }

  @Test
  void theLegacyConditionIsAFallback() {
    driver.playNodeVolumeConditions();
    var slow = VolumeHealthReport.of(VolumeHealthCondition.abnormal("Slow"));
    assertThat(poller.poll(ALL))
        .isEqualTo(
            new Result(
                Map.of(V1_AT_A, slow, V1_AT_B, slow, V2, VolumeHealthReport.HEALTHY),
                /* storage= */ Optional.empty(),
                /* isReachable= */ true,
                /* offersVolumeHealth= */ true,
                /* offersStorageHealth= */ false,
                /* problem= */ Optional.empty()));
    driver.nodeCapabilities(Type.GET_VOLUME_STATS, Type.GET_VOLUME_HEALTH);
    assertThat(poller.poll(ALL).volumes()).containsOnlyKeys(ALL);
    assertThat(driver.calls(NODE_GET_VOLUME_STATS))
        .as("only those of the first poll")
        .isEqualTo(ALL.size());
  }

  @Test
  void aResponseWithoutHealthIsNotHealthy() {
    driver.answerNext(NODE_GET_VOLUME_HEALTH, NodeGetVolumeHealthResponse.getDefaultInstance());
    assertThat(poller.poll(List.of(V2)).volumes()).isEmpty();
    driver
        .playNodeVolumeConditions()
        .answerNext(NODE_GET_VOLUME_STATS, NodeGetVolumeStatsResponse.getDefaultInstance());
    Result result = poller.poll(List.of(V2));
    assertThat(result.volumes()).isEmpty();
    assertThat(result.problem().orElseThrow()).startsWith("NodeGetVolumeStats for volume v2");
  }

  @Test
  void aDriverWithoutHealthCostsOneCall() {
    driver.nodeCapabilities(Type.GET_VOLUME_STATS); // Without the legacy VOLUME_CONDITION.
    assertThat(poller.poll(ALL))
        .isEqualTo(
            new Result(
                /* volumes= */ Map.of(),
                /* storage= */ Optional.empty(),
                /* isReachable= */ true,
                /* offersVolumeHealth= */ false,
                /* offersStorageHealth= */ false,
                /* problem= */ Optional.empty()));
    assertThat(recordedCalls(driver)).hasSize(1);
  }

  @Test
  void anUnreachableDriverKeepsItsLastKnownCapabilities() {
    var problem = Optional.of("NodeGetCapabilities: UNAVAILABLE");
    // Until the capabilities are known, the poller assumes that health is offered.
    driver.nodeCapabilities(/* none */ ).fail(NODE_GET_CAPABILITIES, Status.UNAVAILABLE);
    assertThat(poller.poll(ALL))
        .isEqualTo(
            new Result(
                /* volumes= */ Map.of(),
                /* storage= */ Optional.empty(),
                /* isReachable= */ false,
                /* offersVolumeHealth= */ true,
                /* offersStorageHealth= */ true,
                problem));

    driver.recover(NODE_GET_CAPABILITIES);
    poller.poll(ALL); // It learns that the driver offers nothing.
    driver.fail(NODE_GET_CAPABILITIES, Status.UNAVAILABLE);
    assertThat(poller.poll(ALL))
        .isEqualTo(
            new Result(
                /* volumes= */ Map.of(),
                /* storage= */ Optional.empty(),
                /* isReachable= */ false,
                /* offersVolumeHealth= */ false,
                /* offersStorageHealth= */ false,
                problem));
  }

  @Test
  void aPathThatHangsDefersTheOthersOfItsVolumeAndBacksOff() {
    driver.fail(
        NODE_GET_VOLUME_HEALTH,
        DriverFault.status(Status.DEADLINE_EXCEEDED),
        request -> request.getVolumePublishPath().equals("/a"));
    assertThat(poller.poll(ALL).volumes()).as("/b is deferred").containsOnlyKeys(V2);
    assertThat(poller.poll(ALL).volumes()).as("/b has its turn").containsOnlyKeys(V1_AT_B, V2);
    assertThat(poller.poll(ALL).problem())
        .as("the backoff")
        .contains("no report for volume v1: its last calls failed");
  }

  @Test
  void secretsAreSentAndRedacted() {
    String secret = "Zq8xT4vLp92k";
    var withSecrets = poller.withSecrets(() -> Map.of("password", secret)).withMaxCalls(1);
    driver
        .setHealth("v1", FakeDriver.entry(DEGRADED_VALUE, "Slow", secret))
        .setStorageHealth(
            StorageBackendHealth.newBuilder()
                .setStatusValue(STORAGE_DEGRADED_VALUE)
                .setReason(secret)
                .setMessage("login " + secret)
                .build());
    assertThat(withSecrets.poll(ALL).toString()).contains("login ***").doesNotContain(secret);
    assertThat(driver.requests(NODE_GET_STORAGE_HEALTH).get(0).getSecretsMap())
        .containsEntry("password", secret);
    driver.fail(NODE_GET_STORAGE_HEALTH, Status.INTERNAL.withDescription(secret));
    assertThat(withSecrets.poll(List.of()).problem())
        .contains("NodeGetStorageHealth: INTERNAL: ***");
  }

  @Test
  void aFailedStorageCallHidesNoVolume() {
    driver.failNext(NODE_GET_STORAGE_HEALTH, Status.INTERNAL);
    var withoutSecrets =
        poller.withSecrets(() -> {
          throw new IllegalStateException("no Secret");
        });
    for (Result result : List.of(poller.poll(ALL), withoutSecrets.poll(ALL))) {
      assertThat(result.volumes()).containsOnlyKeys(ALL);
      assertThat(result.storage()).isEmpty();
      assertThat(result.problem()).isPresent();
    }
  }

  @Test
  void anInterruptedPollReturns() {
    Thread.currentThread().interrupt();
    Result result = poller.poll(ALL);
    assertThat(Thread.interrupted()).isTrue();
    assertThat(result.volumes()).isEmpty();
  }
}

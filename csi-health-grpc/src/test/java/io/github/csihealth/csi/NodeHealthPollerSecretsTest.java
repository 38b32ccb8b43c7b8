package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.FUTURE_STATUS;
import static io.github.csihealth.csi.CsiMessages.NO_STATUS;
import static io.github.csihealth.csi.CsiMessages.entry;
import static io.github.csihealth.csi.CsiMessages.health;
import static io.github.csihealth.csi.FakeNodePlugin.nodeResponse;
import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_DEGRADED_VALUE;
import static io.github.csihealth.csi.v1.StorageHealthErrorType.STORAGE_UNREACHABLE_VALUE;
import static io.github.csihealth.csi.v1.VolumeHealthErrorType.DEGRADED_VALUE;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.NodeHealthPoller.Result;
import io.github.csihealth.csi.NodeHealthPoller.Volume;
import io.github.csihealth.csi.driver.DriverServer;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Only the storage call has secrets, but a node plugin may repeat them in any response. */
class NodeHealthPollerSecretsTest {
  private static final String PASSWORD = "Xq7rT2mZ";
  private static final Volume VOLUME = new Volume("v1", "/publish", /* stagingPath= */ "");

  /** A response, or the status with which the call fails. */
  private Object storageResponse = NodeGetStorageHealthResponse.getDefaultInstance();

  private Object volumeResponse =
      nodeResponse(health("v1", entry(DEGRADED_VALUE, "A", "got " + PASSWORD)));

  private Result poll(List<Volume> volumes) {
    try (var driver =
        new DriverServer(new FakeNodePlugin(volumeResponse, storageResponse).bindService())) {
      return NodeHealthPoller.on(driver.channel, Duration.ofDays(1))
          .withSecrets(() -> Map.of("password", PASSWORD))
          .withMaxCalls(1) // Returns a new poller, which must keep the secrets.
          .poll(volumes);
    }
  }

  /** Returns two entries that contain a text. The second has the given status. */
  private static NodeGetStorageHealthResponse storage(int status, String text) {
    var response = NodeGetStorageHealthResponse.newBuilder();
    response
        .addBackendHealthBuilder()
        .setStatusValue(STORAGE_DEGRADED_VALUE)
        .setReason("A")
        .setMessage(text);
    response
        .addBackendHealthBuilder()
        .setStatusValue(status)
        .setReason("Bad" + text)
        .setMessage(text);
    return response.build();
  }

  @ParameterizedTest
  @ValueSource(ints = {NO_STATUS, STORAGE_DEGRADED_VALUE, STORAGE_UNREACHABLE_VALUE, FUTURE_STATUS})
  void eachStorageBackendIsRedacted(int status) {
    storageResponse = storage(status, PASSWORD);
    assertThat(poll(List.of()).storage()).hasValue(HealthMapping.toReport(storage(status, "***")));
  }

  @Test
  void theErrorOfTheStorageCallIsRedactedOnANodeWithoutVolumes() {
    storageResponse = Status.INTERNAL.withDescription("got " + PASSWORD);
    assertThat(poll(List.of()).problem()).hasValue("NodeGetStorageHealth: INTERNAL: got ***");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theHealthOfAVolumeIsRedacted(boolean storageCallFails) {
    if (storageCallFails) {
      storageResponse = Status.INTERNAL;
    }
    assertThat(poll(List.of(VOLUME)).volumes().get(VOLUME).faults())
        .hasToString("[Degraded/A: got ***]");
  }

  @Test
  void theErrorOfAVolumeIsRedacted() {
    volumeResponse = Status.INTERNAL.withDescription("got " + PASSWORD);
    assertThat(poll(List.of(VOLUME)).problem())
        .hasValue("NodeGetVolumeHealth for volume v1: INTERNAL: got ***");
  }
}

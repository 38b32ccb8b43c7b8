package io.github.csihealth.csi;

import static io.github.csihealth.csi.ScriptedDriver.answer;
import static io.github.csihealth.csi.ScriptedDriver.entry;
import static io.github.csihealth.csi.ScriptedDriver.health;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.NodeHealthPoller.Result;
import io.github.csihealth.csi.NodeHealthPoller.Volume;
import io.github.csihealth.csi.driver.DriverServer;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGetStorageHealthRequest;
import io.github.csihealth.csi.v1.NodeGetStorageHealthResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeServiceCapability.RPC;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Only the storage call has secrets, but a node plugin may repeat them in any response. */
class NodeHealthPollerSecretsTest {
  private static final Volume VOLUME = new Volume("v1", "/publish", "");

  /** A response, or the status with which the call fails. */
  private Object storageAnswer = NodeGetStorageHealthResponse.getDefaultInstance();

  private Object volumeAnswer =
      NodeGetVolumeHealthResponse.newBuilder()
          .setVolumeHealth(health("v1", entry(1, "A", "got Xq7rT2mZ")))
          .build();

  @AutoClose private final DriverServer driver = new DriverServer(new Node().bindService());

  private Result poll(List<Volume> volumes) {
    return NodeHealthPoller.on(driver.channel, Duration.ofDays(1))
        .withSecrets(() -> Map.of("password", "Xq7rT2mZ"))
        .withMaxCalls(1)
        .poll(volumes);
  }

  private static NodeGetStorageHealthResponse storage(int status, String text) {
    var response = NodeGetStorageHealthResponse.newBuilder();
    response.addBackendHealthBuilder().setStatusValue(1).setReason("A").setMessage(text);
    response
        .addBackendHealthBuilder()
        .setStatusValue(status)
        .setReason("Bad" + text)
        .setMessage(text);
    return response.build();
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1, 2, 99})
  void eachStorageBackendIsRedacted(int status) {
    storageAnswer = storage(status, "Xq7rT2mZ");
    assertThat(poll(List.of()).storage()).hasValue(HealthMapping.toReport(storage(status, "***")));
  }

  @Test
  void theErrorOfTheStorageCallIsRedactedOnANodeWithoutVolumes() {
    storageAnswer = Status.INTERNAL.withDescription("got Xq7rT2mZ");
    assertThat(poll(List.of()).problem()).hasValue("NodeGetStorageHealth: INTERNAL: got ***");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theHealthOfAVolumeIsRedacted(boolean storageCallFails) {
    if (storageCallFails) {
      storageAnswer = Status.INTERNAL;
    }
    assertThat(poll(List.of(VOLUME)).volumes().get(VOLUME).conditions())
        .hasToString("[Degraded/A: got ***]");
  }

  @Test
  void theErrorOfAVolumeIsRedacted() {
    volumeAnswer = Status.INTERNAL.withDescription("got Xq7rT2mZ");
    assertThat(poll(List.of(VOLUME)).problem())
        .hasValue("NodeGetVolumeHealth for volume v1: INTERNAL: got ***");
  }

  private final class Node extends NodeGrpc.NodeImplBase {
    @Override
    public void nodeGetCapabilities(
        NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> observer) {
      var response = NodeGetCapabilitiesResponse.newBuilder();
      response.addCapabilitiesBuilder().getRpcBuilder().setType(RPC.Type.GET_VOLUME_HEALTH);
      response.addCapabilitiesBuilder().getRpcBuilder().setType(RPC.Type.GET_STORAGE_HEALTH);
      answer(response.build(), observer);
    }

    @Override
    public void nodeGetStorageHealth(
        NodeGetStorageHealthRequest request,
        StreamObserver<NodeGetStorageHealthResponse> observer) {
      answer(storageAnswer, observer);
    }

    @Override
    public void nodeGetVolumeHealth(
        NodeGetVolumeHealthRequest request, StreamObserver<NodeGetVolumeHealthResponse> observer) {
      answer(volumeAnswer, observer);
    }
  }
}

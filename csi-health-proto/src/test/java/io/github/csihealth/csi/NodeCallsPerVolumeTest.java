package io.github.csihealth.csi;

import static io.github.csihealth.csi.ScriptedDriver.answer;
import static io.github.csihealth.csi.ScriptedDriver.health;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.NodeHealthPoller.Volume;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeServiceCapability.RPC;
import io.grpc.ManagedChannel;
import io.grpc.Server;
import io.grpc.Status;
import io.grpc.inprocess.InProcessChannelBuilder;
import io.grpc.inprocess.InProcessServerBuilder;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** CSI allows only one concurrent call for a volume, even if it is published at several paths. */
class NodeCallsPerVolumeTest {

  private final List<String> calledPaths = new ArrayList<>();
  private Status errorOfFirstCall;
  private Server server;
  private ManagedChannel channel;

  @BeforeEach
  void start() throws IOException {
    String name = InProcessServerBuilder.generateName();
    server =
        InProcessServerBuilder.forName(name)
            .directExecutor()
            .addService(new Node())
            .build()
            .start();
    channel = InProcessChannelBuilder.forName(name).directExecutor().build();
  }

  @AfterEach
  void stop() {
    channel.shutdownNow();
    server.shutdownNow();
  }

  /** After a timeout or a broken connection, the driver may still be working on the first call. */
  @ParameterizedTest
  @CsvSource({
    "INTERNAL, /first /other /second",
    "DEADLINE_EXCEEDED, /first /other",
    "UNAVAILABLE, /first /other"
  })
  void aSecondPathIsCalledOnlyOnceTheDriverHasEndedTheFirstCall(Status.Code code, String paths) {
    errorOfFirstCall = code.toStatus();

    NodeHealthPoller.on(channel, Duration.ofDays(1))
        .poll(
            List.of(
                new Volume("v1", "/first", ""),
                new Volume("v1", "/second", ""),
                new Volume("v2", "/other", "")));

    assertThat(String.join(" ", calledPaths)).isEqualTo(paths);
  }

  /** Holds the call for "/first" until the call for "/other" arrives, and then fails it. */
  private final class Node extends NodeGrpc.NodeImplBase {
    private StreamObserver<NodeGetVolumeHealthResponse> firstCall;

    @Override
    public void nodeGetCapabilities(
        NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> observer) {
      var response = NodeGetCapabilitiesResponse.newBuilder();
      response.addCapabilitiesBuilder().getRpcBuilder().setType(RPC.Type.GET_VOLUME_HEALTH);
      answer(response.build(), observer);
    }

    @Override
    public void nodeGetVolumeHealth(
        NodeGetVolumeHealthRequest request, StreamObserver<NodeGetVolumeHealthResponse> observer) {
      String path = request.getVolumePublishPath();
      calledPaths.add(path);
      if (path.equals("/first")) {
        firstCall = observer;
        return;
      }
      if (path.equals("/other")) {
        answer(errorOfFirstCall, firstCall);
      }
      answer(
          NodeGetVolumeHealthResponse.newBuilder()
              .setVolumeHealth(health(request.getVolumeId()))
              .build(),
          observer);
    }
  }
}

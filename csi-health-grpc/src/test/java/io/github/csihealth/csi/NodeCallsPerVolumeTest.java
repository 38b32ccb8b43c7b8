package io.github.csihealth.csi;

import static io.github.csihealth.csi.CsiMessages.endCall;
import static io.github.csihealth.csi.CsiMessages.healthy;
import static io.github.csihealth.csi.FakeNodePlugin.nodeResponse;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.NodeHealthPoller.Volume;
import io.github.csihealth.csi.driver.DriverServer;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.NodeGetVolumeHealthResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodeServiceCapability.RPC;
import io.grpc.Status;
import io.grpc.stub.StreamObserver;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** CSI allows only one concurrent call for a volume, even if it is published at several paths. */
class NodeCallsPerVolumeTest {

  private final List<String> calledPaths = new ArrayList<>();
  private Status errorOfFirstCall;
  @AutoClose private final DriverServer driver = DriverServer.onCallingThread(new Node());

  /** After a timeout or a broken connection, the driver may still be working on the first call. */
  @ParameterizedTest
  @CsvSource({
    // code of the first call, paths that are called
    "INTERNAL, /first /other /second",
    "DEADLINE_EXCEEDED, /first /other",
    "UNAVAILABLE, /first /other"
  })
  void aSecondPathIsCalledOnlyOnceTheDriverHasEndedTheFirstCall(Status.Code code, String paths) {
    errorOfFirstCall = code.toStatus();

    NodeHealthPoller.on(driver.channel, Duration.ofDays(1))
        .poll(
            List.of(
                new Volume("v1", "/first", /* stagingPath= */ ""),
                new Volume("v1", "/second", /* stagingPath= */ ""),
                new Volume("v2", "/other", /* stagingPath= */ "")));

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
      endCall(response.build(), observer);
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
        endCall(errorOfFirstCall, firstCall);
      }
      endCall(nodeResponse(healthy(request.getVolumeId())), observer);
    }
  }
}

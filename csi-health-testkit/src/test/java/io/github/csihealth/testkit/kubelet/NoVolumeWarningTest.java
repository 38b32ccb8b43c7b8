package io.github.csihealth.testkit.kubelet;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.GetPluginInfoRequest;
import io.github.csihealth.csi.v1.GetPluginInfoResponse;
import io.github.csihealth.csi.v1.IdentityGrpc;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesRequest;
import io.github.csihealth.csi.v1.NodeGetCapabilitiesResponse;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.testkit.LoggedWarnings;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.grpc.stub.StreamObserver;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A kubelet without volumes cannot know the faults of the user's own driver, so it only warns. */
@Timeout(600)
@Isolated("adds a log handler")
class NoVolumeWarningTest {
  @AutoClose private final InMemoryApiServer server = InMemoryApiServer.start();
  private UnixServer driver;
  private UnixChannel channel;
  private FakeKubelet kubelet;

  @BeforeEach
  void startDriver(@TempDir Path folder) throws IOException {
    var endpoint = UnixEndpoint.parse(folder.resolve("csi.sock").toString());
    driver = UnixServer.builder(endpoint).service(new Identity()).service(new Node()).start();
    channel = UnixChannel.dial(endpoint);
    kubelet = FakeKubelet.of("node-a", channel.channel(), server);
  }

  @AfterEach
  void stopDriver() {
    channel.close();
    driver.close();
  }

  private List<String> warningsOfTwoPolls() {
    return LoggedWarnings.during(() -> {
      assertThat(kubelet.poll()).isEmpty();
      assertThat(kubelet.poll()).isEmpty();
    });
  }

  @ParameterizedTest
  @CsvSource({
    // node, driverName, claim
    "typo, disks, data",
    "node-a, typo, data",
    "node-a, disks, typo"
  })
  void aMisspelledNameIsLoggedOnce(String node, String driverName, String claim) {
    server.boundClaim("shop", "data", driverName, "vol-1");
    server.runPod("shop", "stateless", "node-a");
    assertThat(warningsOfTwoPolls()).as("while no pod has a volume").isEmpty();
    server.runPod("shop", "web", node, claim);
    assertThat(warningsOfTwoPolls())
        .singleElement()
        .asString()
        .contains("polled no volume", "node node-a", "driver disks");
  }

  @Test
  void theVolumeOfAnotherKubeletIsNotMissed() {
    server.boundClaim("shop", "data", "disks", "vol-1");
    server.runPod("shop", "web", "node-b", "data");
    var _ = FakeKubelet.of("node-b", channel.channel(), server);
    assertThat(warningsOfTwoPolls()).isEmpty();
  }

  private static final class Identity extends IdentityGrpc.IdentityImplBase {
    @Override
    public void getPluginInfo(
        GetPluginInfoRequest request, StreamObserver<GetPluginInfoResponse> response) {
      response.onNext(GetPluginInfoResponse.newBuilder().setName("disks").build());
      response.onCompleted();
    }
  }

  private static final class Node extends NodeGrpc.NodeImplBase {
    @Override
    public void nodeGetCapabilities(
        NodeGetCapabilitiesRequest request, StreamObserver<NodeGetCapabilitiesResponse> response) {
      response.onNext(NodeGetCapabilitiesResponse.getDefaultInstance());
      response.onCompleted();
    }
  }
}

package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodePublishVolumeResponse;
import io.github.csihealth.csi.v1.NodeUnpublishVolumeResponse;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.grpc.ClientInterceptors;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** The results explain that the SDK's mount checks need real mounts. */
@Timeout(600)
class MountAdviceTest {

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  @TempDir Path temp;

  @Test
  @EnabledOnOs(OS.LINUX)
  void mountChecksOfAPlainFolderAreExplained() throws IOException {
    assertMountsAreExplained(request -> Optional.of(MountHealth.defaults().check(temp)));
  }

  @Test
  @EnabledOnOs(OS.LINUX)
  void mountChecksOfAnEmptyTargetFolderAreExplained() throws IOException {
    driver
        .fake
        .answer(
            NodeGrpc.getNodePublishVolumeMethod(),
            request -> {
              assertThat(new File(request.getTargetPath()).mkdir()).isTrue();
              return NodePublishVolumeResponse.getDefaultInstance();
            })
        .answer(
            NodeGrpc.getNodeUnpublishVolumeMethod(),
            request -> {
              assertThat(new File(request.getTargetPath()).delete()).isTrue();
              return NodeUnpublishVolumeResponse.getDefaultInstance();
            });
    assertMountsAreExplained(MountHealth.defaults());
  }

  /** Runs the suite while a real node service with this source serves NodeGetVolumeHealth. */
  private void assertMountsAreExplained(HealthSource<Optional<VolumeHealthReport>> mounts)
      throws IOException {
    var health =
        HealthService.on(task -> new Thread(task).start())
            .nodeVolumes(request ->
                driver.volumes.contains(request.volumeId())
                    ? mounts.get(request)
                    : Optional.empty());
    var endpoint = UnixEndpoint.parse(temp.resolve("csi.sock").toString());
    try (var server =
            UnixServer.builder(endpoint)
                .service(health.addTo(new NodeGrpc.NodeImplBase() {}.bindService()))
                .start();
        var node = UnixChannel.dial(server.endpoint())) {
      var toNode =
          Lie.about(
              CsiMethods.NODE_GET_VOLUME_HEALTH,
              (request, good) ->
                  NodeGrpc.newBlockingStub(node.channel()).nodeGetVolumeHealth(request));
      var conformance =
          driver.conformance(ClientInterceptors.intercept(driver.fake.channel(), toNode));

      List<RuleResult> results = conformance.run();

      // Without a mount no volume is healthy, so some rules do not pass. Each of them must give
      // the advice. A skipped result never has it, so no rule may be skipped or not enabled.
      assertThat(results)
          .filteredOn(result -> result.verdict() != Verdict.PASS)
          .isNotEmpty()
          .allSatisfy(result ->
              assertThat(result.toString())
                  .contains("mount checks need real mounts", "Bind-mount"));
    }
  }
}

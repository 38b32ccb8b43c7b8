package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.driver.HealthSource;
import io.github.csihealth.csi.mount.MountHealth;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodePublishVolumeResponse;
import io.github.csihealth.csi.v1.NodeUnpublishVolumeResponse;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.DeadlineRecorder;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.grpc.ClientInterceptors;
import io.grpc.Status;
import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

/** A setup may leave out what is optional, and the results say what is missing or wrong in it. */
@Timeout(600)
class SetupTest {

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final DriverConformance conformance = driver.conformance(driver.fake.channel());
  @TempDir Path temp;

  private static List<RuleResult> notPassed(DriverConformance conformance) {
    var progress = new ArrayList<RuleResult>();
    assertThat(conformance.run(progress::add)).noneMatch(RuleResult::isNotEnabled);
    return progress.stream().filter(result -> result.verdict() != Verdict.PASS).toList();
  }

  @Test
  void anRpcTimesOutAfter15SecondsByDefault() {
    var recorder = new DeadlineRecorder();
    var channel = ClientInterceptors.intercept(driver.fake.channel(), recorder);

    DriverConformance.of(channel).check(DriverConformance.rules().get(0));

    recorder.assertEachCallHadTimeout(Duration.ofSeconds(15));
  }

  @Test
  void withoutOutagesTheirRulesAreSkippedAndSayHowToEnableThem() {
    conformance.faults(driver.limitToStorage());
    assertThat(notPassed(conformance))
        .allMatch(result -> result.verdict() == Verdict.SKIPPED)
        .filteredOn(result -> result.rule().startsWith("NodeGetStorageHealth"))
        .hasSize(2)
        .allSatisfy(
            result ->
                assertThat(result.detail())
                    .startsWith("not enabled: ")
                    .contains("disconnectBackend", "--inject-outages"));
  }

  @Test
  void oneVolumeIsEnoughForADriverWithoutAList() {
    driver.fake.healthy("a").controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    assertThat(notPassed(conformance.volumes(List.of("a"))))
        .allMatch(result -> result.verdict() == Verdict.SKIPPED)
        .anyMatch(result -> result.detail().startsWith("not enabled: needs a second volume"));
  }

  @Test
  void volumesAreCreatedWithTheParameters() {
    var needsPool =
        Lie.about(
            ControllerGrpc.getCreateVolumeMethod(),
            (request, good) -> {
              if (!request.containsParameters("pool")) {
                throw Status.INVALID_ARGUMENT.withDescription("no pool").asRuntimeException();
              }
              return good.apply(request);
            });
    var picky = driver.conformance(ClientInterceptors.intercept(driver.fake.channel(), needsPool));
    assertThat(notPassed(picky))
        .isNotEmpty()
        .allMatch(result -> result.detail().contains("--volume-parameters"));
    assertThat(notPassed(picky.volumeParameters(Map.of("pool", "fast")))).isEmpty();
  }

  @Test
  void parametersAreNotSuggestedForADriverThatIsUnavailable() {
    driver.fake.fail(ControllerGrpc.getCreateVolumeMethod(), Status.UNAVAILABLE);
    assertThat(notPassed(conformance))
        .isNotEmpty()
        .allMatch(result -> result.detail().endsWith("give existing volumes (--volume-id)"));
  }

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

  private void assertMountsAreExplained(HealthSource<Optional<VolumeHealthReport>> mounts)
      throws IOException {
    var health =
        HealthService.on(task -> new Thread(task).start())
            .nodeVolumes(
                request ->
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
      assertThat(
              notPassed(
                  driver.conformance(ClientInterceptors.intercept(driver.fake.channel(), toNode))))
          .isNotEmpty()
          .allSatisfy(
              result ->
                  assertThat(result.toString())
                      .contains("mount checks need real mounts", "Bind-mount"));
    }
  }
}

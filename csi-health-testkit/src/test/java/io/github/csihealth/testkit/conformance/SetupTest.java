package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.testkit.DeadlineRecorder;
import io.grpc.ClientInterceptors;
import io.grpc.Status;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A setup may leave out what is optional, and the results say what is missing or wrong in it. */
@Timeout(600)
class SetupTest {

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final DriverConformance conformance = driver.conformance(driver.fake.channel());

  /** Runs the suite, and asserts that it returns the same results that its listener got. */
  private static List<RuleResult> runAndCollectNotPassed(DriverConformance conformance) {
    var progress = new ArrayList<RuleResult>();
    List<RuleResult> results = conformance.run(progress::add);
    assertThat(results).isEqualTo(progress);
    return results.stream().filter(result -> result.verdict() != Verdict.PASS).toList();
  }

  @Test
  void anRpcTimesOutAfter15SecondsByDefault() {
    var recorder = new DeadlineRecorder();
    var channel = ClientInterceptors.intercept(driver.fake.channel(), recorder);

    DriverConformance.of(channel).check(DriverConformance.rules().get(0));

    recorder.assertEachCallHadTimeout(Duration.ofSeconds(15));
  }

  @Test
  void withoutOutagesTheirRulesAreNotEnabledAndSayHowToEnableThem() {
    conformance.faults(driver.limitToStorage());
    assertThat(runAndCollectNotPassed(conformance))
        .filteredOn(result -> result.verdict() != Verdict.SKIPPED)
        .filteredOn(result -> !Rules.isAboutAStory(result.source()))
        .as("the two rules about outages")
        .hasSize(2)
        .allSatisfy(result -> {
          assertThat(result.verdict()).isEqualTo(Verdict.NOT_ENABLED);
          assertThat(result.rule()).startsWith("NodeGetStorageHealth");
          assertThat(result.detail()).contains("disconnectBackend", "--inject-outages");
        });
  }

  @Test
  void oneVolumeIsEnoughForADriverWithoutAList() {
    driver.fake.healthy("a").controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    assertThat(runAndCollectNotPassed(conformance.volumes(List.of("a"))))
        .filteredOn(result -> result.verdict() != Verdict.SKIPPED)
        .allMatch(result -> result.verdict() == Verdict.NOT_ENABLED)
        .anyMatch(result -> result.detail().startsWith("needs a second volume"));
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
    assertThat(runAndCollectNotPassed(picky))
        .isNotEmpty()
        .allMatch(result -> result.detail().contains("--volume-parameters"));
    assertThat(runAndCollectNotPassed(picky.volumeParameters(Map.of("pool", "fast")))).isEmpty();
  }

  @Test
  void volumesHaveAFileSystemAndNoCapacityOrTopologyByDefault() {
    conformance.check(Rules.named("NodeGetVolumeHealth answers"));

    var request = driver.fake.requests(ControllerGrpc.getCreateVolumeMethod()).getFirst();
    assertThat(request.getVolumeCapabilities(0).hasMount()).isTrue();
    assertThat(request.hasCapacityRange()).isFalse();
    assertThat(request.hasAccessibilityRequirements()).isFalse();
  }

  @Test
  void volumesGetTheirModeCapacityAndTopology() {
    conformance.blockVolumes().volumeCapacity(4096).topology(Map.of("zone", "a"));

    conformance.check(Rules.named("NodeGetVolumeHealth answers"));

    var fake = driver.fake;
    var request = fake.requests(ControllerGrpc.getCreateVolumeMethod()).getFirst();
    var topology = request.getAccessibilityRequirements();
    assertThat(request.getCapacityRange().getRequiredBytes()).isEqualTo(4096);
    assertThat(topology.getRequisite(0).getSegmentsMap()).isEqualTo(Map.of("zone", "a"));
    assertThat(topology.getPreferredList()).isEqualTo(topology.getRequisiteList());
    assertThat(
            List.of(
                request.getVolumeCapabilities(0),
                fake.requests(ControllerGrpc.getControllerPublishVolumeMethod())
                    .getFirst()
                    .getVolumeCapability(),
                fake.requests(NodeGrpc.getNodeStageVolumeMethod()).getFirst().getVolumeCapability(),
                fake.requests(NodeGrpc.getNodePublishVolumeMethod())
                    .getFirst()
                    .getVolumeCapability()))
        .allMatch(capability -> capability.hasBlock());
  }

  @Test
  void aDriverThatRejectsTheSizeGetsAdvice() {
    driver.fake.fail(ControllerGrpc.getCreateVolumeMethod(), Status.OUT_OF_RANGE);

    assertThat(conformance.check(Rules.named("NodeGetVolumeHealth answers")).detail())
        .contains("--volume-capacity", "--topology");
  }

  @Test
  void parametersAreNotSuggestedForADriverThatIsUnavailable() {
    driver.fake.fail(ControllerGrpc.getCreateVolumeMethod(), Status.UNAVAILABLE);
    assertThat(runAndCollectNotPassed(conformance))
        .isNotEmpty()
        .allMatch(result -> result.detail().endsWith("give existing volumes (--volume-id)"));
  }
}

package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.NodeGrpc;
import io.github.csihealth.csi.v1.NodePublishVolumeResponse;
import io.grpc.Status;
import java.io.File;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A clean-up that fails causes one warning, and changes no verdict. */
@Timeout(600)
class CleanUpTest {

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final DriverConformance conformance = driver.conformance(driver.fake.channel());

  @Test
  void aFailedCleanUpKeepsTheVerdictsAndIsExplainedOnce() {
    driver.fake.fail(ControllerGrpc.getDeleteVolumeMethod(), Status.INTERNAL);
    assertOnlyWarning("could not clean up: DeleteVolume answered INTERNAL");
  }

  @Test
  void aTargetPathThatIsLeftIsNamedAndDeleted() {
    var targets = new CopyOnWriteArrayList<File>();
    driver.fake.answer(
        NodeGrpc.getNodePublishVolumeMethod(),
        request -> {
          var target = new File(request.getTargetPath());
          assertThat(target.mkdir()).isTrue();
          targets.add(target);
          return NodePublishVolumeResponse.getDefaultInstance();
        });

    assertOnlyWarning("NodeUnpublishVolume left the empty target_path");
    assertThat(targets).isNotEmpty().noneMatch(target -> target.getParentFile().exists());
  }

  private void assertOnlyWarning(String detail) {
    assertThat(conformance.faults(driver).run())
        .filteredOn(result -> result.verdict() != Verdict.PASS)
        .singleElement()
        .satisfies(result -> {
          assertThat(result.verdict()).isEqualTo(Verdict.WARN);
          assertThat(result.detail()).containsOnlyOnce(detail);
        });
  }
}

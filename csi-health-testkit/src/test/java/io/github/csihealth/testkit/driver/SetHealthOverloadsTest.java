package io.github.csihealth.testkit.driver;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static java.util.stream.Collectors.toCollection;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerGetVolumeHealthRequest;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.VolumeHealth.VolumeHealthEntry;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** The overloads of {@link FakeDriver#setHealth}. */
class SetHealthOverloadsTest {
  @Test
  void aListOfAnInferredTypeIsNotAmbiguous() {
    try (var driver = FakeDriver.start()) {
      var slow = FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "Slow", "");
      driver.setHealth("v1", Stream.of(slow).collect(toCollection(ArrayList::new)));

      assertThat(reasons(driver)).containsExactly("Slow");
    }
  }

  @Test
  void theReportsOfSeveralChecksAreCombined() {
    try (var driver = FakeDriver.start()) {
      driver.setHealth("v1", degraded("Slow"), degraded("PathDown"));

      assertThat(reasons(driver)).containsExactlyInAnyOrder("Slow", "PathDown");
    }
  }

  private static VolumeHealthReport degraded(String reason) {
    return VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, reason, ""));
  }

  private static List<String> reasons(FakeDriver driver) {
    var request = ControllerGetVolumeHealthRequest.newBuilder().setVolumeId("v1").build();
    return ControllerGrpc.newBlockingStub(driver.channel())
        .controllerGetVolumeHealth(request)
        .getVolumeHealth()
        .getHealthStatusesList()
        .stream()
        .map(VolumeHealthEntry::getReason)
        .toList();
  }
}

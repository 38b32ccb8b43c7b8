package example;

import static org.junit.jupiter.api.Assertions.assertEquals;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.github.csihealth.testkit.junit.CsiHealthExtension;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(CsiHealthExtension.class)
class DriverHealthTest {

  @Test
  void anUnhealthyVolumeIsReported(FakeDriver driver) {
    driver.setHealth("vol-1", FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "ReplicaDown", ""));

    var reports = HealthPoller.on(driver.channel()).poll(List.of("vol-1"), List.of());

    assertEquals("[Degraded/ReplicaDown]", reports.get("vol-1").conditions().toString());
  }
}

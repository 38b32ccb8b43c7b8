package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The detail of a result quotes what the driver or the injector has said. */
@Timeout(600)
class RuleDetailsTest {

  @AutoClose private final VolumeDriver driver = new VolumeDriver();
  private final DriverConformance conformance = driver.conformance(driver.fake.channel());

  @Test
  void detailsQuoteTheDriverAndSayWhatIsValid() {
    String textOf130Bytes = "é".repeat(65);
    conformance.faults(
        new FaultInjector() {
          @Override
          public void degradeVolume(String volumeId) {
            driver.fake.setHealth(
                volumeId,
                FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "path-down", textOf130Bytes));
          }

          @Override
          public void recoverVolume(String volumeId) {}
        });
    driver.fake.fail(
        CsiMethods.NODE_GET_STORAGE_HEALTH, Status.INTERNAL.withDescription("no array"));
    String results = conformance.run().toString();

    assertThat(results)
        .contains(
            "{status: DEGRADED, reason: \"path-down\",",
            "Kubernetes needs a reason of a letter",
            "has 130 bytes, but CSI allows 128",
            "answered INTERNAL \"no array\" instead of OK");
    assertThat(results)
        .as("the model's own text, 'invalid reason, written as <repaired reason>'")
        .doesNotContain("written as");
  }

  @Test
  void aFaultInjectorThatFailsIsReported() {
    conformance.faults(
        new FaultInjector() {
          @Override
          public void degradeVolume(String volumeId) {
            throw new IllegalStateException("the disk cannot be pulled");
          }
        });
    assertThat(conformance.run())
        .extracting(RuleResult::detail)
        .contains(
            "the FaultInjector failed: the disk cannot be pulled",
            "needs a fault of the storage, but degradeStorage is not implemented: implement degradeStorage and recoverStorage in the FaultInjector");
  }
}

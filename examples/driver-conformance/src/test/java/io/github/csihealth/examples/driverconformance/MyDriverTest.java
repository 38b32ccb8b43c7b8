package io.github.csihealth.examples.driverconformance;

import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.v1.VolumeHealthErrorType;
import io.github.csihealth.testkit.conformance.DriverConformance;
import io.github.csihealth.testkit.conformance.DriverConformanceTest;
import io.github.csihealth.testkit.conformance.FaultInjector;
import io.github.csihealth.testkit.conformance.RuleResult;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;

class MyDriverTest extends DriverConformanceTest {

  private static final List<MethodDescriptor<?, ?>> HEALTH_RPCS =
      List.of(
          CsiMethods.GET_VOLUME_HEALTH,
          CsiMethods.LIST_VOLUME_HEALTH,
          CsiMethods.NODE_GET_VOLUME_HEALTH);

  // Start your own driver here. This one belongs to the testkit.
  private final FakeDriver driver = FakeDriver.start().healthy("a").healthy("b").healthy("c");
  private final UnixChannel channel = UnixChannel.dial(driver.endpoint());

  @Override
  protected DriverConformance driver() {
    return DriverConformance.of(channel.channel())
        .volumes(List.of("a", "b", "c")) // Not needed if the driver can create volumes.
        .secrets(Map.of("userID", "health", "userKey", "AQBx=="))
        .faults(new DownReplicas());
  }

  /** Each volume breaks independently here, so a warning points to a bug in the driver. */
  @Override
  protected boolean failsOnWarning(RuleResult warning) {
    return true;
  }

  /** Injects faults as they occur in your storage. */
  private class DownReplicas implements FaultInjector {
    @Override
    public void degradeVolume(String volumeId) {
      driver.setHealth(
          volumeId, FakeDriver.entry(VolumeHealthErrorType.DEGRADED, "ReplicaDown", "1 of 3"));
    }

    @Override
    public void recoverVolume(String volumeId) {
      driver.healthy(volumeId);
    }

    @Override
    public void disconnectBackend() {
      HEALTH_RPCS.forEach(rpc -> driver.fail(rpc, Status.UNAVAILABLE));
    }

    @Override
    public void reconnectBackend() {
      HEALTH_RPCS.forEach(driver::recover);
    }
  }

  @AfterEach
  void stop() {
    channel.close();
    driver.close();
  }
}

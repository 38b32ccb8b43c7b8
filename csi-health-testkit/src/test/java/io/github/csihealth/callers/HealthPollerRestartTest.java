package io.github.csihealth.callers;

import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.HealthPoller;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A {@link HealthPoller} whose driver restarts on the same socket, as in an update. */
@Timeout(600)
class HealthPollerRestartTest {
  private static final List<String> VOLUMES = List.of("vol-1");
  private static final Map<String, VolumeHealthReport> HEALTHY =
      Map.of("vol-1", VolumeHealthReport.HEALTHY);

  @AutoClose private final FakeDriver driver = FakeDriver.start().healthy("vol-1");
  @AutoClose private final UnixChannel channel = UnixChannel.dial(driver.endpoint());

  @Test
  void theFirstPollAfterARestartSucceeds() {
    HealthPoller impatient = HealthPoller.on(channel.channel(), Duration.ofMillis(20));
    HealthPoller poller = HealthPoller.on(channel.channel());
    assertThat(poller.poll(VOLUMES, VOLUMES)).isEqualTo(HEALTHY);
    driver.stop();
    for (int i = 0; i < 3; i++) {
      impatient.poll(VOLUMES, VOLUMES);
      assertThat(impatient.problem().orElseThrow())
          .as("it waits for the driver")
          .startsWith("ControllerGetCapabilities: DEADLINE_EXCEEDED")
          .as("a short line, without the details of gRPC")
          .hasSizeLessThan(200)
          .doesNotContain("\n", "io.grpc");
    }
    driver.restart();
    assertThat(poller.poll(VOLUMES, VOLUMES)).isEqualTo(HEALTHY);
    assertThat(poller.problem()).isEmpty();
  }

  @Test
  void aCallWhoseConnectionBreaksIsRetried() {
    driver.failNext(CsiMethods.CONTROLLER_GET_CAPABILITIES, DriverFault.cut());
    HealthPoller poller = HealthPoller.on(channel.channel());
    assertThat(poller.poll(VOLUMES, VOLUMES)).isEqualTo(HEALTHY);
    assertThat(poller.problem()).isEmpty();
  }
}

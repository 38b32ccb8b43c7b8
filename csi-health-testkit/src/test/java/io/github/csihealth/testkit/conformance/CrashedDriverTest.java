package io.github.csihealth.testkit.conformance;

import static io.github.csihealth.testkit.driver.CsiMethods.GET_PLUGIN_INFO;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** A result says that the driver has answered only if it has. */
@Timeout(600)
class CrashedDriverTest {
  @AutoClose private final FakeDriver fake = FakeDriver.start();
  private final DriverConformance conformance = DriverConformance.of(fake.channel());

  /** Returns the detail of the result. */
  private String checkGetPluginInfo() {
    return conformance.check(Rules.named("GetPluginInfo answers with a domain name")).detail();
  }

  @Test
  void noRuleSaysThatAStoppedDriverAnswered() {
    fake.stop();

    assertThat(conformance.run())
        .extracting(RuleResult::detail)
        .noneMatch(detail -> detail.contains("answered"))
        .anyMatch(detail -> detail.contains("may have crashed"));
  }

  @Test
  void aDroppedConnectionIsNoAnswer() {
    fake.fail(GET_PLUGIN_INFO, DriverFault.cut());

    assertThat(checkGetPluginInfo()).contains("UNAVAILABLE").doesNotContain("answered");
  }

  @Test
  void aTimeoutIsNoAnswer() {
    fake.fail(GET_PLUGIN_INFO, DriverFault.hang());
    conformance.timeout(Duration.ofNanos(1));

    assertThat(checkGetPluginInfo()).startsWith("GetPluginInfo failed with DEADLINE_EXCEEDED");
  }

  @Test
  void anErrorOfTheDriverIsAnAnswer() {
    fake.fail(GET_PLUGIN_INFO, Status.UNAVAILABLE.withDescription("the array is down"));

    assertThat(checkGetPluginInfo())
        .isEqualTo("GetPluginInfo answered UNAVAILABLE \"the array is down\"");
  }
}

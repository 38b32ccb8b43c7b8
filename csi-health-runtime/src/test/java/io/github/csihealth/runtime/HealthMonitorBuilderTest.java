package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.CallbackMonitorFixture.DRIVER;
import static io.github.csihealth.runtime.CallbackMonitorFixture.HEALTHY;
import static io.github.csihealth.runtime.CallbackMonitorFixture.LONG_LEASE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class HealthMonitorBuilderTest {
  @AutoClose private final CallbackMonitorFixture fixture = new CallbackMonitorFixture();
  private final InMemoryApiServer server = fixture.server();

  @Test
  void aBuilderCanStartAnotherMonitorThatReusesTheHeartbeat() {
    HealthMonitor.Builder builder = fixture.builder().heartbeat("storage");
    HealthMonitor first = fixture.start(builder);
    fixture.awaitFault();
    fixture.stop(first);
    fixture.setSource(() -> HEALTHY);
    fixture.start(builder);
    fixture.awaitFreshAndHealthy();
    assertThat(server.list("leases")).hasSize(1);
  }

  @Test
  void invalidOptionsAreRejectedAtOnce() {
    assertThatThrownBy(HealthMonitor.builder(Clients.plain(server.url()), DRIVER)::start)
        .hasMessageContaining("call source(...)");
    assertThatIllegalArgumentException()
        .isThrownBy(() -> fixture.builder().interval(Duration.ZERO));
    assertThatIllegalArgumentException()
        .isThrownBy(() -> fixture.builder().leaderElection("Storage"));
    assertThatIllegalArgumentException().isThrownBy(() -> LONG_LEASE.withLeaseName("a/b"));
    assertThatIllegalArgumentException()
        .isThrownBy(fixture.builder().controller(options -> options.rateLimit(0, 0))::start);
  }
}

package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.CallbackMonitorFixture.DRIVER;
import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.runtime.MonitorException.Reason;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which problems at its start a monitor waits for, and which ones stop it. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class MonitorStartupTest {
  @AutoClose private final CallbackMonitorFixture fixture = new CallbackMonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();

  @ParameterizedTest
  @CsvSource({
    // hasElection, verb, resource
    "true, list, persistentvolumes",
    "true, watch, persistentvolumeclaims",
    "false, list, persistentvolumeclaims"
  })
  void aMonitorThatMayNotReadStopsAndSaysWhy(boolean hasElection, String verb, String resource) {
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching(verb, resource, ""),
        Fault.status(403, "Forbidden").withMessage("cannot " + verb));
    HealthMonitor monitor = fixture.start(hasElection ? fixture.candidate() : fixture.builder());
    assertThatThrownBy(monitor::awaitTermination)
        .hasMessageContainingAll(server.url(), "403 cannot " + verb, "grant that permission")
        .isInstanceOfSatisfying(
            MonitorException.class, e -> assertThat(e.reason()).isEqualTo(Reason.REQUEST_FAILED));
    assertThat(monitor.readiness().isOk()).isFalse();
    assertThat(monitor.liveness().message()).startsWith("stopped: ").contains("403");
    eventually("it is logged", () -> log.has("ERROR the health monitor has stopped: "));
    assertThat(server.list("leases")).isEmpty();
  }

  @Test
  void anApiServerThatIsDownAtStartupIsWaitedFor() {
    server.failNext(Integer.MAX_VALUE, request -> true, Fault.cut());
    HealthMonitor monitor = fixture.start(fixture.candidate());
    eventually(
        "it says so",
        () -> monitor.readiness().message().startsWith("waiting for the API server: "));
    assertThat(monitor.liveness().isOk()).isTrue();
    server.clearFaults();
    eventually("it is stored", () -> !fixture.isClaimHealthy() && monitor.readiness().isOk());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("slow")
  void anApiServerThatIsStillLoadingItsRbacIsWaitedFor(boolean hasElection) {
    server.failNext(1, request -> true, Fault.cut());
    server.failNext(3, request -> true, Fault.status(403, "Forbidden"));
    HealthMonitor monitor = fixture.start(hasElection ? fixture.candidate() : fixture.builder());
    eventually("it is stored", () -> !fixture.isClaimHealthy() && monitor.readiness().isOk());
  }

  @Test
  void closingEndsAWaitForTheApiServer() throws Exception {
    server.failNext(Integer.MAX_VALUE, request -> request.verb().equals("list"), Fault.hang());
    HealthMonitor monitor = fixture.start(fixture.builder());
    eventually("a list hangs", () -> server.requestCount("list", "persistentvolumes", "") > 0);
    fixture.stop(monitor);
    monitor.awaitTermination();
  }

  @Test
  void throttlingDuringThePermissionCheckReachesTheLogger() {
    server.failNext(
        1, ApiRequest.matching("list", "persistentvolumes", ""), Fault.status(429, "Busy"));

    fixture.start(fixture.candidate());

    fixture.awaitFault();
    assertThat(log.has("throttles requests for persistentvolumes")).isTrue();
  }

  @Test
  void aChannelToAnotherDriverStopsTheMonitorBeforeItWrites() {
    try (var driver = FakeDriver.start().setHealth("vol-1", DISK_SLOW)) {
      HealthMonitor monitor =
          fixture.start(fixture.builder().source(CsiSource.of(driver.channel())));
      assertThatThrownBy(monitor::awaitTermination)
          .hasMessageStartingWith(
              "driver " + driver.name() + " responds instead of driver " + DRIVER);
      assertThat(fixture.isClaimHealthy()).isTrue();
    }
  }
}

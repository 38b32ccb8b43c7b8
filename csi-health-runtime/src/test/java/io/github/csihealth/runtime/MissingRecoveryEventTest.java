package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.CallbackMonitorFixture.DRIVER;
import static io.github.csihealth.runtime.CallbackMonitorFixture.HEALTHY;
import static io.github.csihealth.testkit.support.Eventually.eventually;

import io.github.csihealth.runtime.testing.Leases;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** If a PVC has recovered without an Event, the next leader emits that Event. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class MissingRecoveryEventTest {
  @AutoClose private final CallbackMonitorFixture fixture = new CallbackMonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();

  @Test
  void aRestartedMonitorReadsItsEventsAndEmitsTheMissingRecovery() {
    HealthMonitor first = fixture.start(fixture.builder());
    eventually(
        "it is reported", () -> !fixture.isClaimHealthy() && hasEvent("VolumeHealthAbnormal"));
    fixture.stop(first);
    recoverWithoutAnEvent();

    fixture.start(fixture.builder());

    eventually("the recovery is reported", () -> hasEvent("VolumeHealthRecovered"));
  }

  @Test
  void theNextTermEmitsTheMissingRecoveryWithoutReadingEvents() {
    HealthMonitor monitor =
        fixture.start(fixture.candidate().controller(options -> options.eventHistory(false)));
    eventually(
        "it is reported", () -> !fixture.isClaimHealthy() && monitor.snapshot().eventsTotal() > 0);
    String lease = LeaderElection.defaultLeaseName(DRIVER);
    Leases.giveToAnotherReplica(server, lease);
    eventually("the term has ended", () -> log.has("leaving 1 unhealthy PVCs"));
    recoverWithoutAnEvent();

    server.delete("leases", "storage", lease);

    eventually("the recovery is reported", () -> hasEvent("VolumeHealthRecovered"));
  }

  private boolean hasEvent(String reason) {
    return server.list("events").stream().anyMatch(event -> event.contains(reason));
  }

  /** As if a monitor had stored the recovery, and was killed before it could emit the Event. */
  private void recoverWithoutAnEvent() {
    fixture.setSource(() -> HEALTHY);
    server.patchStatus(
        MonitorFixture.CLAIMS, "shop", "data", "{\"status\": {\"healthStatus\": null}}");
  }
}

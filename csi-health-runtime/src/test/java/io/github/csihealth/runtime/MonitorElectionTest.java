package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.CallbackMonitorFixture.HEALTHY;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Monitors that compete for a Lease: which one writes, and what the others report. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class MonitorElectionTest {
  private static final Predicate<ApiRequest> ELECTION_REQUEST =
      request -> request.resource().equals("leases") && request.name().contains("leader");

  @AutoClose private final CallbackMonitorFixture fixture = new CallbackMonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();
  private final RecordingLogger standbyLog = new RecordingLogger();

  private HealthMonitor startLeaderAndReturnStandby() {
    HealthMonitor leader = fixture.start(fixture.candidate());
    eventually("it leads", leader::isLeader);
    HealthMonitor standby = fixture.start(fixture.candidate().logger(standbyLog));
    awaitStandby(standby);
    return standby;
  }

  private static void awaitStandby(HealthMonitor monitor) {
    eventually(
        "it stands by", () -> monitor.readiness().equals(new ProbeResult(true, "ok: standing by")));
  }

  @Test
  void aClosedLeaderHandsOverAtOnce() throws Exception {
    HealthMonitor first = fixture.start(fixture.candidate());
    fixture.awaitFreshFault();
    HealthMonitor second = fixture.start(fixture.candidate().source(() -> HEALTHY));
    awaitStandby(second);
    assertThat(second.isLeader()).isFalse();
    assertThat(fixture.isClaimHealthy()).isFalse();

    fixture.stop(first);
    first.awaitTermination();
    assertThat(first.readiness()).isEqualTo(new ProbeResult(false, "stopped"));
    fixture.awaitFreshAndHealthy();
    fixture.stop(second);
    assertThat(fixture.freshness()).isEqualTo(Freshness.STALE);
  }

  @Test
  void aLeaderThatLosesItsLeaseStopsWritingAndCompetesAgain() {
    var losses = new AtomicInteger();
    var ticker = new ManualTicker();
    HealthMonitor monitor =
        fixture.start(
            fixture.candidate().leaseTicker(ticker).onLeadershipLost(losses::incrementAndGet));
    fixture.awaitFault();
    server.failNext(Integer.MAX_VALUE, ELECTION_REQUEST, Fault.status(503, "Unavailable"));
    ticker.advance(Duration.ofMinutes(8));
    eventually("a renewal fails", () -> log.has("cannot be used"));
    ticker.advance(Duration.ofSeconds(61)); // Past the renew deadline of nine minutes.
    eventually("it says so", () -> log.has("was lost") && log.has("leaving 1 unhealthy PVCs"));
    assertThat(monitor.readiness().isOk()).as("in a short outage").isTrue();
    fixture.setSource(() -> HEALTHY);
    assertThat(monitor.isLeader()).isFalse();
    assertThat(monitor.liveness().isOk()).isTrue();
    assertThat(losses).hasPositiveValue();
    assertThat(fixture.freshness()).isEqualTo(Freshness.STALE);
    assertThat(fixture.isClaimHealthy()).isFalse();

    server.clearFaults();
    eventually("it writes again", () -> fixture.isClaimHealthy() && monitor.isLeader());
    assertThat(server.list("leases"))
        .as("it need not wait for its own Lease to expire")
        .anyMatch(lease -> lease.contains("\"leaseTransitions\":0"));
  }

  @Test
  void monitorsWithDifferentSelectorsBothLead() {
    HealthMonitor gold = fixture.start(fixture.candidate().claimSelector("tier=gold"));
    HealthMonitor rest = fixture.start(fixture.candidate().claimSelector("tier!=gold"));
    eventually("both lead", () -> gold.isLeader() && rest.isLeader() && !fixture.isClaimHealthy());
  }

  @ParameterizedTest
  @CsvSource({
    // status, message, advice
    "401, Unauthorized, check the client's credentials",
    "403, 'User \"system:anonymous\" cannot get', check the client's credentials",
    "403, 'User \"me\" cannot get', grant that permission"
  })
  void aReplicaThatMayNotUseTheLeaseIsNoStandby(int status, String message, String advice) {
    HealthMonitor standby = startLeaderAndReturnStandby();
    server.failNext(
        Integer.MAX_VALUE, ELECTION_REQUEST, Fault.status(status, "No").withMessage(message));
    eventually("a warning", () -> standbyLog.has("cannot be used"));
    assertThat(standby.readiness().isOk()).as("without the grace period of an outage").isFalse();
    assertThat(standby.readiness().message()).contains(message).endsWith(advice);
    server.clearFaults();
    awaitStandby(standby);
  }

  @Test
  void aStandbyStaysReadyThroughAShortOutage() {
    HealthMonitor standby = startLeaderAndReturnStandby();
    server.failNext(Integer.MAX_VALUE, ELECTION_REQUEST, Fault.status(503, "Unavailable"));
    eventually("a warning", () -> standbyLog.has("cannot be used (503"));
    assertThat(standby.readiness().isOk()).isTrue();
  }

  @Test
  void varyingErrorsOfTheLeaseAreAFewLines() {
    fixture.start(fixture.candidate());
    fixture.awaitFault();
    for (int request = 0; request < 10; request++) {
      server.failNext(
          1, ELECTION_REQUEST, Fault.status(500, "Error").withMessage("request " + request));
    }
    server.failNext(1, ELECTION_REQUEST, Fault.status(502, "Error").withMessage("another kind"));
    eventually("another kind of problem is logged", () -> log.has("another kind"));
    assertThat(log.linesWith("cannot be used")).as("a burst of three 500s, and the 502").hasSize(4);
  }
}

package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.FaultInjector.Callback;
import io.github.csihealth.runtime.FaultInjector.Kind;
import io.github.csihealth.runtime.FaultInjector.Place;
import io.github.csihealth.runtime.testing.Leases;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How long the probes of a monitor tolerate each problem. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class ProbeTimingTest {
  private static final LeaderElection LONG_LEASE =
      LeaderElection.in("storage").withTiming(NEVER.multipliedBy(2), NEVER, Duration.ofMillis(50));

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final FaultInjector faults = new FaultInjector();
  private final ManualTicker ticker = new ManualTicker();
  private final List<Runnable> closers = new ArrayList<>();

  @AfterEach
  void close() {
    faults.repair();
    server.clearFaults();
    closers.forEach(closer -> eventuallyReturns("it closes", closer));
    server.close();
  }

  private HealthMonitor.Builder monitor() {
    return HealthMonitor.builder(Clients.plain(server.url()), "csi.vendor.com")
        .source(() -> Map.of())
        .interval(Duration.ofMillis(20))
        .probeTicker(ticker)
        .logger(faults.logger());
  }

  private HealthMonitor startReady(HealthMonitor.Builder builder) {
    HealthMonitor monitor = builder.start();
    closers.add(monitor::close);
    eventually("it is ready", () -> monitor.readiness().isOk());
    return monitor;
  }

  private HealthMonitor startLeader(HealthMonitor.Builder builder) {
    HealthMonitor leader = startReady(builder);
    eventually("it polls", () -> faults.log().has("with a poll every"));
    return leader;
  }

  private void passSeconds(int seconds) {
    ticker.advance(Duration.ofSeconds(seconds));
  }

  @ParameterizedTest
  @ValueSource(strings = {"persistentvolumeclaims", "persistentvolumes"})
  void aMonitorStaysReadyForAMinuteWithoutAWatch(String resource) {
    HealthMonitor monitor = startLeader(monitor());
    faults.breakWatchOf(server, resource);

    passSeconds(59);
    assertThat(monitor.readiness().isOk()).isTrue();

    passSeconds(1);
    assertThat(monitor.readiness().message()).startsWith("waiting to re-establish the watches");
  }

  @Test
  void aMonitorWithoutAnElectionStaysLiveForAnHourOfAnOutage() {
    HealthMonitor monitor = startLeader(monitor().stallTimeout(NEVER));
    faults.breakWatchOf(server, "persistentvolumeclaims");

    passSeconds(3599);
    assertThat(monitor.liveness().isOk()).isTrue();

    passSeconds(1);
    assertThat(monitor.liveness().message()).contains("cannot be watched");
  }

  @Test
  void aMonitorStaysLiveForTwoMinutesOfAStall() {
    HealthMonitor monitor = startLeader(monitor());
    faults.inject(Place.OBSERVER_ON_MONITOR_THREAD, Kind.HANG);
    monitor.onObservation(sample -> faults.reach(Callback.OBSERVER));
    faults.awaitHit();

    passSeconds(119);
    assertThat(monitor.liveness().isOk()).isTrue();

    passSeconds(2); // A stall must exceed its timeout, so 120 s are not enough.
    assertThat(monitor.liveness().message()).contains("an observer of the metrics");
    assertThat(monitor.readiness().isOk()).isFalse();
  }

  @Test
  void aLeaderYieldsAfterTwoMinutesWithoutAWatchAndFailsItsProbesForSixMore() {
    HealthMonitor leader = startLeader(monitor().leaderElection(LONG_LEASE));
    faults.breakWatchOf(server, "persistentvolumeclaims");

    passSeconds(119);
    assertThat(leader.liveness().isOk()).isTrue();

    // A hung logger keeps the replica from rejoining the election once it has released the Lease.
    faults.hangLoggerAt("because this replica cannot work");
    passSeconds(1);
    faults.awaitHit();
    String lease = LeaderElection.defaultLeaseName("csi.vendor.com");
    assertThat(server.get("leases", "storage", lease).orElseThrow())
        .as("the released Lease")
        .doesNotContain("holderIdentity");
    Leases.giveToAnotherReplica(server, lease);
    faults.repair();

    passSeconds(6 * 60 - 1);
    // A request that was in flight meanwhile counts as stalled, so the probe may name that first.
    eventually(
        "it names the watch", () -> leader.liveness().message().contains("cannot be watched"));

    passSeconds(1);
    eventually("it is ready", () -> leader.readiness().isOk());
  }
}

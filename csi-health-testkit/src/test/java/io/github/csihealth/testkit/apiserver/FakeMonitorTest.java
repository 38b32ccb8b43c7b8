package io.github.csihealth.testkit.apiserver;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.assertions.HealthAssertions.assertThat;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.Claim;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.internal.ServerInternals;
import io.github.csihealth.testkit.junit.CsiHealthExtension;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@ExtendWith(CsiHealthExtension.class)
class FakeMonitorTest {
  private InMemoryApiServer server;

  @BeforeEach
  void createClaim(InMemoryApiServer server) {
    this.server = server;
    server.boundClaim("shop", "data", FakeCluster.DRIVER, "vol-1");
  }

  @Test
  void theMonitorPollsOnceForEvery20SecondsThatAreSkipped(FakeCluster cluster, ManualClock clock) {
    Instant start = clock.instant();
    cluster.monitor(); // The first call starts it.

    // Holding the server's lock keeps the background thread from polling.
    ServerInternals.of(server)
        .exclusively(() -> {
          clock.advance(Duration.ofSeconds(19));
          assertThat(lastRenewalOfTheHeartbeat()).isEqualTo(start);
          clock.advance(Duration.ofSeconds(20));
          assertThat(lastRenewalOfTheHeartbeat()).isEqualTo(start.plusSeconds(20));
          clock.advance(Duration.ofSeconds(1));
          assertThat(lastRenewalOfTheHeartbeat()).isEqualTo(start.plusSeconds(40));
        });
  }

  private Instant lastRenewalOfTheHeartbeat() {
    String time = Rest.json(server.list("leases").get(0)).at("/spec/renewTime").asText();
    return Instant.parse(time).truncatedTo(ChronoUnit.SECONDS);
  }

  @Test
  void theHeartbeatFollowsTheMonitor(FakeCluster cluster, ManualClock clock) {
    FakeMonitor monitor = cluster.monitor().report("shop", "data", INACCESSIBLE, "DiskFailure");
    assertThat(freshnessAt(clock.instant())).isEqualTo(Freshness.FRESH);
    assertThat(freshnessAt(clock.advance(Duration.ofMinutes(10)))).isEqualTo(Freshness.FRESH);
    monitor.failCalls("shop", "data");
    assertThat(freshnessAt(clock.instant())).isEqualTo(Freshness.STALE);
    monitor.report("shop", "data", VolumeHealthReport.HEALTHY).kill();
    assertThat(freshnessAt(clock.instant())).isEqualTo(Freshness.FRESH);
    // The Lease of the killed monitor lasts for a minute.
    assertThat(freshnessAt(clock.advance(Duration.ofSeconds(59)))).isEqualTo(Freshness.FRESH);
    assertThat(freshnessAt(clock.advance(Duration.ofSeconds(2)))).isEqualTo(Freshness.STALE);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aRemovedFaultIsRestoredWithItsTimeUntilARecoveryOrARestart(
      boolean hasGate, FakeCluster cluster, ManualClock clock) {
    server.setVolumeHealthEnabled(hasGate);
    FakeMonitor monitor = cluster.monitor().report("shop", "data", INACCESSIBLE, "DiskFailure");
    Instant first = faultTime();

    for (int round = 0; round < 3; round++) {
      clock.advance(Duration.ofMinutes(2));
      removeHealth();
      clock.advance(Duration.ofSeconds(20));
      assertThat(faultTime()).isEqualTo(first);
    }

    monitor.report("shop", "data", VolumeHealthReport.HEALTHY);
    monitor.report("shop", "data", INACCESSIBLE, "DiskFailure");
    Instant second = faultTime();
    assertThat(second).isAfter(first);

    monitor.kill();
    removeHealth();
    clock.advance(Duration.ofMinutes(1));
    monitor.restart();
    assertThat(faultTime()).isAfter(second);
  }

  private Instant faultTime() {
    return server.claim("shop", "data").health().lastTransitionTime();
  }

  private void removeHealth() {
    String patch = "{\"metadata\": {\"annotations\": null}, \"status\": {\"healthStatus\": null}}";
    server.patchStatus("persistentvolumeclaims", "shop", "data", patch);
  }

  private Freshness freshnessAt(Instant now) {
    Claim claim = server.claim("shop", "data");
    return Freshness.of(
        claim,
        PersistentVolume.parse(
            server.get("persistentvolumes", "", claim.volumeName()).orElseThrow()),
        Heartbeat.parseList(server.list("leases").get(0)),
        Set.of(FakeCluster.MONITOR_NAMESPACE),
        now);
  }
}

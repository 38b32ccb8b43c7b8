package io.github.csihealth.runtime;

import static io.github.csihealth.runtime.testing.MonitorRig.SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_PLUGIN_INFO;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.testing.MonitorRig;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a leader leaves behind, for each way in which its term can end. */
@Timeout(600)
class EndOfTermTest {
  private static final LeaderElection ELECTION =
      LeaderElection.in("storage").withLeaseName("lease");

  @AutoClose private final MonitorRig rig = new MonitorRig();

  private void lead(Duration leaseDuration) {
    rig.election =
        Optional.of(
            ELECTION.withTiming(
                leaseDuration, leaseDuration.minusMillis(1), Duration.ofMillis(20)));
    rig.claim("data", SLOW);
    rig.start();
    rig.awaitHealth("data", "Degraded/DiskSlow");
    eventually("the heartbeat covers the PVC", this::isHeartbeatCovering);
  }

  private boolean isHeartbeatCovering() {
    return rig.server.list("leases").toString().matches("(?s).*claims-up-to\":\"\\d.*");
  }

  private String lease() {
    return rig.server.get("leases", "storage", "lease").orElseThrow();
  }

  @Test
  void aReplacedDriverStopsTheMonitorAndFreesTheLease() {
    lead(Duration.ofHours(1));

    rig.fake.named("other.example.com");

    assertThat(rig.end().reason()).isEqualTo(MonitorException.Reason.OTHER_DRIVER);
    assertThat(lease()).doesNotContain("holderIdentity");
  }

  @Test
  void closingWithdrawsTheHeartbeatBeforeItFreesTheLease() {
    lead(Duration.ofHours(1));

    eventuallyReturns("the monitor closes", rig.monitor()::close);

    assertThat(rig.log.has("leaving 1 unhealthy PVCs")).isTrue();
    assertThat(lease()).doesNotContain("holderIdentity");
    eventually("the heartbeat is withdrawn", () -> !isHeartbeatCovering());
  }

  @Test
  void aLostLeaseEndsTheTermUntilItIsFreeAgain() {
    lead(Duration.ofHours(1));

    rig.server.patch("leases", "storage", "lease", "{\"spec\": {\"holderIdentity\": \"x\"}}");
    eventually("the term has ended", () -> rig.log.has("leaving 1 unhealthy PVCs"));
    eventually("it stands by", () -> rig.monitor().readiness().message().endsWith("standing by"));
    assertThat(rig.monitor().isLeader()).isFalse();
    assertThat(lease()).contains("\"holderIdentity\":\"x\"");

    rig.fake.healthy("data");
    rig.server.delete("leases", "storage", "lease");
    rig.awaitHealth("data");
  }

  @Test
  void aLeaderWhoseDriverDoesNotRespondStaysOutOfTheElection() {
    lead(Duration.ofSeconds(1));

    rig.fake.fail(GET_PLUGIN_INFO, Status.UNAVAILABLE);
    eventually(
        "it says why",
        () -> rig.monitor().readiness().message().startsWith("waiting for the driver"));
    eventually("it has yielded", () -> !rig.monitor().isLeader());
    int checks = rig.fake.calls(GET_PLUGIN_INFO);
    eventually("more checks", () -> rig.fake.calls(GET_PLUGIN_INFO) > checks + 6);
    assertThat(rig.monitor().isLeader()).isFalse();

    rig.fake.healthy("data").recover(GET_PLUGIN_INFO);
    rig.awaitHealth("data");
    eventually("it is ready", () -> rig.monitor().readiness().isOk());
  }
}

package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.operator.WatcherFixture.AFTER_TEN_MINUTES;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/**
 * A watcher can trust the health of a driver whose monitor has no heartbeat, such as upstream's
 * sidecar.
 */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class TrustWithoutHeartbeatTest {
  @AutoClose private final WatcherFixture fixture = new WatcherFixture();
  private final ManualClock clock = fixture.clock();
  private final InMemoryApiServer server = fixture.server();
  private final FakeCluster cluster = fixture.cluster();

  @Test
  void healthWithoutAHeartbeatIsTrustedOnRequestAndKeepsItsAge() throws Exception {
    fixture.addReplica("db-0");
    fixture.startWatcher(fixture.builder().trustWithoutHeartbeat("other.example.com"));
    fixture.awaitCondition("Unknown/NoHeartbeat");
    fixture.startWatcher(fixture.builder().trustWithoutHeartbeat(FakeCluster.DRIVER));
    fixture.awaitCondition("True/Healthy");

    Instant start = clock.advance(Duration.ofMinutes(1));
    // Each new message comes with a new transition time, which must not reset the age.
    for (int minutes : List.of(0, 5)) {
      String message = "offline for " + minutes + " minutes";
      var offline = new VolumeHealthCondition(INACCESSIBLE, "Offline", message);
      server.setHealth("shop", "data-db-0", clock.instant(), offline);
      eventually(
          message, () -> fixture.awaitCondition("False/Offline").message().endsWith(message));
      assertThat(fixture.decide("data-db-0", AFTER_TEN_MINUTES).reason())
          .isEqualTo(Reason.TOO_EARLY);
      clock.advance(Duration.ofMinutes(5));
    }
    assertThat(fixture.watcher().ofPods("shop", "app=db").since()).contains(start);
    fixture.awaitDecision("data-db-0", AFTER_TEN_MINUTES, Reason.SAFE);
    server.delete("pods", "shop", "db-0");
    fixture.awaitPodIsGone("db-0");
    assertThat(fixture.watcher().ofPods("shop", "app=db").since()).contains(start);
  }

  @Test
  void aStaleHeartbeatCountsEvenForATrustedDriver() throws Exception {
    fixture.addReplica("db-0");
    fixture.startMonitorAndWatcher(fixture.builder().trustWithoutHeartbeat(FakeCluster.DRIVER));
    cluster.monitor().kill();
    clock.advance(Duration.ofMinutes(2));
    fixture.awaitCondition("Unknown/HealthStale");
  }
}

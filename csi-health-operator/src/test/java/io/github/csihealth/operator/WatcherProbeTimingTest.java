package io.github.csihealth.operator;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.FaultInjector;
import io.github.csihealth.runtime.FaultInjector.Callback;
import io.github.csihealth.runtime.FaultInjector.Kind;
import io.github.csihealth.runtime.FaultInjector.Place;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;

/** How long the probes of a watcher tolerate each problem. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class WatcherProbeTimingTest {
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

  private HealthWatcher.Builder watcher() {
    return HealthWatcher.builder(Clients.plain(server.url()))
        .probeTicker(ticker)
        .logger(faults.logger());
  }

  private HealthWatcher start(HealthWatcher.Builder builder) throws Exception {
    HealthWatcher watcher = builder.start();
    closers.add(watcher::close);
    return watcher;
  }

  private void passSeconds(int seconds) {
    ticker.advance(Duration.ofSeconds(seconds));
  }

  @Test
  void aWatcherStaysReadyForThirtySecondsWithoutAWatch() throws Exception {
    server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
    server.runPod("shop", "db", "node-1", "data");
    HealthWatcher watcher = start(watcher());
    faults.breakWatchOf(server, "persistentvolumeclaims");

    passSeconds(29);
    assertThat(watcher.readiness().isOk()).isTrue();
    assertThat(conditionReason(watcher)).isNotEqualTo("WatchDown");

    passSeconds(1);
    assertThat(watcher.readiness().message()).isEqualTo("waiting to re-establish the watches");
    assertThat(conditionReason(watcher)).isEqualTo("WatchDown");
  }

  private static String conditionReason(HealthWatcher watcher) {
    return watcher
        .ofPods("shop", "")
        .toCondition("StorageHealthy", /* generation= */ 1, /* previous= */ null)
        .reason();
  }

  @Test
  void aWatcherStaysLiveForAnHourOfAnOutage() throws Exception {
    HealthWatcher watcher = start(watcher().stallTimeout(NEVER));
    faults.breakWatchOf(server, "persistentvolumeclaims");

    passSeconds(3599);
    assertThat(watcher.liveness().isOk()).isTrue();

    passSeconds(1);
    assertThat(watcher.liveness().message()).contains("cannot be watched");
  }

  @Test
  void aWatcherStaysLiveForTwoMinutesOfAStall() throws Exception {
    HealthWatcher watcher = start(watcher());
    faults.inject(Place.CLAIM_LISTENER, Kind.HANG);
    watcher.onClaimChange(claim -> faults.reach(Callback.CLAIM_LISTENER));
    server.boundClaim("shop", "data", "csi.vendor.com", "vol-1");
    faults.awaitHit();

    passSeconds(119);
    assertThat(watcher.liveness().isOk()).isTrue();

    passSeconds(2); // A stall must exceed its timeout, so 120 s are not enough.
    assertThat(watcher.liveness().message()).contains("a listener of the health watcher");
  }

  @Test
  void aWatcherWhoseWatchesOpenOnlyToFailStaysLiveOnlyForItsStallTimeout() throws Exception {
    var gateway = new Gateway(server.url());
    String error = "{\"type\": \"ERROR\", \"object\": {\"code\": 500, \"message\": \"no\"}}";
    gateway.respondTo(Gateway.INFORMER_WATCHES, 200, error);
    HealthWatcher watcher =
        start(
            HealthWatcher.builder(gateway)
                .logger(faults.logger())
                .stallTimeout(Duration.ofSeconds(1)));
    eventually(
        "it says so", () -> watcher.liveness().message().contains("watched: 500 no [GET /api"));
  }
}

package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.FaultInjector.Callback;
import io.github.csihealth.runtime.FaultInjector.Kind;
import io.github.csihealth.runtime.FaultInjector.Place;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Listeners that throw, hang, or close their watcher. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class WatcherListenersTest {
  @AutoClose private final WatcherFixture fixture = new WatcherFixture();
  private final InMemoryApiServer server = fixture.server();
  private final FakeCluster cluster = fixture.cluster();
  private final RecordingLogger log = fixture.log();
  private final FaultInjector faults = new FaultInjector();

  @AfterEach
  void repair() {
    faults.repair();
  }

  @ParameterizedTest
  @EnumSource(names = {"POD_LISTENER", "OWNER_LISTENER", "CLAIM_LISTENER"})
  @Tag("slow")
  void aListenerThatThrowsStopsNothingAndOneThatHangsFailsTheProbes(Place listener)
      throws Exception {
    fixture.addReplica("db-0");
    HealthWatcher watcher =
        fixture.startMonitorAndWatcher(fixture.builder().stallTimeout(Duration.ofSeconds(1)));
    watcher.onChange(pod -> faults.reach(Callback.POD_LISTENER));
    watcher.onOwnerChange(owner -> faults.reach(Callback.OWNER_LISTENER));
    watcher.onClaimChange(claim -> faults.reach(Callback.CLAIM_LISTENER));
    for (Kind kind : List.of(Kind.EXCEPTION, Kind.ERROR, Kind.HANG)) {
      faults.inject(listener, kind);
      cluster.monitor().report("shop", "data-db-0", DEGRADED, kind.name());
      faults.awaitHit();
    }
    eventually("it says so", () -> watcher.liveness().message().contains("a listener"));
    assertThat(watcher.readiness().isOk()).isFalse();
    assertThat(log.has("a listener of the health watcher failed")).isTrue();
    faults.repair();
    eventually("it is ready", () -> watcher.readiness().isOk());
    watcher.close();
    assertThat(watcher.liveness()).isEqualTo(new ProbeResult(false, "stopped"));
  }

  @Test
  void aClosedWatcherCallsNoFurtherListener() throws Exception {
    var listenerThread = new CompletableFuture<Thread>();
    var lateCalls = new AtomicInteger();
    HealthWatcher watcher = fixture.startWatcher(fixture.builder());
    watcher.onChange(pod -> {
      watcher.close();
      listenerThread.complete(Thread.currentThread());
    });
    watcher.onChange(pod -> lateCalls.incrementAndGet());

    server.runPod("shop", "db", "node", "data");

    listenerThread.get().join();
    assertThat(lateCalls).hasValue(0);
  }
}

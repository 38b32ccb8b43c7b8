package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.FaultInjector;
import io.github.csihealth.runtime.FaultInjector.Callback;
import io.github.csihealth.runtime.FaultInjector.Kind;
import io.github.csihealth.runtime.FaultInjector.Place;
import io.github.csihealth.runtime.ProbeResult;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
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

/** What listeners receive, also if they throw, hang, or close their watcher. */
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
  void aNewListenerReceivesTheFaultsThatAreAlreadyStoredAndNoOtherListenerDoes() throws Exception {
    fixture.addReplica("db-0");
    fixture.addReplica("db-1");
    cluster.monitor().report("shop", "data-db-1", DEGRADED, "Slow");
    HealthWatcher watcher = fixture.startMonitorAndWatcher();
    watcher.awaitCaughtUp();
    var calls = new CopyOnWriteArrayList<String>();

    watcher.onClaimChange(claim -> calls.add("PVC " + claim.name()));
    watcher.onChange(pod -> calls.add("pod " + pod.name()));
    watcher.onOwnerChange(owner -> calls.add("owner " + owner.name()));
    watcher.onClaimChange(_ -> {});
    watcher.onChange(_ -> {});
    watcher.onOwnerChange(_ -> {});
    watcher.awaitCaughtUp();

    assertThat(calls).containsExactly("PVC data-db-1", "pod db-1", "owner db");
  }

  @Test
  void addingAListenerDoesNotWaitForOneThatIsRunning() throws Exception {
    HealthWatcher watcher = fixture.startWatcher(fixture.builder().withoutPods());
    var isRunning = new CompletableFuture<Boolean>();
    var mayReturn = new CompletableFuture<Boolean>();
    watcher.onClaimChange(_ -> {
      isRunning.complete(true);
      mayReturn.join();
    });
    fixture.addClaim("shop", "data");
    isRunning.get();
    cluster.monitor().report("shop", "data", DEGRADED, "Slow");

    var calls = new CopyOnWriteArrayList<String>();
    watcher.onClaimChange(claim -> calls.add(claim.name()));
    mayReturn.complete(true);
    watcher.awaitCaughtUp();
    assertThat(calls).containsOnly("data");
  }

  @Test
  void awaitCaughtUpWaitsForTheListenersAlsoIfOnlyTheTimeHasChanged() throws Exception {
    fixture.addReplica("db-0");
    HealthWatcher watcher = fixture.startMonitorAndWatcher();
    cluster.monitor().kill();
    watcher.awaitCaughtUp();
    var reasons = new CopyOnWriteArrayList<String>();
    watcher.onChange(_ -> reasons.add(fixture.condition().reason()));

    fixture.clock().advance(Duration.ofMinutes(2));
    watcher.awaitCaughtUp();

    assertThat(reasons).containsExactly("HealthStale");
  }

  @Test
  void awaitCaughtUpWaitsForCreationsAndDeletionsAlsoWithoutPods() throws Exception {
    HealthWatcher watcher = fixture.startWatcher(fixture.builder().withoutPods());
    cluster.bindNewClaims();
    for (int i = 0; i < 5; i++) {
      fixture.addClaim("shop", "data-" + i);
      watcher.awaitCaughtUp();
      assertThat(watcher.claim("shop", "data-" + i)).isPresent();
      server.delete("persistentvolumeclaims", "shop", "data-" + i);
      cluster.sync();
      watcher.awaitCaughtUp();
      assertThat(watcher.claim("shop", "data-" + i)).isEmpty();
    }
  }

  @Test
  void awaitCaughtUpIgnoresThePodsThatTheSelectorExcludes() throws Exception {
    HealthWatcher watcher = fixture.startWatcher(fixture.builder().podSelector("app=web"));
    fixture.addReplica("db-0");
    watcher.awaitCaughtUp();

    assertThat(watcher.mayActOnPod("shop", "db-0", Duration.ZERO).message())
        .contains("There is no pod shop/db-0", "podSelector");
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

package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.runtime.ApiException;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.StreamInterceptor;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** No action rests on a cache that the API server no longer agrees with. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class MayActOnStaleCacheTest {
  private static final VolumeHealthCondition OFFLINE =
      new VolumeHealthCondition(INACCESSIBLE, "Offline", "");

  /** The resource that stores the fault. */
  enum Place {
    PERSISTENTVOLUMECLAIMS,
    PODS,
    CSINODES;

    String resource() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  @AutoClose private final WatcherFixture fixture = new WatcherFixture();
  private final InMemoryApiServer server = fixture.server();
  private StallingApi api;
  private HealthWatcher watcher;

  private void startWithFaultOn(Place place) throws Exception {
    fixture.addReplica("db-0");
    store(place, /* hasFault= */ true);
    api = new StallingApi(Clients.plain(server.url()), place.resource());
    watcher = fixture.startWatcher(fixture.builder(api).trustWithoutHeartbeat(FakeCluster.DRIVER));
    assertThat(decide().isSafe()).isTrue();
  }

  private void store(Place place, boolean hasFault) {
    Instant now = fixture.clock().instant();
    var onVolume = hasFault ? new VolumeHealthCondition[] {OFFLINE} : new VolumeHealthCondition[0];
    var noRoute =
        new StorageHealthCondition(StorageHealthStatusType.STORAGE_UNREACHABLE, "NoRoute", "");
    var onNode = hasFault ? new StorageHealthCondition[] {noRoute} : new StorageHealthCondition[0];
    switch (place) {
      case PERSISTENTVOLUMECLAIMS -> server.setHealth("shop", "data-db-0", now, onVolume);
      case PODS -> server.setPodHealth("shop", "db-0", "v0", now, onVolume);
      case CSINODES -> server.setStorageHealth("node-of-db-0", FakeCluster.DRIVER, onNode);
    }
  }

  private Decision decide() {
    return watcher.mayActOnPod("shop", "db-0", Duration.ZERO);
  }

  @ParameterizedTest
  @EnumSource
  void aStalledWatchHidesNoRecovery(Place place) throws Exception {
    startWithFaultOn(place);
    api.setStalled(true);
    store(place, /* hasFault= */ false);

    Decision decision = decide();
    assertThat(decision.reason()).isEqualTo(Reason.INCOMPLETE_VIEW);
    assertThat(decision.needsAttention()).isFalse();
    assertThat(decision.checkAgain()).contains(Duration.ofSeconds(1));
    assertThat(watcher.mayActOnClaim("shop", "data-db-0", Duration.ZERO).isSafe()).isFalse();

    api.setStalled(false);
    watcher.awaitCaughtUp();
    assertThat(decide().reason()).isEqualTo(Reason.NOT_FAILED);
  }

  @Test
  void aRecoveryThatArrivesDuringTheReadCounts() throws Exception {
    fixture.addReplica("db-0");
    store(Place.PODS, /* hasFault= */ true);
    var recovering =
        new StreamInterceptor(Clients.plain(server.url())) {
          @Override
          public StreamingResponse stream(String path) throws IOException, InterruptedException {
            if (path.contains("fieldSelector")) {
              store(Place.PODS, /* hasFault= */ false);
              watcher.awaitCaughtUp();
            }
            return super.stream(path);
          }
        };
    watcher =
        fixture.startWatcher(fixture.builder(recovering).trustWithoutHeartbeat(FakeCluster.DRIVER));

    assertThat(decide().reason()).isEqualTo(Reason.NOT_FAILED);
  }

  @Test
  void aFaultThatTakesOverDuringTheReadMustBeReadToo() throws Exception {
    fixture.addReplica("db-0");
    store(Place.PODS, /* hasFault= */ true);
    store(Place.CSINODES, /* hasFault= */ true);
    api = new StallingApi(Clients.plain(server.url()), "csinodes");
    var recovering =
        new StreamInterceptor(api) {
          @Override
          public StreamingResponse stream(String path) throws IOException, InterruptedException {
            if (path.contains("fieldSelector")) {
              store(Place.PODS, /* hasFault= */ false);
              eventually(
                  "the pod has recovered",
                  () -> !fixture.condition().message().contains("Offline"));
            }
            return super.stream(path);
          }
        };
    watcher =
        fixture.startWatcher(fixture.builder(recovering).trustWithoutHeartbeat(FakeCluster.DRIVER));
    api.setStalled(true);
    store(Place.CSINODES, /* hasFault= */ false);

    assertThat(decide().reason()).isEqualTo(Reason.INCOMPLETE_VIEW);
  }

  @ParameterizedTest
  @EnumSource
  void aFailedReadIsNotSafeAndSaysWhy(Place place) throws Exception {
    startWithFaultOn(place);
    fixture.forbidListing(place.resource());

    Decision decision = decide();
    assertThat(decision.reason()).isEqualTo(Reason.INCOMPLETE_VIEW);
    assertThat(decision.needsAttention()).isTrue();
    assertThat(decision.message()).contains("403");
    assertThat(decision.checkAgain()).contains(Duration.ofSeconds(5));
    assertThat(decision.finding()).isPresent();
  }

  @Test
  void anInterruptIsKeptAndIsNotSafe() throws Exception {
    startWithFaultOn(Place.PODS);
    Thread.currentThread().interrupt();
    Decision decision = decide();

    assertThat(Thread.interrupted()).isTrue();
    assertThat(decision.reason()).isEqualTo(Reason.INCOMPLETE_VIEW);
  }

  @Test
  void onlyASafeDecisionSendsRequests() throws Exception {
    startWithFaultOn(Place.PERSISTENTVOLUMECLAIMS);
    server.clearRequests();
    assertThat(watcher.mayActOnPod("shop", "db-0", Duration.ofHours(1)).isSafe()).isFalse();
    assertThat(decide().isSafe()).isTrue();

    assertThat(server.requests())
        .filteredOn(request -> request.verb().equals("list"))
        .extracting(ApiRequest::resource)
        .containsExactly("pods", "persistentvolumeclaims");
  }

  @Test
  void awaitCaughtUpRetriesAFailedListButNotARejectedOne() throws Exception {
    startWithFaultOn(Place.PODS);
    server.failNext(2, ApiRequest.matching("list", "pods", ""), Fault.status(500, "InternalError"));
    watcher.awaitCaughtUp();
    assertThat(server.unusedFaults()).isEmpty();

    fixture.forbidListing("pods");
    assertThatThrownBy(watcher::awaitCaughtUp)
        .isInstanceOf(ApiException.class)
        .hasMessageContaining("403");
  }

  @ParameterizedTest
  @CsvSource({"119, the watcher is closed", "120, the watch of pods has not caught up"})
  void awaitCaughtUpGivesUpAfterTwoMinutes(int seconds, String error) throws Exception {
    fixture.addReplica("db-0");
    var ticker = new ManualTicker();
    var lists = new AtomicInteger();
    var isWaiting = new AtomicBoolean();
    api = new StallingApi(Clients.plain(server.url()), "pods");
    var counting =
        new StreamInterceptor(api) {
          @Override
          public StreamingResponse stream(String path) throws IOException, InterruptedException {
            int list =
                isWaiting.get() && path.contains("/pods?limit") ? lists.incrementAndGet() : 0;
            if (list == 1) {
              ticker.advance(Duration.ofSeconds(seconds));
            } else if (list == 3) {
              watcher.close();
            }
            return super.stream(path);
          }
        };
    watcher = fixture.startWatcher(fixture.builder(counting).probeTicker(ticker));
    api.setStalled(true);
    store(Place.PODS, /* hasFault= */ true);
    isWaiting.set(true);

    assertThatThrownBy(watcher::awaitCaughtUp).hasMessageContaining(error);
  }

  @Test
  void aClosedWatcherKnowsNothing() throws Exception {
    startWithFaultOn(Place.PODS);
    watcher.close();

    assertThat(
            List.of(
                decide(),
                watcher.mayActOnPod("shop", "new", Duration.ZERO),
                watcher.mayActOnClaim("shop", "new", Duration.ZERO)))
        .extracting(Decision::message)
        .containsOnly("The health watcher is closed");
    assertThatThrownBy(watcher::awaitCaughtUp).hasMessage("the watcher is closed");
  }
}

package io.github.csihealth.operator;

import static io.github.csihealth.model.VolumeHealthStatusType.DATA_LOSS;
import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.model.PodHealthAnnotation;
import io.github.csihealth.model.PodStorageHealth.Finding;
import io.github.csihealth.model.PodStorageHealth.Source;
import io.github.csihealth.model.StorageHealthCondition;
import io.github.csihealth.model.StorageHealthStatusType;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthStatus;
import io.github.csihealth.operator.Decision.Reason;
import io.github.csihealth.runtime.Clients;
import io.github.csihealth.runtime.KubernetesApi;
import io.github.csihealth.runtime.StreamInterceptor;
import io.github.csihealth.testkit.ManualClock;
import io.github.csihealth.testkit.apiserver.FakeCluster;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** When a fault on a pod or its CSINode lets an operator act. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class MayActOnNodeFaultTest {
  private static final Duration FIVE_MINUTES = Duration.ofMinutes(5);
  private static final String NODE = "node-of-db-0";

  @AutoClose private final WatcherFixture fixture = new WatcherFixture();
  private final ManualClock clock = fixture.clock();
  private final InMemoryApiServer server = fixture.server();

  @BeforeEach
  void start() throws Exception {
    fixture.addReplica("db-0");
    fixture.startMonitorAndWatcher();
  }

  private static StorageHealthCondition backend(StorageHealthStatusType status, String reason) {
    return new StorageHealthCondition(status, reason, "");
  }

  /** Stores an unusable volume as this source does, with the given reason. */
  private void fail(Source source, String reason) {
    if (source == Source.NODE_STORAGE) {
      server.setStorageHealth(
          NODE, FakeCluster.DRIVER, backend(StorageHealthStatusType.STORAGE_UNREACHABLE, reason));
    } else {
      storeOnPod(source, new VolumeHealthCondition(INACCESSIBLE, reason, ""));
    }
  }

  private void degrade(Source source) {
    if (source == Source.NODE_STORAGE) {
      server.setStorageHealth(
          NODE, FakeCluster.DRIVER, backend(StorageHealthStatusType.STORAGE_DEGRADED, "Slow"));
    } else {
      storeOnPod(source, new VolumeHealthCondition(DEGRADED, "Slow", ""));
    }
  }

  private void storeOnPod(Source source, VolumeHealthCondition... conditions) {
    if (source == Source.NODE) {
      server.setPodHealth("shop", "db-0", "v0", clock.instant(), conditions);
      return;
    }
    var health = Map.of("v0", new VolumeHealthStatus(List.of(conditions), clock.instant()));
    String patch = PodHealthAnnotation.patch(server.pod("shop", "db-0"), health).body();
    server.patch("pods", "shop", "db-0", patch);
  }

  private Decision decideAfter(Duration time) throws Exception {
    fixture.watcher().awaitCaughtUp();
    clock.advance(time);
    fixture.watcher().awaitCaughtUp();
    return fixture.watcher().mayActOnPod("shop", "db-0", FIVE_MINUTES);
  }

  @ParameterizedTest
  @EnumSource(names = {"NODE", "NODE_STORAGE", "NODE_AGENT"})
  void aFaultCountsAtTheMinimumAgeAlthoughItsReasonHasChanged(Source source) throws Exception {
    Instant start = clock.instant();
    fail(source, "NoRoute");
    assertThat(decideAfter(Duration.ofMinutes(3)).reason()).isEqualTo(Reason.TOO_EARLY);
    fail(source, "Timeout");
    assertThat(decideAfter(Duration.ofSeconds(119)).checkAgain()).contains(Duration.ofSeconds(1));

    Decision decision = decideAfter(Duration.ofSeconds(1));
    assertThat(decision.isSafe()).isTrue();
    assertThat(decision.claimUid()).isEmpty();
    assertThat(decision.message())
        .startsWith(source == Source.NODE_STORAGE ? "CSINode node-of-db-0 " : "Pod db-0 ")
        .contains("/Timeout for volume v0");
    assertThat(decision.finding().orElseThrow())
        .returns(source, Finding::source)
        .returns(start, Finding::since);
    assertThat(fixture.watcher().mayActOnClaim("shop", "data-db-0", FIVE_MINUTES).reason())
        .isEqualTo(Reason.NOT_FAILED);
  }

  @ParameterizedTest
  @EnumSource(names = {"NODE", "NODE_STORAGE", "NODE_AGENT"})
  void aTimeInWhichTheVolumeWasUsableRestartsTheAge(Source source) throws Exception {
    fail(source, "NoRoute");
    assertThat(decideAfter(Duration.ofMinutes(4)).reason()).isEqualTo(Reason.TOO_EARLY);
    degrade(source);
    assertThat(decideAfter(Duration.ofMinutes(6)).reason()).isEqualTo(Reason.NOT_FAILED);
    fail(source, "NoRoute");

    assertThat(decideAfter(Duration.ZERO).checkAgain()).contains(FIVE_MINUTES);
  }

  @ParameterizedTest
  @EnumSource(names = {"NODE", "NODE_AGENT"})
  void aFaultThatWorsensOrGainsAMilderOneKeepsItsAge(Source source) throws Exception {
    var lost = new VolumeHealthCondition(DATA_LOSS, "Lost", "");
    fail(source, "NoRoute");
    assertThat(decideAfter(Duration.ofMinutes(2)).isSafe()).isFalse();
    storeOnPod(source, lost);
    assertThat(decideAfter(Duration.ofMinutes(2)).isSafe()).isFalse();
    storeOnPod(source, lost, new VolumeHealthCondition(DEGRADED, "Slow", ""));

    assertThat(decideAfter(Duration.ofMinutes(1)).finding().orElseThrow().severity())
        .isEqualTo(DATA_LOSS);
    assertThat(decideAfter(Duration.ZERO).isSafe()).isTrue();
  }

  @Test
  void aFaultOnThePodFromBeforeTheWatcherStartedCountsFromItsStoredTime() throws Exception {
    fail(Source.NODE, "NoRoute");
    clock.advance(FIVE_MINUTES);
    fixture.startMonitorAndWatcher();

    assertThat(decideAfter(Duration.ZERO).isSafe()).isTrue();
  }

  @Test
  void aSlowClockOfTheNodeDoesNotShortenTheWait() throws Exception {
    server.labelPod("shop", "db-0", Map.of("role", "primary")); // Arrives once the watch is open.
    assertThat(decideAfter(Duration.ofMinutes(10)).reason()).isEqualTo(Reason.NOT_FAILED);
    Instant slowTime = clock.instant().minus(Duration.ofMinutes(6));
    var lost = new VolumeHealthCondition(INACCESSIBLE, "NoRoute", "");
    server.setPodHealth("shop", "db-0", "v0", slowTime, lost);

    assertThat(decideAfter(Duration.ofSeconds(299)).reason()).isEqualTo(Reason.TOO_EARLY);
    assertThat(decideAfter(Duration.ofSeconds(1)).isSafe()).isTrue();
  }

  @Test
  void aFaultThatBeganWhileTheWatchWasDownCountsFromItsStoredTime() throws Exception {
    var refreshes = new AtomicInteger();
    InstantSource countingRefreshes =
        () -> {
          if (Thread.currentThread().getName().contains("watcher")) {
            refreshes.incrementAndGet();
          }
          return clock.instant();
        };
    var mayWatchPods = new CountDownLatch(1);
    KubernetesApi real = Clients.plain(server.url());
    var api =
        new StreamInterceptor(
            real,
            path -> {
              if (path.contains("/pods") && StreamInterceptor.isInformerWatch(path)) {
                mayWatchPods.await();
              }
              return real.stream(path);
            });
    // It trusts no heartbeat, because each renewal would refresh the view while the watch opens.
    fixture.startWatcher(fixture.builder(api).clock(countingRefreshes));
    fail(Source.NODE, "NoRoute");
    clock.advance(FIVE_MINUTES);
    int earlierRefreshes = refreshes.get();
    eventually("the view is refreshed", () -> refreshes.get() > earlierRefreshes);
    mayWatchPods.countDown();

    assertThat(decideAfter(Duration.ZERO).reason()).isEqualTo(Reason.SAFE);
  }

  @Test
  void aFaultWithoutAStoredTimeCountsFromTheStartOfTheWatcher() throws Exception {
    fail(Source.NODE_STORAGE, "NoRoute");
    clock.advance(Duration.ofHours(1));
    fixture.startMonitorAndWatcher();

    assertThat(decideAfter(Duration.ZERO).checkAgain()).contains(FIVE_MINUTES);
    assertThat(decideAfter(FIVE_MINUTES).isSafe()).isTrue();
  }

  @Test
  void aDeadMonitorIsShownButDelaysNoFaultThatTheNodeReports() throws Exception {
    fixture.cluster().monitor().report("shop", "data-db-0", INACCESSIBLE, "Offline").kill();
    assertThat(decideAfter(Duration.ofMinutes(1)).reason()).isEqualTo(Reason.TOO_EARLY);
    fail(Source.NODE, "NoRoute");

    Decision waiting = decideAfter(Duration.ofSeconds(298));
    assertThat(waiting.reason()).isEqualTo(Reason.STALE);
    assertThat(waiting.checkAgain()).contains(Duration.ofSeconds(2));
    Decision safe = decideAfter(Duration.ofSeconds(2));
    assertThat(safe.isSafe()).isTrue();
    assertThat(safe.finding().orElseThrow().source()).isEqualTo(Source.NODE);
  }

  @Test
  void aNewPodInheritsNoAgeFromThePodOfTheSameName() throws Exception {
    fail(Source.NODE, "NoRoute");
    assertThat(decideAfter(FIVE_MINUTES).isSafe()).isTrue();
    server.delete("pods", "shop", "db-0");
    assertThat(decideAfter(Duration.ZERO).reason()).isEqualTo(Reason.NO_POD);
    fixture.addPod("db-0", "db", List.of("data-db-0"));

    assertThat(decideAfter(Duration.ZERO).reason()).isEqualTo(Reason.NOT_FAILED);
  }

  @Test
  void aPodWhosePvcIsMissingIsNotTakenForHealthy() throws Exception {
    fixture.addPod("web", "web", List.of("typo"));
    fixture.watcher().awaitCaughtUp();

    assertThat(fixture.watcher().mayActOnPod("shop", "web", FIVE_MINUTES).reason())
        .isEqualTo(Reason.INCOMPLETE_VIEW);
  }
}

package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.ApiAnswer;
import io.github.csihealth.runtime.FaultInjector.Callback;
import io.github.csihealth.runtime.FaultInjector.Kind;
import io.github.csihealth.runtime.FaultInjector.Place;
import io.github.csihealth.runtime.testing.Channels;
import io.github.csihealth.runtime.testing.Gateway;
import io.github.csihealth.runtime.testing.Leases;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Channel;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Whatever fails, a monitor either goes on working, or says so and yields. */
@Timeout(600)
class MonitorLivenessTest {
  private static final String DRIVER = "csi.vendor.com";
  private static final String LEASE_NAME = LeaderElection.defaultLeaseName(DRIVER);
  private static final Duration SHORT_STALL_TIMEOUT = Duration.ofSeconds(1);

  /** No test waits for this Lease to expire, so a handover shows that it was released. */
  private static final LeaderElection LONG_LEASE =
      LeaderElection.in("storage")
          .withTiming(Duration.ofMinutes(10), Duration.ofMinutes(9), Duration.ofMillis(50));

  private static final String WATCH_ERROR =
      "{\"type\": \"ERROR\", \"object\": {\"code\": 500, \"message\": \"cannot convert\"}}";

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final Gateway gateway = new Gateway(server.url());
  private final FaultInjector faults = new FaultInjector();
  private final List<HealthMonitor> monitors = new ArrayList<>();
  private final AtomicInteger volumes = new AtomicInteger();

  @BeforeEach
  void addFirstClaim() {
    addClaim();
  }

  @AfterEach
  void close() {
    faults.repair();
    gateway.forwardAll();
    server.clearFaults();
    monitors.forEach(monitor -> eventuallyReturns("the monitor closes", monitor::close));
    server.close();
  }

  /**
   * Adds the next of the PVCs data-1, data-2 and so on, and returns its name. That gives a leader
   * something to write, because the lambda sources report each volume as degraded.
   */
  private String addClaim() {
    String name = "data-" + volumes.incrementAndGet();
    Provisioned.createClaim(server, "shop", name, DRIVER, name);
    return name;
  }

  private static Map<String, VolumeHealthReport> degraded(List<String> handles) {
    var report = VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", ""));
    return Maps.toMap(handles, handle -> report);
  }

  /** A monitor whose client, source and logger can get faults. */
  private HealthMonitor.Builder faultyMonitor() {
    return faultyMonitor(gateway);
  }

  private HealthMonitor.Builder faultyMonitor(KubernetesApi api) {
    return HealthMonitor.builder(faults.client(api), DRIVER)
        .source(handles -> {
          faults.reach(Callback.SOURCE);
          return degraded(handles);
        })
        .interval(Duration.ofMillis(20))
        .leaderElection(LONG_LEASE)
        .stallTimeout(NEVER)
        .logger(faults.logger());
  }

  private HealthMonitor start(HealthMonitor.Builder builder) {
    HealthMonitor monitor = builder.start();
    monitors.add(monitor);
    monitor.onObservation(sample -> faults.reach(Callback.OBSERVER));
    return monitor;
  }

  /** Starts a monitor, and waits until it has written the health of the first PVC. */
  private HealthMonitor startLeader(HealthMonitor.Builder builder) {
    HealthMonitor leader = start(builder);
    awaitDegraded("data-1");
    return leader;
  }

  private HealthMonitor startStandby() {
    HealthMonitor standby =
        HealthMonitor.builder(Clients.plain(server.url()), DRIVER)
            .source(MonitorLivenessTest::degraded)
            .interval(Duration.ofMillis(20))
            .leaderElection(LONG_LEASE)
            .stallTimeout(NEVER)
            .logger(new RecordingLogger())
            .start();
    monitors.add(standby);
    return standby;
  }

  private void awaitDegraded(String claim) {
    eventually(claim + " is degraded", () -> server.claim("shop", claim).health().has(DEGRADED));
  }

  /** Injects a fault, and gives the monitor work until a thread has reached it. */
  private void injectAndProvoke(Place place, Kind kind) {
    faults.inject(place, kind);
    if (place == Place.CLIENT_IN_PV_WATCH || place == Place.CLIENT_IN_PVC_WATCH) {
      server.closeWatches(); // An informer calls the client only to open a new watch.
    }
    addClaim();
    faults.awaitHit();
  }

  @ParameterizedTest
  @EnumSource(
      names = {
        "SOURCE",
        "OBSERVER_IN_POLL",
        "LOGGER_IN_POLL",
        "LOGGER_IN_DISPATCHER",
        "CLIENT_IN_WRITE",
        "CLIENT_IN_RENEWAL",
        "CLIENT_IN_PV_WATCH",
        "CLIENT_IN_PVC_WATCH"
      })
  @Tag("slow")
  void whatUserCodeThrowsStopsNothing(Place place) {
    HealthMonitor leader = startLeader(faultyMonitor());
    for (Kind kind : List.of(Kind.EXCEPTION, Kind.ERROR)) {
      injectAndProvoke(place, kind);
      awaitDegraded("data-" + volumes.get());
      assertThat(leader.liveness().message()).isEqualTo("ok");
      assertThat(leader.isLeader()).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({
    // place, cause
    // A monitor tolerates eight hung calls of its source.
    "SOURCE, 8 earlier calls of the source still hang",
    "OBSERVER_IN_POLL, an observer of the metrics",
    "LOGGER_IN_POLL, the logger",
    "LOGGER_IN_DISPATCHER, the dispatcher",
    "CLIENT_IN_WRITE, a request of the Kubernetes client",
    "CLIENT_IN_RENEWAL, a request of the Kubernetes client",
    "CLIENT_IN_PV_WATCH, a request of the Kubernetes client"
  })
  @Tag("slow")
  void aLeaderWhoseUserCodeHangsYieldsUntilItReturns(Place place, String cause) {
    HealthMonitor leader =
        startLeader(
            faultyMonitor().stallTimeout(SHORT_STALL_TIMEOUT).timeout(Duration.ofMillis(100)));
    injectAndProvoke(place, Kind.HANG);
    eventually("it says so", () -> leader.liveness().message().contains(cause));
    assertThat(leader.readiness().isOk()).isFalse();
    HealthMonitor standby = startStandby();
    eventually("the standby leads", standby::isLeader);
    assertThat(leader.isLeader()).isFalse();
    awaitDegraded(addClaim());

    faults.repair();
    eventuallyReturns("the standby closes", standby::close);
    eventually("it leads again", leader::isLeader);
    awaitDegraded(addClaim());
  }

  @Test
  void aRequestThatHangsWithoutATimeoutHoldsUpNoOther() {
    startLeader(faultyMonitor());
    faults.inject(Place.CLIENT_IN_WRITE, Kind.HANG);

    for (int request = 0; request < 3; request++) {
      int hung = faults.hits();
      addClaim();
      eventually("another request is sent", () -> faults.hits() > hung);
    }
  }

  @Test
  void aTermThatWasLeftBehindWritesNothingWhenItWakesUp() {
    var ticker = new ManualTicker();
    HealthMonitor leader = startLeader(faultyMonitor().probeTicker(ticker));
    // The dispatcher logs this just before it sends the patch.
    faults.hangLoggerAt("data-2: WRITE");
    addClaim();
    faults.awaitHit();
    ticker.advance(NEVER.multipliedBy(2)); // Past the stall timeout, so the leader yields.
    HealthMonitor standby = startStandby();
    eventually("the standby leads", standby::isLeader);
    eventuallyReturns("the leader closes", leader::close);
    eventuallyReturns("the standby closes", standby::close);
    server.clearRequests();
    faults.repair();
    eventually("the term has ended", () -> faults.log().has("leaving"));
    assertThat(server.requests()).noneMatch(request -> request.verb().matches("patch|create"));
    assertThat(faults.log().lines())
        .anyMatch(
            line -> line.contains("data-2") && line.contains("another replica may be leader"));
  }

  @Test
  void noWriteBeginsBetweenTheLossOfTheLeaseAndTheEndOfTheTerm() {
    var losses = new AtomicInteger();
    try (var driver = FakeDriver.start().named(DRIVER).setHealth("data-1", DISK_SLOW)) {
      Channel channel =
          Channels.beforeEachCall(driver.channel(), method -> faults.reach(Callback.CHANNEL));
      Runnable hangOnLoss =
          () -> {
            losses.incrementAndGet();
            faults.hangUntilRepair();
          };
      HealthMonitor leader =
          startLeader(faultyMonitor().source(CsiSource.of(channel)).onLeadershipLost(hangOnLoss));
      // The monitor's thread and the callback both hang, so nothing ends the term.
      faults.inject(Place.CHANNEL_ON_MONITOR_THREAD, Kind.HANG);
      faults.awaitHit();
      Leases.giveToAnotherReplica(server, LEASE_NAME);
      eventually("the loss is noticed", () -> losses.get() > 0);

      String name = addClaim();
      driver.setHealth(name, DISK_SLOW);
      eventually("a write is held back", () -> faults.log().has("another replica may be leader"));
      assertThat(server.claim("shop", name).health().isHealthy()).isTrue();
      faults.repair();
      eventuallyReturns("the leader closes", leader::close);
    }
  }

  /** Each watch opens, and then sends an error, says that it has expired, or ends at once. */
  @ParameterizedTest
  @ValueSource(strings = {WATCH_ERROR, "{\"type\": \"ERROR\", \"object\": {\"code\": 410}}", ""})
  @Tag("slow")
  void aLeaderWhoseWatchesOpenOnlyToFailYields(String content) {
    gateway.respondTo(Gateway.INFORMER_WATCHES, 200, content);
    HealthMonitor leader = startLeader(faultyMonitor().stallTimeout(Duration.ofSeconds(2)));

    // Until a standby runs, the leader wins again after each release.
    String release = ".*because this replica cannot work: .* cannot be watched.*";
    eventually(
        "it yields", () -> faults.log().lines().stream().anyMatch(line -> line.matches(release)));
    eventually("it says so", () -> leader.liveness().message().contains("cannot be watched"));

    HealthMonitor standby = startStandby();
    eventually("the standby leads", standby::isLeader);
  }

  @Test
  @Tag("slow")
  void aLeaderThatCanWatchPvsButNotPvcsSaysSo() {
    server.failNext(
        Integer.MAX_VALUE,
        request ->
            request.resource().equals("persistentvolumeclaims")
                && StreamInterceptor.isInformerWatch(request.query()),
        Fault.status(500, "InternalError"));
    HealthMonitor leader = start(faultyMonitor().stallTimeout(Duration.ofSeconds(2)));
    eventually(
        "it says so",
        () -> leader.liveness().message().contains("persistentvolumeclaims cannot be watched"));
  }

  @Test
  @Tag("slow")
  void withoutAnElectionBrokenWatchesFailTheLivenessUntilTheyWork() {
    gateway.respondTo(Gateway.INFORMER_WATCHES, 200, WATCH_ERROR);
    HealthMonitor monitor =
        startLeader(
            HealthMonitor.builder(faults.client(gateway), DRIVER)
                .source(MonitorLivenessTest::degraded)
                .interval(Duration.ofMillis(20))
                .logger(faults.logger())
                .stallTimeout(SHORT_STALL_TIMEOUT));
    eventually(
        "it says so", () -> monitor.liveness().message().contains("500 cannot convert [GET /api"));

    gateway.forwardAll();
    awaitDegraded(addClaim());
    eventually("it is live", () -> monitor.liveness().isOk());
  }

  @Test
  @Tag("slow")
  void aLeaderWhoseRenewalsLoseTheirResponsesLetsAStandbyLead() {
    var areResponsesLost = new AtomicBoolean();
    var lossy =
        new StreamInterceptor(gateway) {
          @Override
          public ApiAnswer send(String method, String path, String type, String body)
              throws IOException, InterruptedException {
            ApiAnswer response = super.send(method, path, type, body);
            if (areResponsesLost.get() && method.equals("PUT") && path.endsWith(LEASE_NAME)) {
              throw new IOException("no response");
            }
            return response;
          }
        };
    Duration renewDeadline = Duration.ofSeconds(2);
    var election =
        LONG_LEASE.withTiming(Duration.ofMinutes(10), renewDeadline, Duration.ofMillis(50));
    HealthMonitor leader = startLeader(faultyMonitor(lossy).leaderElection(election));
    HealthMonitor standby = startStandby();
    areResponsesLost.set(true);
    eventually("the standby leads", standby::isLeader);
    assertThat(leader.isLeader()).isFalse();
    eventually("it says why", () -> faults.log().has("the responses are lost or late"));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aFailingOnLeadershipLostDoesNotKeepTheMonitorFromCompeting(Kind kind) {
    HealthMonitor leader =
        startLeader(
            faultyMonitor().onLeadershipLost(() -> faults.reach(Callback.ON_LEADERSHIP_LOST)));
    faults.inject(Place.ON_LEADERSHIP_LOST, kind);
    Leases.giveToAnotherReplica(server, LEASE_NAME);
    eventually("it stands by", () -> faults.hits() > 0 && !leader.isLeader());
    server.delete("leases", "storage", LEASE_NAME);
    awaitDegraded(addClaim());
  }

  @Test
  @Tag("slow")
  void aRejectedListAtTakeoverIsRetried() {
    HealthMonitor leader = startLeader(faultyMonitor());
    HealthMonitor standby = startStandby();
    eventually("it stands by", () -> standby.readiness().isOk());
    server.failNext(
        1, ApiRequest.matching("list", "persistentvolumes", ""), Fault.status(403, "Forbidden"));
    eventuallyReturns("the leader closes", leader::close);
    awaitDegraded(addClaim());
    assertThat(server.unusedFaults()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({
    // failsInOnFailure, logLine
    "true, onFailure failed",
    "false, has stopped"
  })
  @Tag("slow")
  void aCrashedThreadStopsTheMonitorAndFreesItsLease(boolean failsInOnFailure, String logLine) {
    HealthMonitor.Builder builder = faultyMonitor();
    if (failsInOnFailure) {
      builder.onFailure(error -> {
        throw new AssertionError("in onFailure");
      });
    }
    HealthMonitor leader = startLeader(builder);
    HealthMonitor standby = startStandby();
    reportACrashTo(leader);
    assertThatThrownBy(leader::awaitTermination).hasCauseInstanceOf(OutOfMemoryError.class);
    assertThat(leader.liveness().message()).startsWith("stopped: ").contains("injected");
    eventually("the standby leads", standby::isLeader);
    eventually("it is logged", () -> faults.log().has(logLine));
  }

  /**
   * Throws an error on the test's thread, inside the wrapper with which each of the monitor's
   * threads reports its crash. The monitor exposes its supervisor for this.
   */
  private static void reportACrashTo(HealthMonitor monitor) {
    Runnable crash =
        () -> {
          throw new OutOfMemoryError("injected");
        };
    monitor.supervisor.crashOnThrowable(crash).run();
  }
}

package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Maps;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.runtime.FaultInjector.Kind;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.MonitorRig;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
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
  private static final Duration SHORT_STALL_TIMEOUT = Duration.ofSeconds(1);

  /** No test waits for this Lease to expire, so a handover shows that it was released. */
  private static final LeaderElection LONG_LEASE =
      LeaderElection.in("storage")
          .withTiming(Duration.ofMinutes(10), Duration.ofMinutes(9), Duration.ofMillis(50));

  private static final String WATCH_ERROR =
      "{\"type\": \"ERROR\", \"object\": {\"code\": 500, \"message\": \"cannot convert\"}}";

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final FaultInjector faults = new FaultInjector();
  private final List<HealthMonitor> monitors = new ArrayList<>();
  private final AtomicInteger volumes = new AtomicInteger();

  @BeforeEach
  void bind() {
    addFailedVolume();
  }

  @AfterEach
  void close() {
    faults.repair();
    server.clearFaults();
    monitors.forEach(monitor -> eventuallyReturns("the monitor closes", monitor::close));
    server.close();
  }

  private String addFailedVolume() {
    String name = "data-" + volumes.incrementAndGet();
    Provisioned.claim(server, "shop", name, DRIVER, name);
    return name;
  }

  private static Map<String, VolumeHealthReport> degraded(List<String> handles) {
    var report = VolumeHealthReport.of(new VolumeHealthCondition(DEGRADED, "Slow", ""));
    return Maps.toMap(handles, handle -> report);
  }

  private HealthMonitor.Builder faulty() {
    return HealthMonitor.builder(faults.api(server.url()), DRIVER)
        .source(
            handles -> {
              faults.reach("source");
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
    monitor.onObservation(sample -> faults.reach("observer"));
    return monitor;
  }

  private HealthMonitor startLeader(HealthMonitor.Builder builder) {
    HealthMonitor leader = start(builder);
    awaitStored("data-1");
    return leader;
  }

  private HealthMonitor startStandby(LeaderElection election) {
    monitors.add(
        HealthMonitor.builder(Clients.plain(server.url()), DRIVER)
            .source(MonitorLivenessTest::degraded)
            .interval(Duration.ofMillis(20))
            .leaderElection(election)
            .stallTimeout(NEVER)
            .logger(new RecordingLogger())
            .start());
    return monitors.get(monitors.size() - 1);
  }

  private void awaitStored(String claim) {
    eventually(claim + " is stored", () -> server.claim("shop", claim).health().has(DEGRADED));
  }

  /** Gives every thread something to do. */
  private void provoke(String thread) {
    if (thread.startsWith("informer")) {
      server.closeWatches();
    }
    addFailedVolume();
    eventually("the fault is reached", () -> faults.hits.get() > 0);
  }

  @ParameterizedTest
  @CsvSource({
    "source, source",
    "observer, leader",
    "logger, leader",
    "logger, dispatcher",
    "client, sender",
    "client, leader-election",
    "client, informer-persistentvolumes",
    "client, informer-persistentvolumeclaims"
  })
  @Tag("slow")
  void whatUserCodeThrowsStopsNothing(String place, String thread) {
    HealthMonitor leader = startLeader(faulty());
    for (Kind kind : List.of(Kind.EXCEPTION, Kind.ERROR)) {
      faults.hits.set(0);
      faults.inject(place, thread, kind);
      provoke(thread);
      awaitStored("data-" + volumes.get());
      assertThat(leader.liveness().message()).isEqualTo("ok");
      assertThat(leader.isLeader()).isTrue();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "source, source, 8 earlier calls of the source still hang",
    "observer, leader, an observer of the metrics",
    "logger, leader, the logger",
    "logger, dispatcher, the dispatcher",
    "client, sender, a request of the Kubernetes client",
    "client, leader-election, a request of the Kubernetes client",
    "client, informer-persistentvolumes, a request of the Kubernetes client"
  })
  @Tag("slow")
  void aLeaderWhoseUserCodeHangsYieldsUntilItReturns(String place, String thread, String cause) {
    HealthMonitor leader =
        startLeader(faulty().stallTimeout(SHORT_STALL_TIMEOUT).timeout(Duration.ofMillis(100)));
    faults.inject(place, thread, Kind.HANG);
    provoke(thread);
    eventually("it says so", () -> leader.liveness().message().contains(cause));
    assertThat(leader.readiness().isOk()).isFalse();
    HealthMonitor standby = startStandby(LONG_LEASE);
    eventually("the standby leads", standby::isLeader);
    assertThat(leader.isLeader()).isFalse();
    awaitStored(addFailedVolume());

    faults.repair();
    eventuallyReturns("the standby closes", standby::close);
    eventually("it leads again", leader::isLeader);
    awaitStored(addFailedVolume());
  }

  @Test
  void aRequestThatHangsWithoutATimeoutHoldsUpNoOther() {
    startLeader(faulty());
    faults.inject("client", "sender", Kind.HANG);

    for (int request = 0; request < 3; request++) {
      int hung = faults.hits.get();
      addFailedVolume();
      eventually("another request is sent", () -> faults.hits.get() > hung);
    }
  }

  @Test
  void aTermThatWasLeftBehindWritesNothingWhenItWakesUp() {
    var ticker = new ManualTicker();
    HealthMonitor leader = startLeader(faulty().probeTicker(ticker));
    faults.hangLoggerAt(
        "data-2: WRITE"); // The dispatcher logs this just before it sends the patch.
    provoke("dispatcher");
    ticker.advance(NEVER.multipliedBy(2));
    HealthMonitor standby = startStandby(LONG_LEASE);
    eventually("the standby leads", standby::isLeader);
    eventuallyReturns("the leader closes", leader::close);
    eventuallyReturns("the standby closes", standby::close);
    server.clearRequests();
    faults.repair();
    eventually("the term has ended", () -> faults.lines.has("leaving"));
    assertThat(server.requests()).noneMatch(request -> request.verb().matches("patch|create"));
    assertThat(faults.lines.lines)
        .anyMatch(
            line -> line.contains("data-2") && line.contains("another replica may be leader"));
  }

  @Test
  void noWriteBeginsBetweenTheLossOfTheLeaseAndTheEndOfTheTerm() {
    var losses = new AtomicInteger();
    try (var driver = FakeDriver.start().named(DRIVER).setHealth("data-1", MonitorRig.SLOW)) {
      Channel channel =
          ClientInterceptors.intercept(
              driver.channel(),
              new ClientInterceptor() {
                @Override
                public <Q, R> ClientCall<Q, R> interceptCall(
                    MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
                  faults.reach("channel");
                  return next.newCall(method, options);
                }
              });
      Runnable lost =
          () -> {
            losses.incrementAndGet();
            faults.hang();
          };
      HealthMonitor leader =
          startLeader(faulty().source(CsiSource.of(channel)).onLeadershipLost(lost));
      // Neither thread that would end the term can do so.
      faults.inject("channel", "monitor", Kind.HANG);
      eventually("the monitor's thread hangs", () -> faults.hits.get() > 0);
      takeLease();
      eventually("the loss is noticed", () -> losses.get() > 0);

      String name = addFailedVolume();
      driver.setHealth(name, MonitorRig.SLOW);
      eventually("a write is held back", () -> faults.lines.has("another replica may be leader"));
      assertThat(server.claim("shop", name).health().isHealthy()).isTrue();
      faults.repair();
      eventuallyReturns("the leader closes", leader::close);
    }
  }

  private void takeLease() {
    String name = LeaderElection.defaultLeaseName(DRIVER);
    server.patch("leases", "storage", name, "{\"spec\": {\"holderIdentity\": \"other\"}}");
  }

  @ParameterizedTest
  @ValueSource(strings = {WATCH_ERROR, "{\"type\": \"ERROR\", \"object\": {\"code\": 410}}", ""})
  @Tag("slow")
  void aLeaderWhoseWatchesOpenOnlyToFailYields(String content) {
    faults.watchContent = content;
    HealthMonitor leader = startLeader(faulty().stallTimeout(Duration.ofSeconds(2)));

    // Until a standby runs, the leader wins again after each release.
    String release = ".*because this replica cannot work: .* cannot be watched.*";
    eventually(
        "it yields", () -> faults.lines.lines.stream().anyMatch(line -> line.matches(release)));
    eventually("it says so", () -> leader.liveness().message().contains("cannot be watched"));

    HealthMonitor standby = startStandby(LONG_LEASE);
    eventually("the standby leads", standby::isLeader);
  }

  @Test
  @Tag("slow")
  void aLeaderThatCanWatchPvsButNotPvcsSaysSo() {
    server.failNext(
        Integer.MAX_VALUE,
        request ->
            request.resource().equals("persistentvolumeclaims")
                && request.query().contains("allowWatchBookmarks"),
        Fault.status(500, "InternalError"));
    HealthMonitor leader = start(faulty().stallTimeout(Duration.ofSeconds(2)));
    eventually(
        "it says so",
        () -> leader.liveness().message().contains("persistentvolumeclaims cannot be watched"));
  }

  @Test
  @Tag("slow")
  void withoutAnElectionBrokenWatchesFailTheLivenessUntilTheyWork() {
    faults.watchContent = WATCH_ERROR;
    HealthMonitor monitor =
        startLeader(
            HealthMonitor.builder(faults.api(server.url()), DRIVER)
                .source(MonitorLivenessTest::degraded)
                .interval(Duration.ofMillis(20))
                .logger(faults.logger())
                .stallTimeout(SHORT_STALL_TIMEOUT));
    eventually("it says so", () -> monitor.liveness().message().endsWith("500 cannot convert"));
    faults.repair();
    awaitStored(addFailedVolume());
    eventually("it is live", () -> monitor.liveness().isOk());
  }

  @Test
  @Tag("slow")
  void aLeaderWhoseRenewalsLoseTheirResponsesLetsAStandbyLead() {
    var election =
        LONG_LEASE.withTiming(Duration.ofMinutes(10), Duration.ofSeconds(2), Duration.ofMillis(50));
    HealthMonitor leader = startLeader(faulty().leaderElection(election));
    HealthMonitor standby = startStandby(LONG_LEASE);
    faults.losesLeaseResponses = true;
    eventually("the standby leads", standby::isLeader);
    assertThat(leader.isLeader()).isFalse();
    eventually("it says why", () -> faults.lines.has("the responses are lost or late"));
  }

  @ParameterizedTest
  @EnumSource
  @Tag("slow")
  void aFailingOnLeadershipLostDoesNotKeepTheMonitorFromCompeting(Kind kind) {
    HealthMonitor leader =
        startLeader(faulty().onLeadershipLost(() -> faults.reach("onLeadershipLost")));
    faults.inject("onLeadershipLost", "leader-election", kind);
    takeLease();
    eventually("it stands by", () -> faults.hits.get() > 0 && !leader.isLeader());
    server.delete("leases", "storage", LeaderElection.defaultLeaseName(DRIVER));
    awaitStored(addFailedVolume());
  }

  @Test
  @Tag("slow")
  void aRejectedListAtTakeoverIsRetried() {
    HealthMonitor leader = startLeader(faulty());
    HealthMonitor standby = startStandby(LONG_LEASE);
    eventually("it stands by", () -> standby.readiness().isOk());
    server.failNext(
        1, ApiRequest.matching("list", "persistentvolumes", ""), Fault.status(403, "Forbidden"));
    eventuallyReturns("the leader closes", leader::close);
    awaitStored(addFailedVolume());
    assertThat(server.unusedFaults()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("slow")
  void aCrashedThreadStopsTheMonitorAndFreesItsLease(boolean failsInOnFailure) {
    HealthMonitor.Builder builder = faulty();
    if (failsInOnFailure) {
      builder.onFailure(
          error -> {
            throw new AssertionError("in onFailure");
          });
    }
    HealthMonitor leader = startLeader(builder);
    HealthMonitor standby = startStandby(LONG_LEASE);
    leader
        .supervisor
        .crashOnThrowable(
            () -> {
              throw new OutOfMemoryError("injected");
            })
        .run();
    assertThatThrownBy(leader::awaitTermination).hasCauseInstanceOf(OutOfMemoryError.class);
    assertThat(leader.liveness().message()).startsWith("stopped: ").contains("injected");
    eventually("the standby leads", standby::isLeader);
    eventually(
        "it is logged",
        () -> faults.lines.has(failsInOnFailure ? "onFailure failed" : "has stopped"));
  }
}

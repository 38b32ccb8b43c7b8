package io.github.csihealth.runtime;

import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static io.github.csihealth.testkit.support.Eventually.eventuallyReturns;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.model.PersistentVolume;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.reconcile.Heartbeat;
import io.github.csihealth.runtime.MonitorException.Reason;
import io.github.csihealth.runtime.testing.ManualTicker;
import io.github.csihealth.runtime.testing.MonitorRig;
import io.github.csihealth.runtime.testing.Provisioned;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.ApiRequest;
import io.github.csihealth.testkit.apiserver.Fault;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A monitor with a lambda, from its start to its end. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class HealthMonitorTest {
  private static final String DRIVER = "csi.vendor.com";
  private static final Map<String, VolumeHealthReport> OFFLINE =
      Map.of(
          "vol-1",
          VolumeHealthReport.of(
              new VolumeHealthCondition(VolumeHealthStatusType.INACCESSIBLE, "Offline", "")));
  private static final Map<String, VolumeHealthReport> HEALTHY =
      Map.of("vol-1", VolumeHealthReport.HEALTHY);
  private static final LeaderElection PATIENT =
      LeaderElection.in("storage")
          .withTiming(Duration.ofMinutes(10), Duration.ofMinutes(9), Duration.ofMillis(20));
  private static final Predicate<ApiRequest> ELECTION =
      request -> request.resource().equals("leases") && request.name().contains("leader");

  private final InMemoryApiServer server = InMemoryApiServer.start();
  private final RecordingLogger log = new RecordingLogger();
  private final List<HealthMonitor> monitors = new ArrayList<>();
  private volatile Callable<Map<String, VolumeHealthReport>> vendor = () -> OFFLINE;

  @BeforeEach
  void bind() {
    Provisioned.claim(server, "shop", "data", DRIVER, "vol-1");
  }

  @AfterEach
  void close() {
    server.clearFaults();
    monitors.forEach(HealthMonitorTest::stop);
    server.close();
  }

  private static void stop(HealthMonitor monitor) {
    eventuallyReturns("the monitor closes", monitor::close);
  }

  private HealthMonitor.Builder builder() {
    return HealthMonitor.builder(Clients.plain(server.url()), DRIVER)
        .stallTimeout(NEVER)
        .timeout(NEVER)
        .withdrawalTimeout(NEVER)
        .source(() -> vendor.call())
        .interval(Duration.ofMillis(20))
        .logger(log);
  }

  private HealthMonitor start(HealthMonitor.Builder builder) {
    monitors.add(builder.start());
    return monitors.get(monitors.size() - 1);
  }

  private boolean isHealthy() {
    return server.claim("shop", "data").health().isHealthy();
  }

  private Freshness freshness() {
    var claim = server.claim("shop", "data");
    return Freshness.of(
        claim,
        PersistentVolume.parse(
            server.get("persistentvolumes", "", claim.volumeName()).orElseThrow()),
        Heartbeat.parseList("{\"items\": " + server.list("leases") + "}"),
        Set.of("storage"),
        Instant.now());
  }

  /** Leaves out the outages that a busy machine causes if a call has a real timeout. */
  private List<String> linesSinceLastRecovery() {
    var lines = new ArrayList<String>();
    for (String line : log.lines) {
      if (line.contains("health polls succeed again")) {
        lines.clear();
      }
      lines.add(line);
    }
    return lines;
  }

  private static void awaitStandby(HealthMonitor monitor) {
    eventually(
        "it stands by", () -> monitor.readiness().equals(new ProbeResult(true, "ok: standing by")));
  }

  @ParameterizedTest
  @CsvSource({
    "exception, 'java.io.IOException: 503 second line'",
    "error, java.lang.NoClassDefFoundError",
    "null, the source returned null",
    "hang, did not return within 300 ms"
  })
  void aFailedPollKeepsTheHealthButEndsItsFreshness(String fault, String message) {
    Duration timeout = fault.equals("hang") ? Duration.ofMillis(300) : NEVER;
    HealthMonitor monitor = start(builder().heartbeat("storage").timeout(timeout));
    var faultyCalls = new AtomicInteger();
    eventually("it is stored", () -> !isHealthy() && freshness() == Freshness.FRESH);
    vendor =
        () -> {
          faultyCalls.incrementAndGet();
          switch (fault) {
            case "exception" -> throw new IOException("503\nsecond line");
            case "error" -> throw new NoClassDefFoundError();
            case "hang" -> Thread.sleep(Long.MAX_VALUE);
            default -> {}
          }
          return null;
        };
    eventually("two polls have failed", () -> faultyCalls.get() > 2);
    eventually("it is stale", () -> freshness() == Freshness.STALE);
    MonitorRig.assertHeartbeatHasNotTimedOut(server);
    assertThat(isHealthy()).isFalse();
    assertThat(monitor.readiness().isOk()).isTrue();
    assertThat(linesSinceLastRecovery())
        .filteredOn(line -> line.contains(message))
        .singleElement()
        .asString()
        .startsWith("WARNING health poll failed");

    vendor = () -> HEALTHY;
    eventually("it recovers", () -> isHealthy() && freshness() == Freshness.FRESH);
    eventually("that is logged", () -> log.has("INFO health polls succeed again"));
  }

  @Test
  void aFailedPollEndsFreshnessBeforeTheHeartbeatTimesOut() {
    start(builder().heartbeat("storage"));
    eventually("it is stored", () -> !isHealthy() && freshness() == Freshness.FRESH);

    vendor =
        () -> {
          throw new IOException("down");
        };

    eventually("it is stale", () -> freshness() == Freshness.STALE);
    MonitorRig.assertHeartbeatHasNotTimedOut(server);
  }

  @Test
  void anExceptionOfTheSourceIsLoggedWithItsStackTraceInEachOutage() {
    var failure = new IOException("refused");
    start(builder());
    for (int outage = 1; outage <= 2; outage++) {
      int expected = outage;
      vendor =
          () -> {
            throw failure;
          };
      eventually("it is logged", () -> Collections.frequency(log.causes, failure) == expected);
      vendor = () -> HEALTHY;
      eventually(
          "its end is logged",
          () -> log.lines.stream().filter(line -> line.contains("succeed")).count() == expected);
    }
  }

  @Test
  void aSourceThatIsDownFromTheStartIsAFewLinesHoweverItsErrorsVary() {
    var calls = new AtomicInteger();
    vendor =
        () -> {
          throw new ExecutionException(new IOException("request " + calls.incrementAndGet()));
        };
    start(builder().interval(Duration.ofMillis(1)));
    eventually("an hour's worth of polls", () -> calls.get() > 120);
    assertThat(log.lines)
        .filteredOn(line -> line.startsWith("WARNING"))
        .hasSize(4)
        .allMatch(line -> line.contains("last known status: java.io.IOException: request"));

    vendor =
        () -> {
          throw new ExecutionException(new IllegalStateException("the token has expired"));
        };
    eventually("another kind of problem is logged", () -> log.has("the token has expired"));
    vendor = () -> OFFLINE;
    eventually("polling resumes", () -> !isHealthy() && log.has("health polls succeed again"));
    vendor =
        () -> {
          throw new IOException("down again");
        };
    eventually("the next outage is logged", () -> log.has("down again"));
  }

  @Test
  void aSourceThatFailsEveryOtherPollIsAFewLines() {
    var calls = new AtomicInteger();
    vendor =
        () -> {
          if (calls.incrementAndGet() % 2 == 0) {
            throw new IOException("refused");
          }
          return OFFLINE;
        };
    start(builder().interval(Duration.ofMillis(1)));
    eventually("many polls", () -> calls.get() > 50);
    assertThat(log.lines).filteredOn(line -> line.contains("health poll")).hasSize(6);
  }

  @Test
  void aSourceThatOmitsEverMoreVolumesIsAFewLines() {
    var calls = new AtomicInteger();
    for (int i = 0; i < 10; i++) {
      server.boundClaim("shop", "pvc-" + i, DRIVER, "handle-" + i);
    }
    VolumeSource shrinking =
        handles ->
            handles.stream()
                .sorted()
                .skip(calls.incrementAndGet())
                .collect(toMap(handle -> handle, handle -> VolumeHealthReport.HEALTHY));
    HealthMonitor monitor = start(builder().interval(Duration.ofMillis(1)).source(shrinking));
    eventually("all are counted", () -> monitor.metrics().contains(omittedVolumes(11)));
    assertThat(log.lines).filteredOn(line -> line.contains("had no report")).hasSize(3);
  }

  @Test
  void varyingErrorsOfTheLeaseAreAFewLines() {
    start(builder().leaderElection(PATIENT));
    eventually("it leads", () -> !isHealthy());
    for (int request = 0; request < 10; request++) {
      server.failNext(1, ELECTION, Fault.status(500, "Error").withMessage("request " + request));
    }
    server.failNext(1, ELECTION, Fault.status(502, "Error").withMessage("another kind"));
    eventually("another kind of problem is logged", () -> log.has("another kind"));
    assertThat(log.lines).filteredOn(line -> line.contains("cannot be used")).hasSize(4);
  }

  @Test
  void aNullReportOmitsOnlyItsVolumeWhichIsLoggedOnceAndCounted() {
    server.boundClaim("shop", "other", DRIVER, "vol-2");
    var reports = new HashMap<>(OFFLINE);
    reports.put("vol-2", null);
    vendor = () -> reports;
    HealthMonitor monitor = start(builder());
    eventually(
        "it is counted", () -> !isHealthy() && monitor.metrics().contains(omittedVolumes(1)));
    vendor = () -> Map.of("vol-1", VolumeHealthReport.HEALTHY, "vol-2", VolumeHealthReport.HEALTHY);
    eventually("it is back", () -> monitor.metrics().contains(omittedVolumes(0)));
    assertThat(log.lines)
        .filteredOn(line -> line.startsWith("WARNING"))
        .singleElement()
        .asString()
        .contains("no report, or null, for 1 volumes, such as [vol-2]");
  }

  @Test
  void callsThatIgnoreTheInterruptAreLimitedAndDelayNoClose() {
    var release = new CountDownLatch(1);
    var calls = new AtomicInteger();
    vendor =
        () -> {
          calls.incrementAndGet();
          Uninterruptibles.awaitUninterruptibly(release);
          return OFFLINE;
        };
    try {
      HealthMonitor monitor = start(builder().timeout(Duration.ofMillis(100)));
      eventually("it says so", () -> log.has("8 earlier calls of the source still hang"));
      eventually("their threads have started", () -> calls.get() >= 8);
      assertThat(calls).hasValue(8);
      stop(monitor);
    } finally {
      release.countDown();
    }
  }

  @Test
  void theResultOfACallThatHasTimedOutIsDropped() {
    var firstCall = new CompletableFuture<Thread>();
    var release = new CountDownLatch(1);
    vendor =
        () -> {
          if (!firstCall.complete(Thread.currentThread())) {
            return HEALTHY;
          }
          Uninterruptibles.awaitUninterruptibly(release);
          return OFFLINE;
        };
    HealthMonitor monitor = start(builder().timeout(Duration.ofMillis(100)));
    var failedCalls = new AtomicInteger();
    try {
      eventually("a later call succeeds", () -> log.has("health polls succeed again"));
      // From now on, no newer report can hide the late one.
      vendor =
          () -> {
            failedCalls.incrementAndGet();
            throw new IOException("down");
          };
      eventually("polls fail", () -> failedCalls.get() > 0);
    } finally {
      release.countDown();
    }

    eventually("the first call has returned", () -> !firstCall.join().isAlive());
    int calls = failedCalls.get();
    eventually("more polls", () -> failedCalls.get() > calls + 3);

    assertThat(monitor.snapshot().unhealthyClaims()).isEmpty();
    assertThat(server.requests()).noneMatch(MonitorRig.PATCH);
  }

  @Test
  void aSourceCanAskForTheVolumesAndOmitSome() {
    server.boundClaim("shop", "foreign", "other.example.com", "vol-2");
    var handles = new CopyOnWriteArrayList<List<String>>();
    start(
        builder()
            .heartbeat("storage")
            .source(
                volumes -> {
                  handles.add(volumes);
                  return vendor.call();
                }));
    eventually("it is stored", () -> !isHealthy() && freshness() == Freshness.FRESH);
    vendor = Map::of;
    eventually("an omitted volume is stale", () -> freshness() == Freshness.STALE);
    MonitorRig.assertHeartbeatHasNotTimedOut(server);
    assertThat(isHealthy()).isFalse();
    assertThat(handles).containsOnly(List.of("vol-1"));
  }

  /** A replacement waits for a poll that began after the failure had reached the minimum age. */
  @Test
  void theHeartbeatSaysWhenTheLastPollBegan() {
    var calledAt = new CompletableFuture<Instant>();
    vendor =
        () -> {
          calledAt.complete(Instant.now());
          Thread.sleep(50);
          return HEALTHY;
        };

    start(builder().heartbeat("storage").interval(NEVER));

    eventually("it is fresh", () -> freshness() == Freshness.FRESH);
    Matcher pollStart =
        Pattern.compile("poll-start\":\"([^\"]+)").matcher(server.list("leases").get(0));
    assertThat(pollStart.find()).isTrue();
    assertThat(Instant.parse(pollStart.group(1)))
        .isAfter(Instant.EPOCH)
        .isBeforeOrEqualTo(calledAt.join());
  }

  @Test
  void theHealthOfAPvcWhosePvIsDeletedStaysAndIsLogged() {
    HealthMonitor monitor = start(builder());
    eventually("it is stored", () -> monitor.snapshot().writesTotal() > 0);
    String volume = server.claim("shop", "data").volumeName();

    server.patch("persistentvolumes", "", volume, "{\"metadata\": {\"finalizers\": null}}");
    server.delete("persistentvolumes", "", volume);

    eventually("a warning", () -> log.has("its PV is missing"));
    assertThat(monitor.snapshot().monitoredClaims()).isZero();
    assertThat(isHealthy()).isFalse();
  }

  @Test
  void aRestartedMonitorReadsItsEventsAndEmitsTheMissingRecovery() {
    HealthMonitor first = start(builder());
    eventually("it is reported", () -> !isHealthy() && hasEvent("VolumeHealthAbnormal"));
    stop(first);
    recoverWithoutAnEvent();

    start(builder());

    eventually("the recovery is reported", () -> hasEvent("VolumeHealthRecovered"));
  }

  @Test
  void theNextTermEmitsTheMissingRecoveryWithoutReadingEvents() {
    HealthMonitor monitor =
        start(builder().leaderElection(PATIENT).controller(options -> options.eventHistory(false)));
    eventually("it is reported", () -> !isHealthy() && monitor.snapshot().eventsTotal() > 0);
    String lease = LeaderElection.defaultLeaseName(DRIVER);
    server.patch("leases", "storage", lease, "{\"spec\": {\"holderIdentity\": \"other\"}}");
    eventually("the term has ended", () -> log.has("leaving 1 unhealthy PVCs"));
    recoverWithoutAnEvent();

    server.delete("leases", "storage", lease);

    eventually("the recovery is reported", () -> hasEvent("VolumeHealthRecovered"));
  }

  private boolean hasEvent(String reason) {
    return server.list("events").stream().anyMatch(event -> event.contains(reason));
  }

  /** As if a monitor had stored the recovery, and was killed before it could emit the Event. */
  private void recoverWithoutAnEvent() {
    vendor = () -> HEALTHY;
    server.patchStatus(MonitorRig.CLAIMS, "shop", "data", "{\"status\": {\"healthStatus\": null}}");
  }

  @Test
  void aClosedLeaderHandsOverAtOnce() throws Exception {
    HealthMonitor first = start(builder().leaderElection(PATIENT));
    eventually("it is stored", () -> !isHealthy() && freshness() == Freshness.FRESH);
    HealthMonitor second = start(builder().leaderElection(PATIENT).source(() -> HEALTHY));
    awaitStandby(second);
    assertThat(second.isLeader()).isFalse();
    assertThat(isHealthy()).isFalse();

    stop(first);
    first.awaitTermination();
    assertThat(first.readiness()).isEqualTo(new ProbeResult(false, "stopped"));
    eventually("the second writes", () -> isHealthy() && freshness() == Freshness.FRESH);
    stop(second);
    assertThat(freshness()).isEqualTo(Freshness.STALE);
  }

  @Test
  void aLeaderThatLosesItsLeaseStopsWritingAndCompetesAgain() {
    var losses = new AtomicInteger();
    var ticker = new ManualTicker();
    HealthMonitor monitor =
        start(
            builder()
                .leaderElection(PATIENT)
                .leaseTicker(ticker)
                .onLeadershipLost(losses::incrementAndGet));
    eventually("it is stored", () -> !isHealthy());
    server.failNext(Integer.MAX_VALUE, ELECTION, Fault.status(503, "Unavailable"));
    ticker.advance(Duration.ofMinutes(8));
    eventually("a renewal fails", () -> log.has("cannot be used"));
    ticker.advance(Duration.ofSeconds(61));
    eventually("it says so", () -> log.has("was lost") && log.has("leaving 1 unhealthy PVCs"));
    assertThat(monitor.readiness().isOk()).as("in a short outage").isTrue();
    vendor = () -> HEALTHY;
    assertThat(monitor.isLeader()).isFalse();
    assertThat(monitor.liveness().isOk()).isTrue();
    assertThat(losses).hasPositiveValue();
    assertThat(freshness()).isEqualTo(Freshness.STALE);
    assertThat(isHealthy()).isFalse();

    server.clearFaults();
    eventually("it writes again", () -> isHealthy() && monitor.isLeader());
    assertThat(server.list("leases"))
        .as("it need not wait for its own Lease to expire")
        .anyMatch(lease -> lease.contains("\"leaseTransitions\":0"));
  }

  @Test
  void monitorsWithDifferentSelectorsBothLead() {
    HealthMonitor gold = start(builder().leaderElection(PATIENT).claimSelector("tier=gold"));
    HealthMonitor rest = start(builder().leaderElection(PATIENT).claimSelector("tier!=gold"));
    eventually("both lead", () -> gold.isLeader() && rest.isLeader() && !isHealthy());
  }

  @ParameterizedTest
  @CsvSource({
    "401, Unauthorized, check the client's credentials",
    "403, 'User \"system:anonymous\" cannot get', check the client's credentials",
    "403, 'User \"me\" cannot get', grant that permission"
  })
  void aReplicaThatMayNotUseTheLeaseIsNoStandby(int status, String message, String advice) {
    HealthMonitor leader = start(builder().leaderElection(PATIENT));
    eventually("it leads", leader::isLeader);
    var ofStandby = new RecordingLogger();
    HealthMonitor standby = start(builder().leaderElection(PATIENT).logger(ofStandby));
    awaitStandby(standby);
    server.failNext(Integer.MAX_VALUE, ELECTION, Fault.status(status, "No").withMessage(message));
    eventually("a warning", () -> ofStandby.has("cannot be used"));
    assertThat(standby.readiness().isOk()).as("without the grace period of an outage").isFalse();
    assertThat(standby.readiness().message()).contains(message).endsWith(advice);
    server.clearFaults();
    awaitStandby(standby);
  }

  @Test
  void aStandbyStaysReadyThroughAShortOutage() {
    HealthMonitor leader = start(builder().leaderElection(PATIENT));
    eventually("it leads", leader::isLeader);
    var ofStandby = new RecordingLogger();
    HealthMonitor standby = start(builder().leaderElection(PATIENT).logger(ofStandby));
    awaitStandby(standby);
    server.failNext(Integer.MAX_VALUE, ELECTION, Fault.status(503, "Unavailable"));
    eventually("a warning", () -> ofStandby.has("cannot be used (503"));
    assertThat(standby.readiness().isOk()).isTrue();
  }

  @ParameterizedTest
  @CsvSource({
    "true, list, persistentvolumes",
    "true, watch, persistentvolumeclaims",
    "false, list, persistentvolumeclaims"
  })
  void aMonitorThatMayNotReadStopsAndSaysWhy(boolean elects, String verb, String resource) {
    server.failNext(
        Integer.MAX_VALUE,
        ApiRequest.matching(verb, resource, ""),
        Fault.status(403, "Forbidden").withMessage("cannot " + verb));
    HealthMonitor monitor = start(elects ? builder().leaderElection(PATIENT) : builder());
    assertThatThrownBy(monitor::awaitTermination)
        .hasMessageContainingAll(server.url(), "403 cannot " + verb, "grant that permission")
        .isInstanceOfSatisfying(
            MonitorException.class, e -> assertThat(e.reason()).isEqualTo(Reason.REQUEST_FAILED));
    assertThat(monitor.readiness().isOk()).isFalse();
    assertThat(monitor.liveness().message()).startsWith("stopped: ").contains("403");
    eventually("it is logged", () -> log.has("ERROR the health monitor has stopped: "));
    assertThat(server.list("leases")).isEmpty();
  }

  @Test
  void anApiServerThatIsDownAtStartupIsWaitedFor() {
    server.failNext(Integer.MAX_VALUE, request -> true, Fault.cut());
    HealthMonitor monitor = start(builder().leaderElection(PATIENT));
    eventually(
        "it says so",
        () -> monitor.readiness().message().startsWith("waiting for the API server: "));
    assertThat(monitor.liveness().isOk()).isTrue();
    server.clearFaults();
    eventually("it is stored", () -> !isHealthy() && monitor.readiness().isOk());
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  @Tag("slow")
  void anApiServerThatIsStillLoadingItsRbacIsWaitedFor(boolean elects) {
    server.failNext(1, request -> true, Fault.cut());
    server.failNext(3, request -> true, Fault.status(403, "Forbidden"));
    HealthMonitor monitor = start(elects ? builder().leaderElection(PATIENT) : builder());
    eventually("it is stored", () -> !isHealthy() && monitor.readiness().isOk());
  }

  @Test
  void closingEndsAWaitForTheApiServer() throws Exception {
    server.failNext(Integer.MAX_VALUE, request -> request.verb().equals("list"), Fault.hang());
    HealthMonitor monitor = start(builder());
    eventually("a list hangs", () -> server.requestCount("list", "persistentvolumes", "") > 0);
    stop(monitor);
    monitor.awaitTermination();
  }

  @Test
  void aBuilderStartsOneMonitorForEachTermOfAnotherElection() {
    HealthMonitor.Builder builder = builder().heartbeat("storage");
    HealthMonitor first = start(builder);
    eventually("it is stored", () -> !isHealthy());
    stop(first);
    vendor = () -> HEALTHY;
    start(builder);
    eventually("it recovers", () -> isHealthy() && freshness() == Freshness.FRESH);
    assertThat(server.list("leases")).hasSize(1);
  }

  @Test
  void aChannelToAnotherDriverStopsTheMonitorBeforeItWrites() {
    try (var driver = FakeDriver.start().setHealth("vol-1", MonitorRig.SLOW)) {
      HealthMonitor monitor = start(builder().source(CsiSource.of(driver.channel())));
      assertThatThrownBy(monitor::awaitTermination)
          .hasMessageStartingWith(
              "driver " + driver.name() + " responds instead of driver " + DRIVER);
      assertThat(isHealthy()).isTrue();
    }
  }

  @Test
  void invalidOptionsAreRejectedAtOnce() {
    assertThatThrownBy(HealthMonitor.builder(Clients.plain(server.url()), DRIVER)::start)
        .hasMessageContaining("call source(...)");
    assertThatIllegalArgumentException().isThrownBy(() -> builder().interval(Duration.ZERO));
    assertThatIllegalArgumentException().isThrownBy(() -> builder().leaderElection("Storage"));
    assertThatIllegalArgumentException().isThrownBy(() -> PATIENT.withLeaseName("a/b"));
    assertThatIllegalArgumentException()
        .isThrownBy(builder().controller(options -> options.rateLimit(0, 0))::start);
  }

  private static Metric.Sample omittedVolumes(int count) {
    return new Metric.Sample(Metric.OMITTED_VOLUMES, List.of(DRIVER), count);
  }

  @Test
  void anInTreeVolumeOfTheDriverIsLoggedAsNotPolled() {
    server.create(
        """
      {"kind": "PersistentVolume", "spec": {"awsElasticBlockStore": {"volumeID": "1"}},
       "metadata": {"name": "gp2", "annotations": {"pv.kubernetes.io/migrated-to": "csi.vendor.com"}}}
      """);
    start(builder());
    eventually("a warning", () -> log.has("WARNING the driver serves in-tree PVs"));
  }

  @Test
  void throttlingDuringThePermissionCheckReachesTheLogger() {
    server.failNext(
        1, ApiRequest.matching("list", "persistentvolumes", ""), Fault.status(429, "Busy"));

    start(builder().leaderElection(PATIENT));

    eventually("it is stored", () -> !isHealthy());
    assertThat(log.has("throttles requests for persistentvolumes")).isTrue();
  }
}

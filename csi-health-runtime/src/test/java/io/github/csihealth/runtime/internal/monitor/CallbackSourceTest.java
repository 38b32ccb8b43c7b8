package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.CallbackMonitorFixture.DRIVER;
import static io.github.csihealth.runtime.CallbackMonitorFixture.HEALTHY;
import static io.github.csihealth.runtime.CallbackMonitorFixture.OFFLINE;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.Freshness;
import io.github.csihealth.runtime.CallbackMonitorFixture;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.Metric;
import io.github.csihealth.runtime.MonitorFixture;
import io.github.csihealth.runtime.VolumeSource;
import io.github.csihealth.runtime.testing.Leases;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** A monitor whose source is a lambda that fails, hangs or omits volumes. */
@Timeout(600)
@Execution(ExecutionMode.CONCURRENT)
class CallbackSourceTest {
  @AutoClose private final CallbackMonitorFixture fixture = new CallbackMonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();

  static Stream<Arguments> failures() {
    Callable<?> exception =
        () -> {
          throw new IOException("503\nsecond line");
        };
    Callable<?> error =
        () -> {
          throw new NoClassDefFoundError();
        };
    Callable<?> noResult = () -> null;
    return Stream.of(
        Arguments.of(named("exception", exception), "java.io.IOException: 503 second line"),
        Arguments.of(named("error", error), "java.lang.NoClassDefFoundError"),
        Arguments.of(named("null", noResult), "the source returned null"));
  }

  @ParameterizedTest
  @MethodSource("failures")
  void aFailedPollKeepsTheHealthButEndsItsFreshness(
      Callable<Map<String, VolumeHealthReport>> failing, String message) {
    assertOutageOnlyEndsFreshness(fixture.builder(), failing, message);
  }

  @Test
  void aPollThatTimesOutKeepsTheHealthButEndsItsFreshness() {
    assertOutageOnlyEndsFreshness(
        fixture.builder().timeout(Duration.ofMillis(300)),
        () -> {
          Thread.sleep(Long.MAX_VALUE);
          return null;
        },
        "did not return within 300 ms");
  }

  private void assertOutageOnlyEndsFreshness(
      HealthMonitor.Builder builder,
      Callable<Map<String, VolumeHealthReport>> failing,
      String message) {
    HealthMonitor monitor = fixture.start(builder.heartbeat("storage"));
    var faultyCalls = new AtomicInteger();
    fixture.awaitFreshFault();

    fixture.setSource(() -> {
      faultyCalls.incrementAndGet();
      return failing.call();
    });

    eventually("two polls have failed", () -> faultyCalls.get() > 2);
    eventually("it is stale", () -> fixture.freshness() == Freshness.STALE);
    Leases.assertHeartbeatHasNotTimedOut(server);
    assertThat(fixture.isClaimHealthy()).isFalse();
    assertThat(monitor.readiness().isOk()).isTrue();
    assertThat(linesSinceLastRecovery())
        .filteredOn(line -> line.contains(message))
        .singleElement()
        .asString()
        .startsWith("WARNING health poll failed");

    fixture.setSource(() -> HEALTHY);
    fixture.awaitFreshAndHealthy();
    eventually("that is logged", () -> log.has("INFO health polls succeed again"));
  }

  /** Leaves out the outages that a busy machine causes if a call has a real timeout. */
  private List<String> linesSinceLastRecovery() {
    var lines = new ArrayList<String>();
    for (String line : log.lines()) {
      if (line.contains("health polls succeed again")) {
        lines.clear();
      }
      lines.add(line);
    }
    return lines;
  }

  @Test
  void callsThatIgnoreTheInterruptAreLimitedToEightAndDelayNoClose() {
    var release = new CountDownLatch(1);
    var calls = new AtomicInteger();
    fixture.setSource(() -> {
      calls.incrementAndGet();
      Uninterruptibles.awaitUninterruptibly(release);
      return OFFLINE;
    });
    try {
      HealthMonitor monitor = fixture.start(fixture.builder().timeout(Duration.ofMillis(100)));
      eventually("it says so", () -> log.has("8 earlier calls of the source still hang"));
      eventually("their threads have started", () -> calls.get() >= 8);
      assertThat(calls).hasValue(8);
      fixture.stop(monitor);
    } finally {
      release.countDown();
    }
  }

  @Test
  void theResultOfACallThatHasTimedOutIsDropped() {
    var firstCall = new CompletableFuture<Thread>();
    var release = new CountDownLatch(1);
    fixture.setSource(() -> {
      if (!firstCall.complete(Thread.currentThread())) {
        return HEALTHY;
      }
      Uninterruptibles.awaitUninterruptibly(release);
      return OFFLINE;
    });
    HealthMonitor monitor = fixture.start(fixture.builder().timeout(Duration.ofMillis(100)));
    var failedCalls = new AtomicInteger();
    try {
      eventually("a later call succeeds", () -> log.has("health polls succeed again"));
      // From now on, no newer report can hide the late one.
      fixture.setSource(() -> {
        failedCalls.incrementAndGet();
        throw new IOException("down");
      });
      eventually("polls fail", () -> failedCalls.get() > 0);
    } finally {
      release.countDown();
    }

    eventually("the first call has returned", () -> !firstCall.join().isAlive());
    int calls = failedCalls.get();
    eventually("more polls", () -> failedCalls.get() > calls + 3);

    assertThat(monitor.snapshot().unhealthyClaims()).isEmpty();
    assertThat(server.requests()).noneMatch(MonitorFixture.PATCH);
  }

  @Test
  void aSourceGetsTheHandlesOfItsDriverAndMayOmitSome() {
    server.boundClaim("shop", "foreign", "other.example.com", "vol-2");
    var handles = new CopyOnWriteArrayList<List<String>>();
    var reports = new AtomicReference<>(OFFLINE);
    fixture.start(
        fixture
            .builder()
            .heartbeat("storage")
            .source(volumes -> {
              handles.add(volumes);
              return reports.get();
            }));
    fixture.awaitFreshFault();
    reports.set(Map.of());
    eventually("an omitted volume is stale", () -> fixture.freshness() == Freshness.STALE);
    Leases.assertHeartbeatHasNotTimedOut(server);
    assertThat(fixture.isClaimHealthy()).isFalse();
    assertThat(handles).containsOnly(List.of("vol-1"));
  }

  @Test
  void aNullReportOmitsOnlyItsVolumeWhichIsLoggedOnceAndCounted() {
    server.boundClaim("shop", "other", DRIVER, "vol-2");
    var reports = new HashMap<>(OFFLINE);
    reports.put("vol-2", null);
    fixture.setSource(() -> reports);
    HealthMonitor monitor = fixture.start(fixture.builder());
    eventually(
        "it is counted",
        () -> !fixture.isClaimHealthy() && monitor.metrics().contains(omittedVolumes(1)));
    fixture.setSource(
        () -> Map.of("vol-1", VolumeHealthReport.HEALTHY, "vol-2", VolumeHealthReport.HEALTHY));
    eventually("it is back", () -> monitor.metrics().contains(omittedVolumes(0)));
    assertThat(log.lines())
        .filteredOn(line -> line.startsWith("WARNING"))
        .singleElement()
        .asString()
        .contains("no report, or null, for 1 volumes, such as [vol-2]");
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
    HealthMonitor monitor =
        fixture.start(fixture.builder().interval(Duration.ofMillis(1)).source(shrinking));
    eventually(
        "those ten and vol-1 are counted", () -> monitor.metrics().contains(omittedVolumes(11)));
    assertThat(log.linesWith("had no report")).as("the log allows a burst of three").hasSize(3);
  }

  private static Metric.Sample omittedVolumes(int count) {
    return new Metric.Sample(Metric.OMITTED_VOLUMES, List.of(DRIVER), count);
  }
}

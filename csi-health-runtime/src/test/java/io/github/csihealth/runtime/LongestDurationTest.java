package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Named;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Each public method that takes a duration works with the longest one. */
@Timeout(600)
class LongestDurationTest {
  private static final Duration FOREVER = ChronoUnit.FOREVER.getDuration();
  private static final VolumeHealthCondition OFFLINE =
      new VolumeHealthCondition(INACCESSIBLE, "Offline", "");

  @AutoClose private final MonitorFixture fixture = new MonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();
  private final FakeDriver driver = fixture.driver();
  private final KubernetesApi api = Clients.plain(server.url());

  static Stream<Named<ThrowingConsumer<LongestDurationTest>>> uses() {
    return Stream.of(
        named("HealthMonitor.Builder.interval", LongestDurationTest::interval),
        named("HealthMonitor.Builder.timeout", LongestDurationTest::timeout),
        named("both, with a callback as the source", LongestDurationTest::callbackSource),
        named("CsiSource.withPerVolumeInterval", LongestDurationTest::perVolumeInterval),
        named("LeaderElection.withTiming", LongestDurationTest::electionTiming),
        named("OkHttp.api", LongestDurationTest::clientTimeouts),
        named("Informer.isWatched", LongestDurationTest::informer));
  }

  @ParameterizedTest
  @MethodSource("uses")
  void nothingOverflows(ThrowingConsumer<LongestDurationTest> use) throws Throwable {
    fixture.addClaim("data", DISK_SLOW);
    use.accept(this);
  }

  private void startAndAssertMonitorWorks() {
    fixture.startWithoutWaiting();
    assertWorks(fixture.monitor());
  }

  private void assertWorks(HealthMonitor monitor) {
    eventually(
        "it has stored the fault and logged its first poll, or has stopped",
        () ->
            (!fixture.conditions("data").isEmpty() && log.has("monitoring "))
                || !monitor.liveness().isOk());
    assertThat(monitor.liveness().message()).isEqualTo("ok");
    assertThat(log.lines()).noneMatch(line -> line.contains("health poll failed"));
  }

  private void interval() {
    fixture.configure(monitor -> monitor.interval(FOREVER));
    startAndAssertMonitorWorks();
  }

  private void timeout() {
    fixture.configure(monitor -> monitor.timeout(FOREVER));
    startAndAssertMonitorWorks();
  }

  private void callbackSource() {
    try (var monitor =
        HealthMonitor.builder(api, driver.name())
            .source(() -> Map.of("data", VolumeHealthReport.of(OFFLINE)))
            .interval(FOREVER)
            .timeout(FOREVER)
            .heartbeat("storage")
            .logger(log)
            .start()) {
      assertWorks(monitor);
    }
  }

  private void perVolumeInterval() {
    driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    fixture.setSource(fixture.source().withPerVolumeInterval(FOREVER));
    startAndAssertMonitorWorks();
  }

  private void electionTiming() {
    var election =
        LeaderElection.in("storage")
            .withTiming(FOREVER, FOREVER.minusSeconds(1), FOREVER.dividedBy(2));
    fixture.configure(monitor -> monitor.leaderElection(election));
    startAndAssertMonitorWorks();
  }

  private void clientTimeouts() {
    fixture.setApi(OkHttp.api(new okhttp3.OkHttpClient(), server.url(), FOREVER, FOREVER));
    startAndAssertMonitorWorks();
  }

  private void informer() throws Exception {
    try (var informer = Informer.builder(api, ApiPaths.CLAIMS).build()) {
      informer.start();
      assertThat(informer.isWatched(FOREVER)).isTrue();
    }
  }
}

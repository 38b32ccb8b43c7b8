package io.github.csihealth.runtime;

import static io.github.csihealth.model.VolumeHealthStatusType.INACCESSIBLE;
import static io.github.csihealth.runtime.testing.MonitorRig.SLOW;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Named.named;

import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.reconcile.Decision;
import io.github.csihealth.runtime.internal.client.ApiPaths;
import io.github.csihealth.runtime.testing.MonitorRig;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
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

  @AutoClose private final MonitorRig rig = new MonitorRig();

  static Stream<Named<ThrowingConsumer<LongestDurationTest>>> uses() {
    return Stream.of(
        named("HealthMonitor.Builder.interval", LongestDurationTest::interval),
        named("HealthMonitor.Builder.timeout", LongestDurationTest::timeout),
        named("both, with a callback as the source", LongestDurationTest::callbackSource),
        named("CsiSource.withPerVolumeInterval", LongestDurationTest::perVolumeInterval),
        named("LeaderElection.withTiming", LongestDurationTest::electionTiming),
        named("OkHttp.api", LongestDurationTest::clientTimeouts),
        named("HealthWatcher.Builder.settleTime, mayReplace", LongestDurationTest::watcher),
        named("Informer.isWatched", LongestDurationTest::informer));
  }

  @ParameterizedTest
  @MethodSource("uses")
  void nothingOverflows(ThrowingConsumer<LongestDurationTest> use) throws Throwable {
    rig.claim("data", SLOW);
    use.accept(this);
  }

  private void assertMonitors() {
    rig.launch("");
    assertStores(rig.monitor());
  }

  private void assertStores(HealthMonitor monitor) {
    eventually(
        "it has stored the fault and logged its first poll, or has stopped",
        () ->
            (!rig.conditions("data").isEmpty() && rig.log.has("monitoring "))
                || !monitor.liveness().isOk());
    assertThat(monitor.liveness().message()).isEqualTo("ok");
    assertThat(rig.log.lines).noneMatch(line -> line.contains("health poll failed"));
  }

  private void interval() {
    rig.interval = FOREVER;
    assertMonitors();
  }

  private void timeout() {
    rig.timeout = FOREVER;
    assertMonitors();
  }

  private void callbackSource() {
    try (var monitor =
        HealthMonitor.builder(rig.api, rig.fake.name())
            .source(() -> Map.of("data", VolumeHealthReport.of(OFFLINE)))
            .interval(FOREVER)
            .timeout(FOREVER)
            .heartbeat("storage")
            .logger(rig.log)
            .start()) {
      assertStores(monitor);
    }
  }

  private void perVolumeInterval() {
    rig.fake.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    rig.source = rig.source.withPerVolumeInterval(FOREVER);
    assertMonitors();
  }

  private void electionTiming() {
    rig.election =
        Optional.of(
            LeaderElection.in("storage")
                .withTiming(FOREVER, FOREVER.minusSeconds(1), FOREVER.dividedBy(2)));
    assertMonitors();
  }

  private void clientTimeouts() {
    rig.api = OkHttp.api(new okhttp3.OkHttpClient(), rig.server.url(), FOREVER, FOREVER);
    assertMonitors();
  }

  @SuppressWarnings("deprecation") // Deprecated methods must work too.
  private void watcher() throws Exception {
    rig.server.setHealth("shop", "data", Instant.now(), OFFLINE);
    try (var watcher = HealthWatcher.builder(rig.api).settleTime(FOREVER).logger(rig.log).start()) {
      assertThat(watcher.mayReplace("shop", "data", Set.of(INACCESSIBLE), FOREVER).reason())
          .isEqualTo(Decision.Reason.TOO_EARLY);

      rig.deleteClaim("data");
      eventually("it is gone", () -> watcher.claim("shop", "data").isEmpty());
      assertThat(rig.log.lines).isEmpty();
    }
  }

  private void informer() throws Exception {
    try (var informer = Informer.builder(rig.api, ApiPaths.CLAIMS).build()) {
      informer.start();
      assertThat(informer.isWatched(FOREVER)).isTrue();
    }
  }
}

package io.github.csihealth.testkit.conformance;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.params.provider.Arguments.arguments;

import io.github.csihealth.csi.driver.HealthService;
import io.github.csihealth.csi.unix.UnixChannel;
import io.github.csihealth.csi.unix.UnixEndpoint;
import io.github.csihealth.csi.unix.UnixServer;
import io.github.csihealth.csi.v1.ControllerGrpc;
import io.github.csihealth.csi.v1.ControllerListVolumeHealthRequest;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.model.VolumeHealthReport;
import io.github.csihealth.model.VolumeHealthStatusType;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.ClientInterceptors;
import io.grpc.Status;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** If a driver's cache may be why a rule does not pass, the result says so. */
@Timeout(600)
class CacheAdviceTest {
  private static final String ADVICE = "scanInBackground, it may be correct: disable the cache";

  @AutoClose private final BackendFixture fixture = new BackendFixture();

  @AutoClose("shutdownNow")
  private final ExecutorService threads = Executors.newCachedThreadPool();

  private final Map<String, VolumeHealthReport> disks = new ConcurrentHashMap<>();

  private class Faults implements FaultInjector {
    @Override
    public void degradeVolume(String volumeId) {
      var fault = new VolumeHealthCondition(VolumeHealthStatusType.DEGRADED, "ReplicaDown", "");
      disks.put(volumeId, VolumeHealthReport.of(fault));
    }

    @Override
    public void recoverVolume(String volumeId) {
      disks.put(volumeId, VolumeHealthReport.HEALTHY);
    }
  }

  @Test
  void eachRuleThatABackgroundScanFailsNamesTheCache(@TempDir Path temp) throws IOException {
    BackendFixture.VOLUMES.forEach(id -> disks.put(id, VolumeHealthReport.HEALTHY));
    HealthService health =
        HealthService.on(threads)
            .volumes(request -> Optional.ofNullable(disks.get(request.volumeId())))
            .list(request -> Map.copyOf(disks))
            .scanInBackground(Duration.ofDays(1));
    var endpoint = UnixEndpoint.parse(temp.resolve("csi.sock").toString());
    var controller = health.addTo(new ControllerGrpc.ControllerImplBase() {}.bindService());
    try (var fake = FakeDriver.start().nodeCapabilities(/* none */ );
        var server = UnixServer.builder(endpoint).service(controller).start();
        var socket = UnixChannel.dial(server.endpoint())) {
      var stub = ControllerGrpc.newBlockingStub(socket.channel());
      // Wait for the first scan, so that it has no fault.
      var _ =
          stub.controllerListVolumeHealth(ControllerListVolumeHealthRequest.getDefaultInstance());
      BackendFixture.VOLUMES.forEach(fake::healthy);
      var channel =
          ClientInterceptors.intercept(
              fake.channel(),
              Lie.about(
                  CsiMethods.GET_VOLUME_HEALTH,
                  (request, good) -> stub.controllerGetVolumeHealth(request)),
              Lie.about(
                  CsiMethods.LIST_VOLUME_HEALTH,
                  (request, good) -> stub.controllerListVolumeHealth(request)));
      var conformance =
          DriverConformance.of(channel).faults(new Faults()).volumes(BackendFixture.VOLUMES);
      conformance.overrideRecoveryTime(Duration.ZERO);

      assertThat(conformance.run())
          .filteredOn(result -> result.verdict().fails(/* failsOnWarning= */ true))
          .hasSizeGreaterThan(20)
          .allSatisfy(result -> assertThat(result.toString()).contains(ADVICE));
    }
  }

  static Stream<Arguments> rulesAboutARecovery() {
    return Stream.of(
        arguments(new CurrentView(HealthCall.GET), Rules.FOLLOWS_CHANGES),
        arguments(new CurrentView(HealthCall.GET), "reports no conditions after a recovery"),
        arguments(new LegacyView(LegacyCall.GET), "reports normal after a recovery"));
  }

  @ParameterizedTest
  @MethodSource("rulesAboutARecovery")
  void aFaultThatOutlastsItsRepairMayBeCached(HealthView rpc, String rule) {
    var cachedFaults = new HashSet<String>();

    RuleResult result =
        fixture.check(
            rpc,
            rule,
            (backend, id) -> {
              if (backend.read(id)) {
                cachedFaults.add(id);
              }
              return cachedFaults.contains(id);
            });

    assertThat(result.verdict()).isEqualTo(Verdict.FAIL);
    assertThat(result.detail()).contains(ADVICE);
  }

  @ParameterizedTest
  @ValueSource(strings = {"reports a fault as abnormal", "describes an abnormal condition"})
  void aMissingLegacyFaultMayBeCached(String rule) {
    RuleResult result = fixture.check(new LegacyView(LegacyCall.GET), rule, (backend, id) -> false);

    assertThat(result.detail()).contains(ADVICE);
  }

  @Test
  void aFailingRpcIsNotBlamedOnACache() {
    RuleResult result =
        fixture.check(
            new CurrentView(HealthCall.STORAGE),
            Rules.FOLLOWS_CHANGES,
            (backend, id) -> {
              throw Status.INTERNAL.asRuntimeException();
            });

    assertThat(result.detail()).contains("INTERNAL").doesNotContain("cache");
  }

  @Test
  void aFaultThatOnlyTheControllerSeesIsNotBlamedOnACache() {
    try (var driver = new VolumeDriver()) {
      var blindNode =
          Lie.changing(
              CsiMethods.NODE_GET_VOLUME_HEALTH,
              response ->
                  response.toBuilder()
                      .setVolumeHealth(FakeDriver.health(response.getVolumeHealth().getVolumeId()))
                      .build());

      RuleResult result =
          driver
              .conformance(ClientInterceptors.intercept(driver.fake.channel(), blindNode))
              .check(Rules.of(new CurrentView(HealthCall.NODE), Rules.FOLLOWS_CHANGES));

      assertThat(result.verdict()).isEqualTo(Verdict.NOT_CHECKED);
      assertThat(result.detail()).doesNotContain("cache");
    }
  }
}

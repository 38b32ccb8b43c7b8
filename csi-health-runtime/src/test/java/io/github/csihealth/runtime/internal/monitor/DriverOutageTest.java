package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.runtime.HealthMonitor;
import io.github.csihealth.runtime.Metric;
import io.github.csihealth.runtime.MonitorFixture;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A monitor with a {@code CsiSource} whose driver is in trouble. */
@Timeout(600)
class DriverOutageTest {
  @AutoClose private final MonitorFixture fixture = new MonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();
  private final FakeDriver driver = fixture.driver();

  @Test
  void aDriverThatFailsFromTheStartIsAFewLinesHoweverItsErrorsVary() {
    fixture.configure(monitor -> monitor.interval(Duration.ofMillis(1)));
    fixture.addClaim("data", DISK_SLOW);
    for (int poll = 0; poll < 120; poll++) {
      driver.failNext(CONTROLLER_GET_CAPABILITIES, Status.INTERNAL.withDescription("id " + poll));
    }
    driver.failNext(CONTROLLER_GET_CAPABILITIES, Status.PERMISSION_DENIED);
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
    eventually("the end is logged", () -> log.has("health polls succeed again, after 121"));
    assertThat(log.linesWith("health poll failed"))
        .as("the first failure, a burst of three more, and the other kind")
        .hasSize(5)
        .last()
        .asString()
        .contains("PERMISSION_DENIED");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailingHalfKeepsItsHealthAndHidesNoFaultOfTheOtherHalf(boolean hangs) {
    driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    fixture.configure(monitor -> monitor.timeout(Duration.ofMillis(200)));
    List<String> down = List.of("down-1", "down-2");
    List<String> up = List.of("up-1", "up-2");
    down.forEach(name -> fixture.addClaim(name, DISK_SLOW));
    up.forEach(fixture::addClaim);
    fixture.start();
    down.forEach(name -> fixture.awaitHealth(name, "Degraded/DiskSlow"));

    DriverFault fault = hangs ? DriverFault.hang() : DriverFault.status(Status.UNAVAILABLE);
    driver.fail(GET_VOLUME_HEALTH, fault, get -> down.contains(get.getVolumeId()));
    fixture.awaitPolls(1);
    down.forEach(driver::healthy);
    up.forEach(name -> driver.setHealth(name, DISK_SLOW));
    up.forEach(name -> fixture.awaitHealth(name, "Degraded/DiskSlow"));
    down.forEach(name -> assertThat(fixture.conditions(name)).containsExactly("Degraded/DiskSlow"));

    driver.recover(GET_VOLUME_HEALTH);
    down.forEach(fixture::awaitHealthy);
  }

  @Test
  void aStoredFaultThatListsOmitEndsOnlyWithACallForItsVolume() {
    fixture.addClaim("data", DISK_SLOW);
    server.setHealth(
        "shop", "data", Instant.now(), new VolumeHealthCondition(DEGRADED, "DiskSlow", ""));
    driver.answer(
        LIST_VOLUME_HEALTH, list -> ControllerListVolumeHealthResponse.getDefaultInstance());
    driver.fail(GET_VOLUME_HEALTH, Status.UNAVAILABLE);
    fixture.start();
    fixture.awaitPolls(3);
    assertThat(fixture.conditions("data")).containsExactly("Degraded/DiskSlow");

    driver.healthy("data").recover(GET_VOLUME_HEALTH);
    fixture.awaitHealthy("data");
  }

  @Test
  void theAuditOfAnotherNodesVolumeCountsAsUncheckedButNotAsAFailedProbe() {
    driver.listHealthy(false);
    fixture.addClaim("data");
    driver.forget("data");
    HealthMonitor monitor = fixture.start();

    eventually(
        "the volume is unchecked",
        () ->
            monitor
                .metrics()
                .contains(new Metric.Sample(Metric.UNCHECKED_VOLUMES, List.of(driver.name()), 1)));

    assertThat(monitor.metrics())
        .filteredOn(sample -> sample.metric() == Metric.PROBES && sample.value() > 0)
        .isNotEmpty()
        .noneMatch(sample -> sample.labelValues().contains("error"));
  }

  private double probes(String method, String result) {
    return fixture.monitor().metrics().stream()
        .filter(sample -> sample.metric() == Metric.PROBES)
        .filter(sample -> sample.labelValues().containsAll(List.of(method, result)))
        .mapToDouble(Metric.Sample::value)
        .sum();
  }

  @ParameterizedTest
  @ValueSource(strings = {"ControllerGetVolumeHealth", "ControllerGetVolume"})
  void notFoundIsAFailedProbeOnlyForAVolumeThatTheDriverHasHad(String method) {
    if (method.equals("ControllerGetVolume")) {
      driver.playVolumeConditions();
    } else {
      driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    }
    fixture.addClaim("data");
    driver.forget("data"); // As if the volume were on another node.
    fixture.start();
    fixture.awaitPolls(3);
    assertThat(probes(method, "error")).isZero();
    assertThat(probes(method, "success")).isZero();

    driver.setHealth("data", DISK_SLOW);
    eventually("the volume is found", () -> !fixture.conditions("data").isEmpty());
    driver.forget("data");
    eventually("a probe fails", () -> probes(method, "error") > 0);
  }

  @Test
  void anyOtherErrorIsAFailedProbeFromTheStart() {
    driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    fixture.addClaim("data");
    driver.fail(GET_VOLUME_HEALTH, Status.INTERNAL);
    fixture.start();
    eventually("a probe fails", () -> probes("ControllerGetVolumeHealth", "error") > 0);
  }

  @Test
  void aDeletedVolumeGetsAnEventAndAConditionAndKeepsItsFault() {
    fixture.addClaim("data", DISK_SLOW);
    fixture.addClaim("other", DISK_SLOW);
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");

    driver.forget("data");
    eventually("an Event", () -> server.list("events").toString().contains("NotFound"));
    eventually("a condition", () -> fixture.conditions("data").size() == 2);
    assertThat(fixture.conditions("data").getFirst()).startsWith("Inaccessible/VolumeNotFound: ");
    assertThat(fixture.conditions("data").getLast()).isEqualTo("Degraded/DiskSlow");
  }
}

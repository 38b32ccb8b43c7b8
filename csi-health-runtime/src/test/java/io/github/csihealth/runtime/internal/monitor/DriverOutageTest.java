package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.model.VolumeHealthStatusType.DEGRADED;
import static io.github.csihealth.runtime.testing.MonitorRig.SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerListVolumeHealthResponse;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.model.VolumeHealthCondition;
import io.github.csihealth.runtime.testing.MonitorRig;
import io.github.csihealth.testkit.driver.DriverFault;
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
  @AutoClose private final MonitorRig rig = new MonitorRig();

  @Test
  void aDriverThatFailsFromTheStartIsAFewLinesHoweverItsErrorsVary() {
    rig.interval = Duration.ofMillis(1);
    rig.claim("data", SLOW);
    for (int poll = 0; poll < 120; poll++) {
      rig.fake.failNext(CONTROLLER_GET_CAPABILITIES, Status.INTERNAL.withDescription("id " + poll));
    }
    rig.fake.failNext(CONTROLLER_GET_CAPABILITIES, Status.PERMISSION_DENIED);
    rig.start();
    rig.awaitHealth("data", "Degraded/DiskSlow");
    eventually("the end is logged", () -> rig.log.has("health polls succeed again, after 121"));
    assertThat(rig.log.lines)
        .filteredOn(line -> line.contains("health poll failed"))
        .hasSize(5)
        .last()
        .asString()
        .contains("PERMISSION_DENIED");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aFailingHalfKeepsItsHealthAndHidesNoFaultOfTheOtherHalf(boolean isSilent) {
    rig.fake.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    rig.timeout = Duration.ofMillis(200);
    List<String> down = List.of("down-1", "down-2");
    List<String> up = List.of("up-1", "up-2");
    down.forEach(name -> rig.claim(name, SLOW));
    up.forEach(rig::claim);
    rig.start();
    down.forEach(name -> rig.awaitHealth(name, "Degraded/DiskSlow"));

    DriverFault fault = isSilent ? DriverFault.hang() : DriverFault.status(Status.UNAVAILABLE);
    rig.fake.fail(GET_VOLUME_HEALTH, fault, get -> down.contains(get.getVolumeId()));
    rig.awaitPolls(1);
    down.forEach(rig.fake::healthy);
    up.forEach(name -> rig.fake.setHealth(name, SLOW));
    up.forEach(name -> rig.awaitHealth(name, "Degraded/DiskSlow"));
    down.forEach(name -> assertThat(rig.conditions(name)).containsExactly("Degraded/DiskSlow"));

    rig.fake.recover(GET_VOLUME_HEALTH);
    down.forEach(rig::awaitHealth);
  }

  @Test
  void aStoredFaultThatListsOmitEndsOnlyWithACallForItsVolume() {
    rig.claim("data", SLOW);
    rig.server.setHealth(
        "shop", "data", Instant.now(), new VolumeHealthCondition(DEGRADED, "DiskSlow", ""));
    rig.fake.answer(
        LIST_VOLUME_HEALTH, list -> ControllerListVolumeHealthResponse.getDefaultInstance());
    rig.fake.fail(GET_VOLUME_HEALTH, Status.UNAVAILABLE);
    rig.start();
    rig.awaitPolls(3);
    assertThat(rig.conditions("data")).containsExactly("Degraded/DiskSlow");

    rig.fake.healthy("data").recover(GET_VOLUME_HEALTH);
    rig.awaitHealth("data");
  }

  @Test
  void aDeletedVolumeGetsAnEventAndKeepsItsFault() {
    rig.claim("data", SLOW);
    rig.claim("other", SLOW);
    rig.start();
    rig.awaitHealth("data", "Degraded/DiskSlow");

    rig.fake.forget("data");
    eventually("an Event", () -> rig.server.list("events").toString().contains("NotFound"));
    assertThat(rig.conditions("data")).containsExactly("Degraded/DiskSlow");
  }
}

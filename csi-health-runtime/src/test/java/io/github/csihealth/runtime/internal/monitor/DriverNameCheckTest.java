package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.testing.MonitorRig.SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_PLUGIN_INFO;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.MonitorException;
import io.github.csihealth.runtime.testing.MonitorRig;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No report of another driver reaches a PVC, even if the call for the driver's name fails. */
@Timeout(600)
class DriverNameCheckTest {
  @AutoClose private final MonitorRig rig = new MonitorRig();
  @AutoClose private final FakeDriver other = FakeDriver.start().named("other.example.com");

  @BeforeEach
  void bind() {
    rig.claim("data", SLOW);
    other.setHealth("data", SLOW);
  }

  private void startOnTheOtherDriver() {
    rig.source = CsiSource.of(other.channel());
    rig.start();
  }

  private void assertEndsWithoutPollingTheOtherDriver() {
    assertThat(rig.end().reason()).isEqualTo(MonitorException.Reason.OTHER_DRIVER);
    assertThat(rig.end()).hasMessageStartingWith("driver other.example.com responds instead of");
    assertThat(other.calls(LIST_VOLUME_HEALTH)).isZero();
    assertThat(rig.conditions("data")).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "INTERNAL"})
  void aFailedCheckIsRepeatedWithinThePoll(Status.Code code) {
    other.failNext(GET_PLUGIN_INFO, code.toStatus());

    startOnTheOtherDriver();

    assertEndsWithoutPollingTheOtherDriver();
    assertThat(other.calls(GET_PLUGIN_INFO)).isEqualTo(2);
    assertThat(rig.log.has("health poll failed")).isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"})
  void pollsFailWhileTheCallForTheNameGetsNoResponse(Status.Code code) {
    other.fail(GET_PLUGIN_INFO, code.toStatus());
    startOnTheOtherDriver();
    eventually("polls", () -> other.calls(CONTROLLER_GET_CAPABILITIES) > 4);
    assertThat(rig.log.has(code + ": GetPluginInfo got no response")).isTrue();

    other.recover(GET_PLUGIN_INFO);

    assertEndsWithoutPollingTheOtherDriver();
  }

  @Test
  void anotherDriverIsNoticedEvenIfItCannotBePolled() {
    other.fail(CONTROLLER_GET_CAPABILITIES, Status.UNIMPLEMENTED);

    startOnTheOtherDriver();

    assertEndsWithoutPollingTheOtherDriver();
  }

  @Test
  void aDriverThatWasStillStartingLosesNoPoll() {
    rig.fake.failNext(GET_PLUGIN_INFO, Status.UNAVAILABLE);

    rig.start();

    rig.awaitHealth("data", "Degraded/DiskSlow");
    assertThat(rig.log.has("health poll failed")).isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = {"UNIMPLEMENTED", "INTERNAL"})
  void aDriverThatGivesNoNameIsPolled(Status.Code code) {
    rig.fake.fail(GET_PLUGIN_INFO, code.toStatus());

    rig.start();

    rig.awaitHealth("data", "Degraded/DiskSlow");
    assertThat(rig.log.has("without a check of its name")).isEqualTo(code == Status.Code.INTERNAL);
  }

  @Test
  void aFailedCallForTheCapabilitiesKeepsItsError() {
    rig.fake.fail(GET_PLUGIN_INFO, Status.INTERNAL);
    rig.fake.fail(CONTROLLER_GET_CAPABILITIES, Status.PERMISSION_DENIED);

    rig.start();

    eventually("it is logged", () -> rig.log.has("ControllerGetCapabilities: PERMISSION_DENIED"));
  }
}

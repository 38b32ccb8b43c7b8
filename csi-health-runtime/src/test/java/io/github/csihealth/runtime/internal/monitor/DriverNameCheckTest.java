package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.testing.MonitorRig.SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_PLUGIN_INFO;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.LeaderElection;
import io.github.csihealth.runtime.MonitorException;
import io.github.csihealth.runtime.testing.MonitorRig;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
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

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"})
  void aDriverThatHasGivenItsNameIsPolledWhileThatCallFails(Status.Code code) {
    rig.start();
    rig.awaitHealth("data", "Degraded/DiskSlow");

    rig.fake.fail(GET_PLUGIN_INFO, code.toStatus());
    rig.awaitPolls(1);
    rig.fake.healthy("data");

    rig.awaitHealth("data");
    assertThat(rig.log.has("without a check of its name")).isTrue();
  }

  @Test
  void theNameIsStillKnownInTheNextTerm() {
    var election = LeaderElection.in("storage").withLeaseName("lease");
    rig.election =
        Optional.of(election.withTiming(NEVER.multipliedBy(2), NEVER, Duration.ofMillis(20)));
    // The election checks the driver on the monitor's thread, and keeps succeeding.
    var isFailing = new AtomicBoolean();
    ClientInterceptor failInPolls =
        new ClientInterceptor() {
          @Override
          public <Q, R> ClientCall<Q, R> interceptCall(
              MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            boolean isPoll = Thread.currentThread().getName().equals("csi-health-leader");
            if (isFailing.get() && isPoll && method.equals(GET_PLUGIN_INFO)) {
              throw Status.DEADLINE_EXCEEDED.asRuntimeException();
            }
            return next.newCall(method, options);
          }
        };
    rig.source = CsiSource.of(ClientInterceptors.intercept(rig.fake.channel(), failInPolls));
    rig.start();
    rig.awaitHealth("data", "Degraded/DiskSlow");
    rig.server.patch(
        "leases",
        "storage",
        "lease",
        "{\"spec\": {\"holderIdentity\": \"x\", \"leaseDurationSeconds\": 86400}}");
    eventually("the term has ended", () -> rig.log.has("leaving 1 unhealthy PVCs"));

    isFailing.set(true);
    rig.fake.healthy("data");
    rig.server.delete("leases", "storage", "lease");

    rig.awaitHealth("data");
    assertThat(rig.log.has("without a check of its name")).isTrue();
  }

  @Test
  void aFailedCallForTheCapabilitiesKeepsItsError() {
    rig.fake.fail(GET_PLUGIN_INFO, Status.INTERNAL);
    rig.fake.fail(CONTROLLER_GET_CAPABILITIES, Status.PERMISSION_DENIED);

    rig.start();

    eventually("it is logged", () -> rig.log.has("ControllerGetCapabilities: PERMISSION_DENIED"));
  }
}

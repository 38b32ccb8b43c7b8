package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.runtime.MonitorFixture.LEASE;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_PLUGIN_INFO;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.MonitorException;
import io.github.csihealth.runtime.MonitorFixture;
import io.github.csihealth.runtime.testing.Channels;
import io.github.csihealth.runtime.testing.Leases;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Channel;
import io.grpc.Status;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/** No report of another driver reaches a PVC, even if the call for the driver's name fails. */
@Timeout(600)
class DriverNameCheckTest {
  @AutoClose private final MonitorFixture fixture = new MonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();
  private final FakeDriver driver = fixture.driver();
  @AutoClose private final FakeDriver other = FakeDriver.start().named("other.example.com");

  @BeforeEach
  void prepare() {
    fixture.addClaim("data", DISK_SLOW);
    other.setHealth("data", DISK_SLOW);
  }

  private void startOnTheOtherDriver() {
    fixture.setSource(CsiSource.of(other.channel()));
    fixture.start();
  }

  private void assertEndsWithoutPollingTheOtherDriver() {
    assertThat(fixture.awaitFailure().reason()).isEqualTo(MonitorException.Reason.OTHER_DRIVER);
    assertThat(fixture.awaitFailure())
        .hasMessageStartingWith("driver other.example.com responds instead of");
    assertThat(other.calls(LIST_VOLUME_HEALTH)).isZero();
    assertThat(fixture.conditions("data")).isEmpty();
  }

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "INTERNAL"})
  void aFailedCheckIsRepeatedWithinThePoll(Status.Code code) {
    other.failNext(GET_PLUGIN_INFO, code.toStatus());

    startOnTheOtherDriver();

    assertEndsWithoutPollingTheOtherDriver();
    assertThat(other.calls(GET_PLUGIN_INFO)).as("the failed call and its retry").isEqualTo(2);
    assertThat(log.has("health poll failed")).isFalse();
  }

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"})
  void pollsFailWhileTheCallForTheNameGetsNoResponse(Status.Code code) {
    other.fail(GET_PLUGIN_INFO, code.toStatus());
    startOnTheOtherDriver();
    eventually("several polls", () -> other.calls(CONTROLLER_GET_CAPABILITIES) > 4);
    assertThat(log.has(code + ": GetPluginInfo got no response")).isTrue();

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
    driver.failNext(GET_PLUGIN_INFO, Status.UNAVAILABLE);

    fixture.start();

    fixture.awaitHealth("data", "Degraded/DiskSlow");
    assertThat(log.has("health poll failed")).isFalse();
  }

  @ParameterizedTest
  @CsvSource({
    // code, isLogged
    "UNIMPLEMENTED, false",
    "INTERNAL, true"
  })
  void aDriverThatGivesNoNameIsPolled(Status.Code code, boolean isLogged) {
    driver.fail(GET_PLUGIN_INFO, code.toStatus());

    fixture.start();

    fixture.awaitHealth("data", "Degraded/DiskSlow");
    assertThat(log.has("without a check of its name")).isEqualTo(isLogged);
  }

  @ParameterizedTest
  @EnumSource(names = {"UNAVAILABLE", "DEADLINE_EXCEEDED", "CANCELLED"})
  void aDriverThatHasGivenItsNameIsPolledWhileThatCallFails(Status.Code code) {
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");

    driver.fail(GET_PLUGIN_INFO, code.toStatus());
    fixture.awaitPolls(1);
    driver.healthy("data");

    fixture.awaitHealthy("data");
    assertThat(log.has("without a check of its name")).isTrue();
  }

  @Test
  void theNameIsStillKnownInTheNextTerm() {
    fixture.enableElection();
    // Only the calls of polls fail, which run on the leader's thread. The election checks the
    // driver on the monitor's thread, and keeps succeeding.
    String pollThread = "csi-health-leader";
    var isFailing = new AtomicBoolean();
    Channel failingInPolls =
        Channels.beforeEachCall(
            driver.channel(),
            method -> {
              boolean isPoll = Thread.currentThread().getName().equals(pollThread);
              if (isFailing.get() && isPoll && method.equals(GET_PLUGIN_INFO)) {
                throw Status.DEADLINE_EXCEEDED.asRuntimeException();
              }
            });
    fixture.setSource(CsiSource.of(failingInPolls));
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
    Leases.giveToAnotherReplica(server, LEASE);
    eventually("the term has ended", () -> log.has("leaving 1 unhealthy PVCs"));

    isFailing.set(true);
    driver.healthy("data");
    // This frees the Lease, so the next term begins.
    server.delete("leases", "storage", LEASE);

    fixture.awaitHealthy("data");
    assertThat(log.has("without a check of its name")).isTrue();
  }

  @Test
  void aFailedCallForTheCapabilitiesKeepsItsError() {
    driver.fail(GET_PLUGIN_INFO, Status.INTERNAL);
    driver.fail(CONTROLLER_GET_CAPABILITIES, Status.PERMISSION_DENIED);

    fixture.start();

    eventually("it is logged", () -> log.has("ControllerGetCapabilities: PERMISSION_DENIED"));
  }

  @Test
  void aDriverThatIsReplacedEndsTheMonitor() {
    fixture.start();
    fixture.awaitPolls(1);
    driver.named("other.csihealth.example");
    assertThat(fixture.awaitFailure().reason()).isEqualTo(MonitorException.Reason.OTHER_DRIVER);
    assertThat(fixture.awaitFailure())
        .hasMessageContaining("was replaced by driver other.csihealth.example");
  }
}

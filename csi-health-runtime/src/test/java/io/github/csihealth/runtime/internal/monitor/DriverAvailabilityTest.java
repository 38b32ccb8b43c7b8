package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.CONTROLLER_GET_CAPABILITIES;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_PLUGIN_INFO;
import static io.github.csihealth.testkit.support.Eventually.NEVER;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.runtime.CsiSource;
import io.github.csihealth.runtime.MonitorFixture;
import io.github.csihealth.runtime.internal.monitor.Source.Contact;
import io.github.csihealth.runtime.testing.Channels;
import io.github.csihealth.runtime.testing.Leases;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** A replica leads only while its driver responds. */
@Timeout(600)
class DriverAvailabilityTest {
  /** A driver has about as long to respond as the Lease lasts. */
  private static final Duration SHORT_LEASE = Duration.ofSeconds(1);

  @AutoClose private final MonitorFixture fixture = new MonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();
  private final FakeDriver driver = fixture.driver();

  @BeforeEach
  void addClaim() {
    fixture.addClaim("data", DISK_SLOW);
  }

  private void startAndAwaitFirstPoll() {
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
    eventually("the heartbeat covers the PVC", () -> Leases.isHeartbeatCovering(server));
  }

  @Test
  void aLeaderWhoseDriverDoesNotRespondStaysOutOfTheElection() {
    fixture.enableElection(SHORT_LEASE);
    startAndAwaitFirstPoll();

    driver.fail(CONTROLLER_GET_CAPABILITIES, DriverFault.hang());
    driver.fail(GET_PLUGIN_INFO, Status.UNAVAILABLE);
    eventually(
        "it says why",
        () -> fixture.monitor().readiness().message().startsWith("waiting for the driver"));
    eventually("it has yielded", () -> !fixture.monitor().isLeader());
    int checks = driver.calls(GET_PLUGIN_INFO);
    eventually("several more checks have failed", () -> driver.calls(GET_PLUGIN_INFO) > checks + 2);
    assertThat(fixture.monitor().isLeader()).isFalse();

    driver.healthy("data").recover(CONTROLLER_GET_CAPABILITIES).recover(GET_PLUGIN_INFO);
    fixture.awaitHealthy("data");
    eventually("it is ready", () -> fixture.monitor().readiness().isOk());
  }

  @ParameterizedTest
  @EnumSource(names = {"INTERNAL", "UNKNOWN", "FAILED_PRECONDITION", "UNIMPLEMENTED"})
  void aDriverThatRespondsWithItsOwnErrorIsPolled(Status.Code code) {
    driver.fail(GET_PLUGIN_INFO, code.toStatus());

    fixture.enableElection();
    startAndAwaitFirstPoll();

    assertThat(log.has("waiting for the driver")).isFalse();
  }

  @Test
  void anErrorOfTheChannelIsNoResponseOfTheDriver() {
    Status broken = Status.INTERNAL.withCause(new IOException("not HTTP/2"));
    fixture.setSource(
        CsiSource.of(
            Channels.beforeEachCall(
                driver.channel(),
                method -> {
                  throw broken.asRuntimeException();
                })));

    fixture.enableElection(SHORT_LEASE);
    fixture.startWithoutWaiting();

    eventually("it is logged", () -> log.has("WARNING waiting for the driver"));
  }

  @Test
  void aReplicaWhoseDriverHasNeverRespondedSaysSo() {
    driver.fail(GET_PLUGIN_INFO, Status.UNAVAILABLE);

    fixture.enableElection(SHORT_LEASE);
    fixture.startWithoutWaiting();

    eventually("it is logged", () -> log.has("WARNING waiting for the driver"));
    assertThat(fixture.monitor().readiness().message()).startsWith("waiting for the driver");
    assertThat(server.list("leases")).isEmpty();
  }

  @Test
  void anUnreadyDriverRespondsButAHungOneDoesNot() {
    var identity = new DriverIdentity(driver.channel());
    driver.ready(false);
    assertThat(identity.contact(driver.name(), NEVER)).isEqualTo(Contact.NAMED);
    driver.fail(GET_PLUGIN_INFO, DriverFault.hang());
    driver.fail(CONTROLLER_GET_CAPABILITIES, DriverFault.hang());
    assertThat(identity.contact(driver.name(), Duration.ofMillis(50))).isEqualTo(Contact.NONE);
  }

  @Test
  void aKnownDriverOfWhichOnlyTheIdentityServiceHangsResponds() {
    var identity = new DriverIdentity(driver.channel());
    assertThat(identity.contact(driver.name(), NEVER)).isEqualTo(Contact.NAMED);

    driver.fail(GET_PLUGIN_INFO, DriverFault.hang());

    eventually(
        "it responds", () -> identity.contact(driver.name(), SHORT_LEASE) == Contact.NAMELESS);
  }

  /** A stopped driver's channel fails with UNAVAILABLE too. */
  @Test
  void aKnownDriverThatReturnsUnavailableForAllCallsRespondsUntilItStops() {
    var identity = new DriverIdentity(driver.channel());
    assertThat(identity.contact(driver.name(), NEVER)).isEqualTo(Contact.NAMED);
    driver.fail(GET_PLUGIN_INFO, Status.UNAVAILABLE);
    driver.fail(CONTROLLER_GET_CAPABILITIES, Status.UNAVAILABLE);
    assertThat(identity.contact(driver.name(), NEVER)).isEqualTo(Contact.NAMELESS);

    driver.stop();

    eventually("it is lost", () -> identity.contact(driver.name(), SHORT_LEASE) == Contact.NONE);
  }
}

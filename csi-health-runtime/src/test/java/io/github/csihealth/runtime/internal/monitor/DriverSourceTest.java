package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.runtime.MonitorFixture.DISK_SLOW;
import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.runtime.MonitorFixture;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.apiserver.InMemoryApiServer;
import io.github.csihealth.testkit.driver.CsiMethods;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** When a monitor calls its driver, and when the reports reach the PVCs. */
@Timeout(600)
class DriverSourceTest {

  private static final Duration HOUR = Duration.ofHours(1);

  @AutoClose private final MonitorFixture fixture = new MonitorFixture();
  private final InMemoryApiServer server = fixture.server();
  private final RecordingLogger log = fixture.log();
  private final FakeDriver driver = fixture.driver();

  @BeforeEach
  void offerOnlyPerVolumeCalls() {
    driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
  }

  @Test
  void aReportReachesItsPvcWhileTheCallForAnotherVolumeHangs() {
    fixture.addClaim("hanging", DISK_SLOW);
    fixture.addClaim("data", DISK_SLOW);
    driver.fail(GET_VOLUME_HEALTH, DriverFault.hang(), get -> get.getVolumeId().equals("hanging"));
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
    assertThat(fixture.polls()).isEqualTo(1);
    assertThat(fixture.successfulPolls()).isZero();
  }

  @Test
  void concurrentCallsAreLimitedToTheNumberOfWorkers() {
    for (int i = 0; i < 3 * MonitorFixture.WORKERS; i++) {
      fixture.addClaim("data-" + i, DISK_SLOW);
    }
    driver.fail(GET_VOLUME_HEALTH, DriverFault.hang());
    fixture.start();
    eventually("calls", () -> driver.calls(GET_VOLUME_HEALTH) >= MonitorFixture.WORKERS);
    leaveTimeForAWrongCall();
    assertThat(driver.calls(GET_VOLUME_HEALTH)).isEqualTo(MonitorFixture.WORKERS);
  }

  /** Adds a PVC, and waits until the monitor has noticed it. */
  private void leaveTimeForAWrongCall() {
    long before = fixture.monitor().snapshot().monitoredClaims();
    fixture.addClaim("another");
    eventually(
        "another claim is seen", () -> fixture.monitor().snapshot().monitoredClaims() > before);
  }

  /** The second poll follows without a pause, but spreads its calls over the interval. */
  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void onlyTheFirstPollIsAsQuickAsTheDriver(boolean hasFailingLists) {
    if (hasFailingLists) {
      driver.controllerCapabilities(RPC.Type.LIST_VOLUME_HEALTH, RPC.Type.GET_VOLUME_HEALTH);
      driver.fail(CsiMethods.LIST_VOLUME_HEALTH, Status.INTERNAL);
    }
    fixture.configure(monitor -> monitor.interval(HOUR));
    for (int i = 0; i < 3; i++) {
      fixture.addClaim("data-" + i, DISK_SLOW);
    }
    fixture.start();
    for (int i = 0; i < 3; i++) {
      fixture.awaitHealth("data-" + i, "Degraded/DiskSlow");
    }
    eventually("the second poll makes a call", () -> driver.calls(GET_VOLUME_HEALTH) > 3);
    leaveTimeForAWrongCall();
    assertThat(driver.calls(GET_VOLUME_HEALTH))
        .as("three in the first poll, one in the second")
        .isEqualTo(4);
    assertThat(fixture.polls()).isEqualTo(2);
  }

  /** The second poll always follows the first without a pause. Here it has no calls to spread. */
  @Test
  void withoutVolumesTheThirdPollWaitsForTheInterval() {
    fixture.configure(monitor -> monitor.interval(HOUR));
    fixture.start();
    eventually("two polls", () -> fixture.successfulPolls() == 2);
    leaveTimeForAWrongCall();
    assertThat(fixture.polls()).isEqualTo(2);
  }

  @Test
  void aPvcThatIsBoundDuringAPollGetsTheReportOfThatPoll() {
    driver.controllerCapabilities(RPC.Type.LIST_VOLUME_HEALTH, RPC.Type.GET_VOLUME_HEALTH);
    fixture.configure(monitor -> monitor.interval(HOUR));
    fixture.addClaim("early", DISK_SLOW);
    driver.setHealth("late", DISK_SLOW).pageSize(1);
    var isBound = new AtomicBoolean();
    driver.betweenPages(request -> {
      fixture.addClaim("late", DISK_SLOW);
      isBound.set(true);
    });
    fixture.start();
    eventually("the second page", isBound::get);
    fixture.awaitHealth("late", "Degraded/DiskSlow");
    assertThat(fixture.polls()).isEqualTo(1);
  }

  @Test
  void aReportThatTheNextPollDoesNotConfirmReachesNoNewClaim() {
    fixture.addClaim("data", DISK_SLOW);
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");
    driver.fail(GET_VOLUME_HEALTH, Status.INTERNAL);
    fixture.awaitPolls(2);
    server.boundClaim("shop", "second", driver.name(), /* volumeHandle= */ "data");
    fixture.awaitPolls(2);
    assertThat(fixture.conditions("second")).isEmpty();
    driver.recover(GET_VOLUME_HEALTH);
    fixture.awaitHealth("second", "Degraded/DiskSlow");
  }

  @ParameterizedTest
  @CsvSource({
    // canList, listInterval, perVolumeInterval
    "false, PT1H, PT0.01S",
    "true, PT0.01S, PT1H"
  })
  void onlyTheIntervalForTheKindOfPollApplies(
      boolean canList, Duration listInterval, Duration perVolumeInterval) {
    if (canList) {
      driver.controllerCapabilities(RPC.Type.LIST_VOLUME_HEALTH, RPC.Type.GET_VOLUME_HEALTH);
    }
    fixture.configure(monitor -> monitor.interval(listInterval));
    fixture.setSource(fixture.source().withPerVolumeInterval(perVolumeInterval));
    fixture.addClaim("data", DISK_SLOW);
    fixture.addClaim("logs", DISK_SLOW);

    fixture.start();

    fixture.awaitPolls(3); // With the interval of an hour, this would time out.
  }

  /**
   * Lists fail, so the monitor falls back to per-volume calls every 10 ms. Once the driver
   * throttles those, the next poll waits for the interval of lists, an hour.
   */
  @Test
  void aThrottledFallbackWaitsForTheListInterval() {
    driver.controllerCapabilities(RPC.Type.LIST_VOLUME_HEALTH, RPC.Type.GET_VOLUME_HEALTH);
    driver.fail(CsiMethods.LIST_VOLUME_HEALTH, Status.INTERNAL);
    fixture.configure(monitor -> monitor.interval(HOUR));
    fixture.setSource(fixture.source().withPerVolumeInterval(Duration.ofMillis(10)));
    fixture.addClaim("data", DISK_SLOW);
    fixture.start();
    fixture.awaitHealth("data", "Degraded/DiskSlow");

    driver.fail(GET_VOLUME_HEALTH, Status.RESOURCE_EXHAUSTED);
    eventually("it waits", () -> log.has("the next poll is in 3600 s"));
  }
}

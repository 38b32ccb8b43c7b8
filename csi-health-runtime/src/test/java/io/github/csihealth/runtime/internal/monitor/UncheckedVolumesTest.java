package io.github.csihealth.runtime.internal.monitor;

import static io.github.csihealth.testkit.driver.CsiMethods.GET_VOLUME_HEALTH;
import static io.github.csihealth.testkit.driver.CsiMethods.LIST_VOLUME_HEALTH;
import static io.github.csihealth.testkit.support.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;
import io.github.csihealth.csi.v1.ControllerServiceCapability.RPC;
import io.github.csihealth.runtime.Metric;
import io.github.csihealth.runtime.MonitorFixture;
import io.github.csihealth.runtime.testing.RecordingLogger;
import io.github.csihealth.testkit.driver.DriverFault;
import io.github.csihealth.testkit.driver.FakeDriver;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The log and the metrics show what a monitor checks, and what it does not. */
@Timeout(600)
class UncheckedVolumesTest {
  @AutoClose private final MonitorFixture fixture = new MonitorFixture();
  private final RecordingLogger log = fixture.log();
  private final FakeDriver driver = fixture.driver();

  @BeforeEach
  void addClaims() {
    fixture.addClaim("east");
    fixture.addClaim("west");
  }

  private boolean hasGauge(Metric metric, int value) {
    return fixture
        .monitor()
        .metrics()
        .contains(new Metric.Sample(metric, List.of(driver.name()), value));
  }

  @ParameterizedTest
  @CsvSource({
    // canList, interval
    "true, 10 ms",
    "false, 7 ms"
  })
  void theFirstPollIsLoggedWithTheIntervalThatApplies(boolean canList, String interval) {
    if (!canList) {
      driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    }
    fixture.configure(monitor -> monitor.interval(Duration.ofMillis(10)));
    fixture.setSource(fixture.source().withPerVolumeInterval(Duration.ofMillis(7)));
    fixture.start();
    fixture.awaitPolls(3);

    assertThat(log.lines())
        .containsOnlyOnce(
            "INFO monitoring 2 PVCs of driver fake.csihealth.example, with a poll every "
                + interval);
  }

  @Test
  void aFailingVolumeIsUncheckedButNotOmitted() {
    driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH).forget("west");
    fixture.start();
    eventually("it counts", () -> hasGauge(Metric.UNCHECKED_VOLUMES, 1));
    assertThat(hasGauge(Metric.OMITTED_VOLUMES, 0)).isTrue();
    assertThat(log.lines()).anyMatch(line -> line.endsWith("; 1 of 2 volumes are unchecked"));

    driver.healthy("west");
    eventually("it is checked", () -> hasGauge(Metric.UNCHECKED_VOLUMES, 0));
  }

  @Test
  void aVolumeThatIsListedAsUnknownIsLogged() {
    int unknownStatus = 0;
    driver.setHealth("west", FakeDriver.entry(unknownStatus, "HealthUnknown", ""));
    fixture.start();
    eventually("a warning", () -> log.has("WARNING 1 of 2 volumes are unchecked, such as west"));
  }

  @Test
  void aPauseIsLogged() {
    fixture.configure(monitor -> monitor.interval(Duration.ofMinutes(5)));
    driver.fail(LIST_VOLUME_HEALTH, Status.RESOURCE_EXHAUSTED);
    fixture.start();
    eventually(
        "a warning", () -> log.has("2 of 2 volumes are unchecked, and the next poll is in 300 s"));
  }

  @Test
  void aFailedListIsLoggedEvenIfAllVolumesAreChecked() {
    driver.fail(LIST_VOLUME_HEALTH, Status.NOT_FOUND);
    fixture.start();
    eventually(
        "a warning", () -> log.has("health poll failed in part, but left no volume unchecked"));
    assertThat(log.lines())
        .anyMatch(line -> line.contains("in part") && line.contains("NOT_FOUND"));
  }

  @Test
  void aFailedPollWithoutVolumesCountsNone() {
    fixture.deleteClaim("east");
    fixture.deleteClaim("west");
    driver.fail(LIST_VOLUME_HEALTH, Status.NOT_FOUND);
    fixture.start();

    eventually("a warning", () -> log.has("health poll failed"));
    assertThat(log.lines()).anyMatch(line -> line.contains("there are no volumes to check"));
  }

  @ParameterizedTest
  @CsvSource({
    // code, isLogged
    "NOT_FOUND, false",
    "INTERNAL, true"
  })
  void onlyNotFoundIsExcusedForAPvcThatIsDeletedDuringAPoll(Status.Code code, boolean isLogged)
      throws Exception {
    failAndDeleteDuringAPoll(code.toStatus());
    assertThat(log.has("health poll failed")).isEqualTo(isLogged);
  }

  @Test
  void aCodeThatTheDriverQuotesDoesNotMakeADeletedPvcAFailure() throws Exception {
    failAndDeleteDuringAPoll(Status.NOT_FOUND.withDescription("disk state: UNKNOWN"));
    assertThat(log.has("health poll failed")).isFalse();
  }

  /** Deletes the PVC "west" while its call is running, and then fails that call. */
  private void failAndDeleteDuringAPoll(Status status) throws Exception {
    var isPolling = new CountDownLatch(1);
    var isDeleted = new CountDownLatch(1);
    driver.controllerCapabilities(RPC.Type.GET_VOLUME_HEALTH);
    driver.fail(
        GET_VOLUME_HEALTH,
        DriverFault.status(status),
        get -> {
          isPolling.countDown();
          Uninterruptibles.awaitUninterruptibly(isDeleted);
          return get.getVolumeId().equals("west");
        });
    fixture.start();
    isPolling.await();
    fixture.deleteClaim("west");
    eventually("the PVC is gone", () -> fixture.monitor().snapshot().monitoredClaims() == 1);
    isDeleted.countDown();
    fixture.awaitPolls(2);
  }
}
